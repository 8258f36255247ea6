// Out-of-line members of the swarm objects, and the stored names of their enums.
#include "model/cluster.h"

#include "model/enum_names.h"

namespace panal {

PANAL_RECORD_MEMBERS(Node);
PANAL_RECORD_MEMBERS(ContainerSpec);
PANAL_RECORD_MEMBERS(TaskSpec);
PANAL_RECORD_MEMBERS(ServiceSpec);
PANAL_RECORD_MEMBERS(Service);
PANAL_RECORD_MEMBERS(ClusterTask);
PANAL_RECORD_MEMBERS(ClusterSettings);
bool ContainerSpec::operator==(const ContainerSpec&) const = default;

static constexpr std::array<std::string_view, 2> kRoles = {"worker", "manager"};
static constexpr std::array<std::string_view, 3> kAvailabilities = {"active", "pause", "drain"};
static constexpr std::array<std::string_view, 4> kNodeStates = {"unknown", "down", "ready", "disconnected"};
static constexpr std::array<std::string_view, 3> kRestartConditions = {"none", "on-failure", "any"};
static constexpr std::array<std::string_view, 3> kFailureActions = {"pause", "continue", "rollback"};
static constexpr std::array<std::string_view, 2> kUpdateOrders = {"stop-first", "start-first"};
static constexpr std::array<std::string_view, 2> kPublishModes = {"ingress", "host"};
static constexpr std::array<std::string_view, 2> kEndpointModes = {"vip", "dnsrr"};
static constexpr std::array<std::string_view, 6> kUpdateStates = {
    "updating", "paused", "completed", "rollback_started", "rollback_paused", "rollback_completed"};
static constexpr std::array<std::string_view, 14> kTaskStates = {
    "new",     "pending",  "assigned", "accepted", "preparing", "ready",  "starting",
    "running", "complete", "shutdown", "failed",   "rejected",  "remove", "orphaned"};

// A pending verdict has an empty name, so it is not stored.
static constexpr std::array<std::string_view, 3> kVerdicts = {"", "passed", "failed"};

static constexpr std::array<std::string_view, 2> kTransportKinds = {"plain", "wireguard"};
static constexpr std::array<std::string_view, 7> kTransportPhases = {
    "plain",     "opening-tunnel", "checking-tunnel", "entering-tunnel",
    "wireguard", "checking-plain", "leaving-tunnel"};

std::string_view name_of(NodeRole value) { return kRoles[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, NodeRole& value) { return find_enum(kRoles, name, value); }
std::string_view name_of(Availability value) { return kAvailabilities[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, Availability& value) { return find_enum(kAvailabilities, name, value); }
std::string_view name_of(NodeState value) { return kNodeStates[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, NodeState& value) { return find_enum(kNodeStates, name, value); }
std::string_view name_of(RestartCondition value) { return kRestartConditions[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, RestartCondition& value) {
  return find_enum(kRestartConditions, name, value);
}
std::string_view name_of(FailureAction value) { return kFailureActions[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, FailureAction& value) {
  return find_enum(kFailureActions, name, value);
}
std::string_view name_of(UpdateOrder value) { return kUpdateOrders[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, UpdateOrder& value) { return find_enum(kUpdateOrders, name, value); }
std::string_view name_of(PublishMode value) { return kPublishModes[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, PublishMode& value) { return find_enum(kPublishModes, name, value); }
std::string_view name_of(EndpointMode value) { return kEndpointModes[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, EndpointMode& value) { return find_enum(kEndpointModes, name, value); }
std::string_view name_of(UpdateState value) { return kUpdateStates[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, UpdateState& value) { return find_enum(kUpdateStates, name, value); }
std::string_view name_of(TaskState value) { return kTaskStates[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, TaskState& value) { return find_enum(kTaskStates, name, value); }
std::string_view name_of(Verdict value) { return kVerdicts[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, Verdict& value) { return find_enum(kVerdicts, name, value); }
std::string_view name_of(TransportKind value) { return kTransportKinds[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, TransportKind& value) {
  return find_enum(kTransportKinds, name, value);
}
std::string_view name_of(TransportPhase value) { return kTransportPhases[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, TransportPhase& value) {
  return find_enum(kTransportPhases, name, value);
}

}  // namespace panal
