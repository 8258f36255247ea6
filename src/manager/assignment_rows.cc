#include "manager/assignment_rows.h"

#include <algorithm>

#include "network/endpoint_options.h"
#include "network/overlay_options.h"
#include "store/rules.h"
#include "swarm/assignments_json.h"
#include "swarm/http_ingress/reserved_host.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/table.h"
#include "swarm/mesh_service.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/rehearsal.h"
#include "swarm/spec/task_template.h"
#include "swarm/volumes/declared_options.h"

namespace panal {

static std::string strip_prefix_length(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }
// Returns SERVICE.SLOT.ID. A global task has the slot 0, and uses its node's ID instead.
static std::string task_name(const ClusterTask& t) {
  return t.service_name + "." + (t.slot ? std::to_string(t.slot) : t.node_id) + "." + t.meta.id;
}

// Returns true from the task's assignment until it ends. During that time, its addresses are in the tables.
static bool has_endpoint(const ClusterTask& t) {
  return t.status.state == TaskState::kRunning ||
         (t.status.state >= TaskState::kAssigned && !is_terminal(t.status.state));
}
// Returns true if the task should receive new connections. `n` is its node, or null if that was removed.
static bool is_serving(const ClusterTask& t, const Node* n) {
  return t.serving && t.status.state == TaskState::kRunning && t.status.healthy &&
         t.desired_state <= TaskState::kRunning && n && (is_node_serving(*n) || is_presumed_up(*n));
}

// Returns the DNS names of the task's container alone: its hostname, if the spec sets one, and its short ID.
// The agent expands the hostname in the same way. The container ID arrives with the task's status.
static std::vector<std::string> hostnames_of(const ClusterTask& t, const Node* node) {
  std::vector<std::string> out;
  if (const std::string& hostname = t.spec.container.hostname; !hostname.empty() && node)
    out.push_back(expand_template(hostname, {t, t.node_id, node->description}).value_or(hostname));
  // As in Docker, the short container ID is a DNS name, too.
  if (!t.status.container_id.empty()) out.push_back(t.status.container_id.substr(0, 12));
  return out;
}

// Adds the node's entry in the swarm's node list and its manager address for all nodes, and its role for
// itself.
static void add_rows(const Node& n, RowsByKey& rows) {
  rows[{kGlobalScope, "mesh-node/" + n.meta.id}] = encode_json(MeshNodeInfo(n));
  rows[{"node/" + n.meta.id, "role"}] = encode_json(n.spec.role);
  // A demoted node is listed until it leaves the Raft group, because it may still be the leader.
  if (!n.manager_address.empty() && (n.spec.role == NodeRole::kManager || n.raft_id != 0))
    rows[{kGlobalScope, "manager/" + n.meta.id}] = encode_json(n.manager_address);
}

// Adds the task for its own node, and an endpoint for each of its overlay networks and the routing mesh.
static void add_rows(const Store& store, const ClusterTask& t, RowsByKey& rows) {
  if (t.node_id.empty()) return;
  if (t.status.state >= TaskState::kAssigned && find_restore_hold(store, t).empty()) {
    ClusterTask trimmed;
    // A finished task stays assigned only so that its container and logs exist as long as its record.
    if (is_terminal(t.status.state)) {
      trimmed.service_id = t.service_id;
      trimmed.node_id = t.node_id;
      trimmed.desired_state = t.desired_state;
      trimmed.status = t.status;
    } else {
      trimmed = t;
      trimmed.status = {};  // The node's own status reports must not cause an update.
      if (!trimmed.spec.log_driver) trimmed.spec.log_driver = store.cluster.log_driver;
      if (auto& driver = trimmed.spec.log_driver;
          driver && is_rehearsal(store) && is_remote_log_driver(driver->name))
        driver = LogDriver{.name = kRehearsalLogDriver};
    }
    // Fields that only the leader uses must not cause an update either.
    trimmed.started_at = trimmed.first_started_at = {};
    trimmed.verdict = {};
    trimmed.next_node.clear();
    trimmed.restarts.clear();
    trimmed.meta = Meta{.id = t.meta.id};
    rows[{"node/" + t.node_id, "task/" + t.meta.id}] = encode_json(trimmed);
    if (!t.spec.container.mounts.empty() && !store.service(t.service_id))
      rows[{"node/" + t.node_id, "removed-service-task/" + t.meta.id}] = encode_json(t.service_id);
  }
  if (!has_endpoint(t)) return;
  const Node* node = store.node(t.node_id);
  for (const auto& n : t.networks) {
    if (n.address.empty()) continue;  // A node-local network.
    // The `false` is EndpointRow::local, which each receiving node sets for itself.
    EndpointRow row{t.meta.id,
                    t.service_id,
                    t.service_name,
                    strip_prefix_length(n.address),
                    t.node_id,
                    node ? node->address : "",
                    {t.service_name},
                    task_name(t),
                    false,
                    is_serving(t, node)};
    if (node) row.node_address = data_address(*node);
    row.names.insert(row.names.end(), n.aliases.begin(), n.aliases.end());
    const auto* network = store.network(n.network_id);
    const bool is_ingress = network && network->network.ingress;
    if (!is_ingress) {  // The ingress network has no DNS names.
      row.hostnames = hostnames_of(t, node);
      row.stack = stack_of(t.spec.container.labels);
      row.starting = t.status.state < TaskState::kRunning && t.desired_state <= TaskState::kRunning;
      row.ipv6_disabled = disables_ipv6(t.spec.container.sysctls);
      row.exposed_port = t.status.exposed_port;
    }
    // Unrelated services share the network of the HTTP ingress, so they must not resolve each other's names.
    if (t.spec.joins_http_network && network && network->network.name == kHttpIngressNetwork) {
      row.names.clear();
      row.hostnames.clear();
    }
    rows[{"network/" + n.network_id, "task/" + t.meta.id}] = encode_json(row);
    if (is_ingress)
      rows[{kGlobalScope, "mesh-task/" + t.meta.id}] =
          encode_json(MeshRow{t.meta.id, t.service_id, strip_prefix_length(n.address), t.node_id,
                              node ? node->mesh_index : 0, is_serving(t, node), t.status.ipv6});
  }
}

std::set<std::string> required_scopes(const ClusterTask& t) {
  std::set<std::string> subscriptions;
  if (t.node_id.empty() || t.status.state < TaskState::kAssigned || is_terminal(t.status.state))
    return subscriptions;
  for (const auto& n : t.networks) subscriptions.insert("network/" + n.network_id);
  if (t.desired_state > TaskState::kRunning) return subscriptions;
  for (const auto& r : t.spec.container.secrets) subscriptions.insert("secret/" + r.id);
  for (const auto& r : t.spec.container.configs) subscriptions.insert("config/" + r.id);
  return subscriptions;
}

// Adds the DNS names of a stack's service to each of its overlay networks. See StackServiceRow.
static void add_stack_names(const Store& store, const Service& s, RowsByKey& rows) {
  const std::string stack = stack_of(s.spec.task.container.labels);
  if (stack.empty()) return;
  for (const auto& attachment : s.spec.task.networks) {
    const ClusterNetwork* network = find_network(store, attachment.target);
    if (!network || !spans_nodes(*network)) continue;
    StackServiceRow row{s.meta.id, stack, attachment.aliases};
    row.names.push_back(s.spec.name);
    rows[{"network/" + network->meta.id, "stack-service/" + s.meta.id}] = encode_json(row);
  }
}

// Adds the service's stack names and virtual IPs to the tables of its networks. If it publishes ingress
// ports, all nodes also receive a row for the routing mesh.
static void add_rows(const Store& store, const Service& s, RowsByKey& rows) {
  add_stack_names(store, s, rows);
  Service trimmed;
  // The ingress network has no names, so its VIP stays out of that network's table.
  for (const auto& v : s.vips) {
    const ClusterNetwork* network = store.network(v.network_id);
    if (network && network->network.ingress)
      trimmed.vips.push_back(v);
    else
      rows[{"network/" + v.network_id, "vip/" + s.meta.id}] = encode_json(strip_prefix_length(v.address));
  }
  if (std::ranges::none_of(s.ports, [](const PortConfig& p) { return p.mode == PublishMode::kIngress; }))
    return;
  trimmed.meta.id = s.meta.id;
  trimmed.spec.name = s.spec.name;
  for (const PortConfig& port : s.ports) add_mesh_service_port(trimmed, port);
  rows[{kGlobalScope, "mesh-service/" + s.meta.id}] = encode_json(trimmed);
}

// Every node takes part in the routing mesh, so all of them receive the ingress network's subnet and MTU.
static void add_rows(const ClusterNetwork& n, RowsByKey& rows) {
  rows[{"network/" + n.meta.id, "network"}] = encode_json(n);
  if (n.network.ingress && !n.network.pools.empty())
    rows[{kGlobalScope, "mesh"}] = encode_json(n.network.pools[0].subnet);
  if (const auto options = parse_overlay_options(n.network.options);
      n.network.ingress && options && options->has_mtu)
    rows[{kGlobalScope, "mesh-mtu"}] = encode_json(options->mtu);
}

// Adds the object's row in the table of the HTTP ingress, if it has one.
static void add_http_row(const Store& store, Kind kind, const std::string& id, RowsByKey& rows) {
  const auto add = [&rows](HttpIngressRow row) { rows[{kHttpIngressScope, row.key}] = std::move(row.json); };
  if (kind == Kind::kCluster && store.cluster.ingress.is_configured)
    add(http_ingress_row(store.cluster.ingress));
  if (const Service* service = kind == Kind::kService ? store.service(id) : nullptr)
    if (auto source = route_source(store, *service)) add(http_ingress_row(std::move(*source)));
  if (const ClusterTask* task = kind == Kind::kTask ? store.task(id) : nullptr;
      task && is_routed_host_task(store, *task))
    if (const Node* node = store.node(task->node_id); is_serving(*task, node))
      add(http_ingress_row(
          HostTask{id, task->service_id, task->node_id, data_address(*node), task->status.exposed_port}));
  if (kind == Kind::kObject && id == ReservedHost::kObjectId)
    if (auto source = reserved_host_source(store.object_table())) add(http_ingress_row(std::move(*source)));
  if (kind == Kind::kCertificate && store.certificates.contains(id))
    if (const auto served = as_served(store.certificates.at(id), store.issuer()))
      add(http_ingress_row(*served));
}

// Adds the volume for each node that has a role in it. Every node learns the name, so that it never creates a
// local volume in its place.
static void add_rows(const Store& store, const ClusterVolume& v, RowsByKey& rows) {
  if (!v.is_removed) rows[{kGlobalScope, "volume-name/" + v.meta.id}] = encode_json(v.name);
  // Fields that only the leader and the API use must not cause an update.
  ClusterVolume trimmed = v;
  trimmed.meta = Meta{.id = v.meta.id, .created = v.meta.created};
  trimmed.failures.clear();
  trimmed.stale_replicas.clear();
  trimmed.wait_reason.clear();
  trimmed.replica_warning.clear();
  if (trimmed.operation) {
    trimmed.operation->copied_bytes = trimmed.operation->total_bytes = 0;
    trimmed.operation->error.clear();
  }
  trimmed.options = effective_volume_options(store, v);
  const std::string json = encode_json(trimmed);
  for (const std::string& node_id : member_nodes(v)) rows[{"node/" + node_id, "volume/" + v.meta.id}] = json;
}

RowsByKey derive_assignment_rows(const Store& store, Kind kind, const std::string& id) {
  RowsByKey rows;
  if (kind == Kind::kCluster) rows[{kGlobalScope, "authorities"}] = encode_json(ca_bundle(store.cluster));
  // A node without this row assumes the default transport settings.
  if (kind == Kind::kCluster && store.cluster.transport != TransportSettings{})
    rows[{kGlobalScope, "transport"}] = encode_json(store.cluster.transport);
  if (const auto* n = kind == Kind::kNode ? store.node(id) : nullptr) add_rows(*n, rows);
  if (const auto* s = kind == Kind::kService ? store.service(id) : nullptr) add_rows(store, *s, rows);
  if (const auto* n = kind == Kind::kNetwork ? store.network(id) : nullptr) add_rows(*n, rows);
  if (const auto* v = kind == Kind::kVolume ? store.volume(id) : nullptr) add_rows(store, *v, rows);
  if (const auto* t = kind == Kind::kTask ? store.task(id) : nullptr) add_rows(store, *t, rows);
  // Each secret and config has its own scope, so only the nodes whose tasks need it receive it.
  if (kind == Kind::kSecret || kind == Kind::kConfig) {
    const auto& table = kind == Kind::kSecret ? store.secrets : store.configs;
    if (auto it = table.find(id); it != table.end())
      rows[{std::string(name_of(kind)) + "/" + id, std::string(name_of(kind))}] = encode_json(it->second);
  }
  add_http_row(store, kind, id, rows);
  return rows;
}

}  // namespace panal
