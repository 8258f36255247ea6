// A lease lets a primary run tasks under automatic failover until a deadline, at which the node's watchdog
// freezes them. The node counts from when it sent its request, and the leader from when it received it, so
// the lease always ends first on the node.
#pragma once
#include "model/cluster_state.h"

namespace panal {

constexpr Duration kLeaseDuration = std::chrono::seconds(15);
constexpr Duration kLeaseRenewalInterval = std::chrono::seconds(3);
// An extended lease lasts as long as a singleton task waits for a daemon that restarts. Each one has a
// number, its extension; see ClusterVolume::lease_extension.
constexpr Duration kExtendedLeaseDuration = kDaemonRestartGrace;
// The leader waits this much longer than a lease lasts. It covers clock drift and the time to freeze a task.
constexpr Duration kLeaseMargin = std::chrono::seconds(5);

}  // namespace panal
