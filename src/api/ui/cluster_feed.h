// What changes in the cluster's tables, as lines of JSON that all listeners share: work is done for what has
// changed, while somebody listens. Who falls too far behind is cut.
#pragma once
#include <deque>
#include <set>

#include "node/swarm_node.h"

namespace panal {

class ClusterFeed {
 public:
  static constexpr Duration kBatchDelay = 100ms;       // so that a hundred tasks that start make one line
  static constexpr size_t kMaxBufferBytes = 16 << 20;  // of lines that a listener may still have to read
  using Line = std::shared_ptr<const std::string>;

  ClusterFeed(Loop& loop, const SwarmNode& swarm) : loop_(loop), swarm_(swarm) {}
  /// See Manager::on_command.
  void on_command(const Store& store, const Command* command);

  /// Where one listener is; stands while it listens.
  class Subscription {
   public:
    Subscription(ClusterFeed& feed, Manager& manager) : feed_(feed), next_(feed.subscribe(manager)) {}
    ~Subscription() { feed_.unsubscribe(); }
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    /// The next line, or null when there is none yet. Fails when some were forgotten that it had not read.
    Result<Line> next();

   private:
    ClusterFeed& feed_;
    uint64_t next_;
  };

  /// All there is: a listener's first line.
  std::string snapshot(Manager& manager);
  /// Makes a line of what has changed, once it was gathered for long enough; until then how long that takes.
  /// None: nothing has changed.
  std::optional<Duration> flush_changes(Manager& manager);

 private:
  uint64_t subscribe(Manager& manager);
  void unsubscribe();
  void record_change(const Store& store, const Change& change);
  void track_leader(Manager& manager);
  std::string changes_line(Manager& manager);
  void append_line(std::string line);

  Loop& loop_;
  const SwarmNode& swarm_;
  size_t subscribers_ = 0;
  std::map<Kind, std::set<std::string>> changed_;
  bool store_replaced_ = false;              // all the tables
  std::optional<MonoTime> first_change_at_;  // when the first of these changes was seen
  std::deque<Line> lines_;                   // the latest
  uint64_t dropped_lines_ = 0;               // lines before these
  size_t buffered_bytes_ = 0;
  uint64_t leader_ = 0;         // as the listeners know it
  std::string snapshot_cache_;  // of whole(), for the next listener who comes before anything changes
  uint64_t snapshot_index_ = 0;
};

}  // namespace panal
