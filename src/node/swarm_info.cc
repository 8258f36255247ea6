#include "node/swarm_info.h"

#include <fmt/format.h>

#include "base/terminal_text.h"
#include "base/text.h"
#include "model/battery_warning.h"
#include "model/cluster_json.h"
#include "node/swarm_node.h"
#include "node/transport/connection_failures.h"

namespace panal {

// ---- The transport

static constexpr size_t kMaxNodeWarnings = 5;

// Returns the newest transport settings that this node has. A manager's store is ahead of what its node has
// applied.
static TransportSettings current_settings(const SwarmNode& swarm) {
  const ManagerPtr manager = swarm.manager();
  const bool has_store = manager && !manager->store().cluster.meta.id.empty();
  return has_store ? manager->store().cluster.transport : swarm.transport_settings();
}

// Returns an empty string for a node that is in the tunnel or has not finished joining.
static std::string node_warning(const Node& node, const TransportSettings& settings) {
  const std::string& name = node.description.hostname;
  // A node has no hostname until its agent has connected.
  if (name.empty()) return "";
  if (!node.transport.error.empty())
    return fmt::format("WARNING: Node {} cannot use WireGuard: {}", name, node.transport.error);

  // Each phase of the switch increments the generation. A node that has completed the switch has reported at
  // least the generation before the current one.
  const bool went_down_midway = node.state == NodeState::kDown && node.transport.generation != 0 &&
                                settings.phase == TransportPhase::kWireGuard &&
                                node.transport.generation + 1 < settings.generation;
  if (!node.transport.public_key.empty() && !went_down_midway) return "";
  return fmt::format(
      "WARNING: Node {} was down during the switch to WireGuard. It switches when it reaches a manager on "
      "2377/tcp.",
      name);
}

// Warns of nodes that are not in the tunnel, and of double encryption.
static std::vector<std::string> transport_warnings(const SwarmNode& swarm) {
  std::vector<std::string> warnings;
  const ManagerPtr manager = swarm.manager();
  const TransportSettings settings = current_settings(swarm);
  if (!settings.uses_tunnel()) return warnings;

  if (manager)
    for (const auto& [id, node] : manager->store().nodes)
      if (std::string warning = node_warning(node, settings);
          !warning.empty() && warnings.size() < kMaxNodeWarnings)
        warnings.push_back(escape_control_characters(warning));

  if (const std::string vpn = swarm.vpn_device(); !vpn.empty())
    warnings.push_back(
        fmt::format("NOTE: This node's address is on the VPN device {}, so its traffic is encrypted twice. "
                    "If all nodes are on that VPN, the plain transport is enough.",
                    escape_control_characters(vpn)));
  return warnings;
}

// Adds the transport to the Swarm object of /info, and to its Cluster if it has one. A swarm that has always
// been plain adds nothing, so its responses are the same as Docker's.
static void add_transport_info(const SwarmNode& swarm, JsonObject& info) {
  const ManagerPtr manager = swarm.manager();
  const TransportSettings settings = current_settings(swarm);
  // The settings keep their defaults in a swarm that has never tried WireGuard.
  if (settings == TransportSettings{}) return;

  JsonObject status{{"Phase", name_of(settings.phase)}};
  if (!settings.relay.empty()) status["Relay"] = settings.relay;
  if (!settings.failure.empty()) status["Failure"] = settings.failure;
  info["Transport"] = name_of(settings.uses_tunnel() ? TransportKind::kWireGuard : TransportKind::kPlain);
  info["TransportStatus"] = status;
  if (const auto warnings = transport_warnings(swarm); !warnings.empty())
    info["TransportWarnings"] = to_json(warnings);

  // Only a manager's /info has a Cluster object.
  if (!manager) return;
  JsonObject& cluster = info["Cluster"].get_object();
  cluster["Spec"].get_object()["Transport"] = name_of(settings.target());
  cluster["TransportStatus"] = std::move(status);
}

// ---- The swarm

// A tick is the Raft heartbeat interval. In Docker it is one second.
const std::map<std::string, RaftSetting>& raft_settings() {
  static const std::map<std::string, RaftSetting> kSettings = {
      {"SnapshotInterval", {raft::Retention{}.snapshot_every, &ClusterSettings::snapshot_interval}},
      {"KeepOldSnapshots", {0}},
      {"LogEntriesForSlowFollowers", {raft::Retention{}.trailing, &ClusterSettings::trailing_entries}},
      {"ElectionTick", {kElectionMs / kHeartbeatMs}},
      {"HeartbeatTick", {1}}};
  return kSettings;
}

// Returns Spec.Raft: the user's value of each setting, or else its default.
static Json raft_json(const ClusterSettings& cluster) {
  JsonObject out;
  for (const auto& [name, setting] : raft_settings()) {
    const uint32_t configured = setting.field ? cluster.*setting.field : 0;
    out[name] = configured ? int64_t{configured} : setting.value;
  }
  // `raft_hints` has the user's values of the settings without a field. They have no effect, and are stored
  // only so that the API returns what the client sent.
  for (const auto& [name, value] : cluster.raft_hints) out[name] = value;
  return out;
}

static Json task_defaults(const ClusterSettings& cluster) {
  JsonObject out;
  if (cluster.log_driver) out["LogDriver"] = to_json(*cluster.log_driver);
  return out;
}

static const char* state_outside_swarm(const SwarmNode& swarm) {
  const membership::Phase phase = swarm.state().phase;
  if (phase == membership::Phase::kJoining) return "pending";
  return phase == membership::Phase::kJoinFailed ? "error" : "inactive";
}

std::string swarm_state(const SwarmNode& swarm) {
  if (!swarm.is_member()) return state_outside_swarm(swarm);
  if (swarm.is_locked()) return "locked";
  return swarm.manager() ? "active/manager" : "active/worker";
}

Json tls_info(const SwarmNode& swarm) {
  JsonObject out{{"TrustRoot", swarm.manager()->store().cluster.ca_certificate}};
  if (const auto issuer = swarm.ca().issuer(swarm.manager()->store().cluster)) {
    out["CertIssuerSubject"] = base64_encode(issuer->subject);
    out["CertIssuerPublicKey"] = base64_encode(issuer->public_key);
  }
  return out;
}

// Returns the Error field of /info. On a manager without a leader, the lost quorum explains the agent's
// error.
static std::string swarm_error(const SwarmNode& swarm) {
  if (swarm.is_locked()) return swarm_locked_error().message;
  const ConnectionErrors errors = swarm.connection_errors();
  std::string reason = errors.transport.empty() ? errors.agent : errors.transport;
  const ManagerPtr manager = swarm.manager();
  if (reason.empty() || !manager || !manager->leader_address().empty()) return reason;
  if (!errors.transport.empty()) return manager->no_quorum_reason() + " (" + errors.transport + ")";
  const bool has_peers = swarm.membership().managers.size() > 1;
  return manager->no_quorum_reason() + (has_peers ? std::string(" ") + kManagerMovedRemedy + "." : "");
}

static Json rotation_json(const RotationStatus& rotation) {
  JsonArray nodes;
  for (const Node* node : rotation.blocking_nodes)
    nodes.push_back(JsonObject{
        {"ID", node->meta.id}, {"Hostname", node->description.hostname}, {"State", name_of(node->state)}});
  JsonObject out{{"WaitingFor", std::move(nodes)}};
  if (rotation.started != WallTime{}) out["StartedAt"] = rfc3339(rotation.started);
  return out;
}

// Counts the members of the Raft group, which are the nodes with a Raft ID.
static size_t count_managers(const Store& store) {
  size_t managers = 0;
  for (const auto& [id, n] : store.nodes) managers += n.raft_id != 0;
  return managers;
}

// A manager with a battery is probably a laptop, which endangers the quorum when it sleeps or moves.
static void add_battery_warnings(const Store& store, std::vector<std::string>& warnings) {
  for (const auto& [raft_id, node_ids] : store.indexes.nodes_by_raft_id.all())
    for (const std::string& id : node_ids)
      if (const NodeDescription& description = store.node(id)->description; description.has_battery)
        warnings.push_back(battery_warning(description.hostname));
}

std::vector<std::string> swarm_warnings(const SwarmNode& swarm) {
  std::vector<std::string> warnings = transport_warnings(swarm);
  // In the tunnel, the advertised address is only a hint, so a node that has lost it is still reachable.
  if (const std::string error = swarm.connection_errors().address;
      !error.empty() && !swarm.transport_settings().uses_tunnel())
    warnings.push_back("WARNING: Other nodes cannot reach this node: " + error + ".");
  if (!swarm.manager()) return warnings;
  const Manager& manager = *swarm.manager();
  if (count_managers(manager.store()) == 2)
    warnings.push_back(
        "WARNING: This swarm has a two-manager configuration, which tolerates no failure: it loses its "
        "quorum if either manager stops. Promote a third manager, or demote one of the two.");
  for (const auto& [id, n] : manager.store().nodes)
    if (const std::string error = n.raft_id != 0 ? manager.log_error(n.raft_id) : ""; !error.empty())
      warnings.push_back("WARNING: Manager " + n.description.hostname +
                         " cannot vote, because it cannot write its Raft log (" + error +
                         "). Free disk space on that node.");
  if (count_managers(manager.store()) > 1) add_battery_warnings(manager.store(), warnings);
  return warnings;
}

Json swarm_info(const SwarmNode& swarm) {
  if (!swarm.is_member())
    return JsonObject{{"NodeID", ""},
                      {"NodeAddr", ""},
                      {"LocalNodeState", state_outside_swarm(swarm)},
                      {"ControlAvailable", false},
                      {"Error", swarm.state().join_error},
                      {"RemoteManagers", nullptr}};
  const bool locked = swarm.is_locked();
  JsonArray remotes;
  for (const auto& [id, address] : swarm.membership().managers)
    remotes.push_back(JsonObject{{"NodeID", id}, {"Addr", address}});
  JsonObject out{{"NodeID", swarm.node_id()},
                 {"NodeAddr", swarm.membership().address},
                 {"LocalNodeState", locked ? "locked" : "active"},
                 {"ControlAvailable", swarm.manager() != nullptr},
                 {"Error", swarm_error(swarm)},
                 {"RemoteManagers", remotes}};
  // Only a manager has the store, from which the remaining fields come.
  if (const ManagerPtr m = swarm.manager()) {
    const Store& s = m->store();
    const RotationStatus rotation = swarm.ca().rotation_status(s);
    JsonObject ca{{"NodeCertExpiry", s.cluster.cert_expiry_ns}, {"ForceRotate", s.cluster.force_rotate}};
    if (!s.cluster.external_cas.empty()) ca["ExternalCAs"] = to_json(s.cluster.external_cas);
    out["Nodes"] = s.nodes.size();
    out["Managers"] = count_managers(s);
    if (const auto warnings = swarm_warnings(swarm); !warnings.empty()) out["Warnings"] = to_json(warnings);
    out["Cluster"] = JsonObject{
        {"ID", s.cluster.meta.id},
        {"Version", JsonObject{{"Index", s.cluster.meta.version}}},
        {"CreatedAt", rfc3339(s.cluster.meta.created)},
        {"UpdatedAt", rfc3339(s.cluster.meta.updated)},
        {"Spec",
         JsonObject{{"Name", s.cluster.name},
                    {"Labels", to_json(s.cluster.labels)},
                    {"Orchestration", JsonObject{{"TaskHistoryRetentionLimit", s.cluster.task_history}}},
                    {"Raft", raft_json(s.cluster)},
                    {"Dispatcher", JsonObject{{"HeartbeatPeriod", s.cluster.heartbeat_ns}}},
                    {"CAConfig", ca},
                    {"TaskDefaults", task_defaults(s.cluster)},
                    {"EncryptionConfig", JsonObject{{"AutoLockManagers", !s.cluster.unlock_key.empty()}}}}},
        {"TLSInfo", tls_info(swarm)},
        {"RootRotationInProgress", rotation.is_in_progress},
        {"DefaultAddrPool", to_json(s.cluster.default_pool)},
        {"SubnetSize", s.cluster.subnet_size},
        {"DataPathPort", swarm.membership().data_port}};
    if (rotation.is_in_progress) out["Cluster"].get_object()["RootRotationStatus"] = rotation_json(rotation);
  }
  add_transport_info(swarm, out);
  return out;
}

}  // namespace panal
