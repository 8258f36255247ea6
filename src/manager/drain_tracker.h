// Decides when a task that has left the endpoint tables can be stopped without dropping connections: once
// every node that routed to it has applied the new tables, or after a timeout. It does no I/O.
#pragma once
#include "manager/ack_tracker.h"
#include "store/store.h"

namespace panal {

class DrainTracker {
 public:
  AckTracker& acks() { return acks_; }

  // Starts the timeout for tasks that have begun to drain, and forgets those that have finished. It uses the
  // leader's monotonic clock, so a wall clock step neither shortens nor extends a drain.
  void update(const Store& store, MonoTime now);
  // An acknowledgement wakes the leader loop only while this is true.
  bool has_draining_tasks() const { return !draining_since_.empty(); }
  // Returns true if the task may stop: no node routes to it any more, or its drain has timed out.
  bool is_drained(const ClusterTask& task, MonoTime now) const;
  // Suspends the usual timeout of all drains for `duration` from now, because a node's ingress proxy cannot
  // acknowledge earlier. Each drain still ends after kMaxDrainTime.
  void hold(Duration duration, MonoTime now);

  // The write at `index` affects all nodes, but they will be notified later.
  void defer_broadcast(uint64_t index);
  // Returns the first deferred write, if any. The caller must expect it from every node.
  std::optional<uint64_t> take_deferred_broadcast() { return std::exchange(deferred_index_, std::nullopt); }

 private:
  AckTracker acks_;
  std::map<std::string, MonoTime> draining_since_;  // By task.
  std::optional<uint64_t> deferred_index_;
  MonoTime held_until_;
};

}  // namespace panal
