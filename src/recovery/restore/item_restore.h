// Restores items one after the other for a user's command, and collects what the user is shown.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Records for the next backup that a node has restored the item.
ItemDecision describe_restore(const BackupItem& item, const std::string& node_id, const NodeReply& reply);

class ItemRestore {
 public:
  ItemRestore(const BackupContext& context, const BackupArchive& archive)
      : context_(context), archive_(archive) {}

  // Several items must be the cluster volumes of one group. Those with an ID continue their records.
  Task<Result<>> download(std::vector<BackupItem> items, std::string node_id, NodeRequest request = {});

  // Fails if damaged files were skipped, and then says what the others have replaced.
  Result<> check_is_intact() const;

  ItemsRestoreResult result;
  std::vector<BackupItem> restored;

 private:
  DataOrigin find_volume_origin(const std::string& name) const;
  bool has_live_source(const BackupItem& item, const std::string& node_id) const;
  std::string describe_progress() const;

  const BackupContext& context_;
  const BackupArchive& archive_;
  std::vector<std::string> damage_;  // a sentence for each item
};

}  // namespace panal
