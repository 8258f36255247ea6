// Offers the leader's snapshot to followers that are too far behind for the log. A follower downloads the
// chunks itself. Until it has finished, the sender keeps that snapshot's file open and asks the replica to
// retain the entries after it, even if newer snapshots are taken.
#pragma once
#include <map>
#include <set>

#include "raft/disk.h"
#include "raft/log_tail.h"
#include "raft/state_machine.h"

namespace panal::raft {

class SnapshotSender {
 public:
  struct Deps {
    Core& core;
    const LogTail& log;
    const std::map<Id, uint64_t>& last_seen_ms;  // When each peer last sent a message.
    std::function<void(Message)> send;
  };
  explicit SnapshotSender(Deps deps) : deps_(std::move(deps)) {}

  // Adds a snapshot to an install message of the core, and sends it. The core requests this with every
  // heartbeat until the follower has the snapshot.
  void offer(Message message, const Snapshot& latest);
  // Returns the snapshot at `index` if it was offered to a follower, and otherwise null.
  std::shared_ptr<const SnapshotFile> offered_file_at(Index index) const;
  // Withdraws the offers that are complete, have timed out or would retain too much of the log.
  void expire_offers(uint64_t now_ms);
  // Returns the lowest index of an offered snapshot. The log must retain the entries from there on.
  std::optional<Index> oldest_offer() const;

 private:
  const Deps deps_;
  std::map<Id, Snapshot> offers_;  // By follower.
};

}  // namespace panal::raft
