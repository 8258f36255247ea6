// Builds the error message of a task that no node accepts. It starts with Panal's specific explanation, and
// ends with Docker's wording in parentheses, which tools match on:
//
//   no suitable node: 2 nodes lack label zone=a, 1 node is drained (scheduling constraints not
//   satisfied on 2 nodes; ...)
#pragma once
#include <array>

#include "swarm/plan/draft.h"
#include "swarm/scheduler/constraint.h"

namespace panal {

// The scheduler's filters, in the order in which it applies them.
enum class SchedulingFilter {
  kAvailability,
  kPlatform,
  kConstraints,
  kVolumePlugins,
  kDeviceOffer,
  kRestore,
  kResources,
  kMaxReplicas,
  kDevicesInUse,
  kHostPorts
};
constexpr size_t kFilterCount = static_cast<size_t>(SchedulingFilter::kHostPorts) + 1;

class PendingMessageBuilder {
 public:
  // Records one rejected node. `detail` is a predicate in the plural, such as "lack label zone=a" or "are
  // drained".
  void add(SchedulingFilter filter, const std::string& detail);
  // Lists the most frequent reasons first. `advice` says what would help, and may be empty.
  std::string message(const std::string& advice = "") const;
  // Returns kDevice if a node was rejected because its devices are in use, and otherwise kNoNode.
  WaitReason reason() const;

 private:
  std::array<int, kFilterCount> counts_{};
  std::map<std::string, int> details_;
};

// Conjugates a detail for a single node: "lack a disk" becomes "lacks a disk".
std::string singular(const std::string& detail);

// Returns a detail for PendingMessageBuilder::add(). `filter` must reject the node.
std::string describe_failure(const Draft& draft, SchedulingFilter filter, const ClusterTask& task,
                             const Node& node);
// Describes the first constraint that the node does not satisfy.
std::string explain_constraints(const std::vector<Constraint>& constraints, const Node& node);
// Describes what the node lacks: CPUs, memory or a generic resource.
std::string explain_resources(const ResourceLimits& requested, const Node& node,
                              const Reservations& reserved);
// Describes the first of `ports` that is in use on the node.
std::string explain_ports(const std::vector<PortConfig>& ports, const Reservations& reserved);

}  // namespace panal
