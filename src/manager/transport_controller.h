// Applies the decisions of swarm/transport_switch.h on the leader. It measures the age of each phase, and
// limits how often a large swarm is scanned. A swarm without a tunnel costs it nothing.
#pragma once
#include "store/store.h"

namespace panal {

class TransportController {
 public:
  // Adds the cluster settings to `command` if the phase or the relay must change.
  void add_changes(Command& command, const Store& store, MonoTime now);

 private:
  std::optional<uint64_t> generation_;
  MonoTime generation_seen_at_;
  uint64_t settled_index_ = 0;  // The last index of the store at which nothing had to change.
  MonoTime next_scan_;
};

}  // namespace panal
