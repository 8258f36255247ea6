// The ClusterFeed turns writes to the store into lines of JSON that all subscribers share. It renders only
// the objects that changed, and only while it has a subscriber. A subscriber that falls too far behind is
// disconnected.
#pragma once
#include <deque>
#include <set>

#include "node/swarm_node.h"

namespace panal {

class ClusterFeed {
 public:
  static constexpr Duration kBatchDelay = 100ms;       // a burst of writes becomes one line
  static constexpr size_t kMaxBufferBytes = 16 << 20;  // for lines that a subscriber may not have read
  using Line = std::shared_ptr<const std::string>;

  ClusterFeed(Loop& loop, const SwarmNode& swarm) : loop_(loop), swarm_(swarm) {}
  // Must be called before each command is applied. `command` is null when a snapshot replaces the store.
  void on_command(const Store& store, const Command* command);

  // One client's position in the feed. The client is subscribed for the lifetime of this object.
  class Subscription {
   public:
    Subscription(ClusterFeed& feed, Manager& manager) : feed_(feed), next_(feed.subscribe(manager)) {}
    ~Subscription() { feed_.unsubscribe(); }
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    // Returns the next line, or null if there is none yet. Fails if unread lines were dropped.
    Result<Line> next();

   private:
    ClusterFeed& feed_;
    uint64_t next_;
  };

  // Returns the complete state, which is a subscriber's first line.
  std::string snapshot(Manager& manager);
  // Appends the pending changes as a line once kBatchDelay has passed. Returns the time that is left until
  // then, zero if it appended a line, or nullopt if nothing has changed.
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
  bool store_replaced_ = false;              // the next line is a snapshot
  std::optional<MonoTime> first_change_at_;  // of the pending changes
  std::deque<Line> lines_;                   // the most recent lines
  uint64_t dropped_lines_ = 0;               // the number of lines before lines_
  size_t buffered_bytes_ = 0;
  uint64_t leader_ = 0;         // the Raft ID that subscribers last saw
  std::string snapshot_cache_;  // reused until the store changes
  uint64_t snapshot_index_ = 0;
};

}  // namespace panal
