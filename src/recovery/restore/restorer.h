// On the leader, brings back the items and containers of a whole restore, and releases the tasks that wait
// for them. Each node downloads one item at a time. A new leader repeats those that were interrupted.
#pragma once
#include "base/backoff.h"
#include "recovery/restore/node_calls.h"
#include "recovery/restore/placement.h"

namespace panal {

class Restorer {
 public:
  explicit Restorer(const BackupContext& context) : context_(context) {}
  Task<void> run(CancelToken& stop);

 private:
  // What this leader knows about an item or a former node beyond the stored state.
  template <class T>
  struct Attempt {
    T outcome;  // running, failed or done
    Backoff backoff{2s, 1min};
    MonoTime retry_at;
  };
  // The items that some containers of a former node wait for.
  struct ItemWait {
    std::vector<std::string> items;
    MonoTime since;
    bool has_had_attempt = false;  // of the other containers
  };
  // It lasts for as long as this node leads one restore.
  struct Session {
    std::string writer;
    Cancel cancel = std::make_shared<CancelToken>();
    Scope jobs;
    std::map<size_t, Attempt<RestoreItem>> items;  // by index
    std::map<size_t, Attempt<FormerNode>> nodes;
    std::map<size_t, ItemWait> waits;
    NodeInventories inventories;
    std::map<std::string, MonoTime> next_surveys;  // by node ID
    MonoTime next_write;
  };

  static std::optional<ContainerData> find_container_data(const RestoreState& restore,
                                                          const FormerNode& former);
  bool is_worth_an_attempt(ItemWait& wait, const FormerNode& former,
                           const std::vector<BackupItem>& awaited) const;
  // Returns the writer of the restore that this node leads, or an empty string.
  std::string find_work() const;
  // Returns whether anything is left to do.
  Task<bool> step(Session& session);
  void start_surveys(Session& session, const BackupSettings& settings);
  void start_downloads(Session& session, const BackupSettings& settings, RestoreState& restore);
  void start_successions(Session& session, const BackupSettings& settings, RestoreState& restore);
  Task<void> steer(RestorePlacement placement);
  Task<void> survey(Session& session, std::string node_id, NodeRequest request);
  Task<void> download(Attempt<RestoreItem>& attempt, BackupArchive archive, NodeRequest request);
  Task<void> succeed(Attempt<FormerNode>& attempt, BackupArchive archive, std::string backup_id,
                     ContainerData data);

  const BackupContext& context_;
  Event progress_;
};

}  // namespace panal
