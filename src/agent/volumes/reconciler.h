// Brings the data of a copy in line with its role: it creates, promotes, demotes and deletes copies. It
// creates empty data only on the leader's order, and deletes a complete copy only when the node is retired.
// Each step can be repeated after a crash.
#pragma once
#include "agent/volumes/divergence.h"
#include "agent/volumes/lineage_check.h"

namespace panal {

class CopyReconciler {
 public:
  CopyReconciler(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeDivergence& divergence,
                 LineageCheck& lineage)
      : context_(context), snapshots_(snapshots), divergence_(divergence), lineage_(lineage) {}

  // After a success, the copy is ready for its role, unless `term` has ended. A primary is ready only once
  // the leader has recorded that the volume has data.
  Task<Result<>> reconcile(CopyPtr copy, Term term);

 private:
  Task<Result<>> inspect(CopyPtr copy);
  Task<Result<>> take_role(CopyPtr copy, Term term);
  Task<Result<>> become_primary(CopyPtr copy);
  Task<Result<>> return_to_common_version(CopyPtr copy);
  Task<Result<>> save_what_primary_lacks(CopyPtr copy);
  Task<Result<>> run_creation(CopyPtr copy, Term term);
  Task<Result<>> create_data(CopyPtr copy, VolumeOperationKind kind, Term term);
  Result<std::string> lock_adoption_source(const VolumeCopy& copy);
  bool is_abandoned_adoption(const VolumeCopy& copy) const;
  Task<void> abandon_adoption(CopyPtr copy);
  Task<Result<>> finish_adoption(CopyPtr copy);
  Task<Result<>> rename_namesake(CopyPtr copy);
  Result<> check_name_is_free(const VolumeCopy& copy) const;
  Task<Result<>> delete_data(CopyPtr copy);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeDivergence& divergence_;
  LineageCheck& lineage_;
};

}  // namespace panal
