// On the leader, brings back the items of a whole restore, and releases the tasks that wait for them. Each
// node downloads one item at a time. A new leader repeats those that were interrupted.
#pragma once
#include "base/backoff.h"
#include "recovery/backups/context.h"

namespace panal {

// Makes a node download the item.
Task<Result<NodeReply>> restore_item_on(const BackupContext& context, const BackupArchive& archive,
                                        std::string node_id, BackupItem item);

class Restorer {
 public:
  explicit Restorer(const BackupContext& context) : context_(context) {}
  Task<void> run(CancelToken& stop);

 private:
  // What this leader knows about an item beyond the stored state.
  struct Attempt {
    RestoreItem outcome;  // running, failed or done
    Backoff backoff{2s, 1min};
    MonoTime retry_at;
  };

  bool has_work() const;
  Task<void> step(Scope& downloads, const Cancel& cancel);
  Task<void> download(size_t index, BackupArchive archive);
  Task<Result<>> record_location(RestoreItem entry);

  const BackupContext& context_;
  std::map<size_t, Attempt> attempts_;  // by the item's index
  MonoTime next_write_;
  Event progress_;
};

}  // namespace panal
