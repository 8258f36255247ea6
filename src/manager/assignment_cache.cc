#include "manager/assignment_cache.h"

#include <algorithm>

#include "network/endpoint_options.h"
#include "network/overlay_options.h"
#include "store/rules.h"
#include "swarm/assignments_json.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/table.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/task_template.h"
#include "wire.pb.h"

namespace panal {

static constexpr size_t kMaxTombstones = 256,
                        // Per scope. A node that is further behind receives the whole scope.
    kKeptTombstones = 64;
static constexpr size_t kLargeUpdateBytes = 64 << 10;
static constexpr const char* kGlobalScope = "all";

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
static bool is_serving(const ClusterTask& t, const Node* n) {
  return t.serving && t.status.state == TaskState::kRunning && t.status.healthy &&
         t.desired_state <= TaskState::kRunning && n && is_node_serving(*n);
}

static std::string stack_of(const ContainerSpec& spec) {
  const auto label = spec.labels.find(kStackNamespaceLabel);
  return label == spec.labels.end() ? "" : label->second;
}

// The agent expands the hostname in the same way. The container ID arrives with the task's status.
static std::vector<std::string> hostnames_of(const ClusterTask& t, const Node* node) {
  std::vector<std::string> out;
  if (const std::string& hostname = t.spec.container.hostname; !hostname.empty() && node)
    out.push_back(expand_template(hostname, {t, t.node_id, node->description}).value_or(hostname));
  if (!t.status.container_id.empty()) out.push_back(t.status.container_id.substr(0, 12));
  return out;
}

// ---- Deriving rows from objects

using Rows = std::map<std::pair<std::string, std::string>, std::string>;  // The JSON by scope and key.

static void add_rows(const Node& n, Rows& rows) {
  rows[{kGlobalScope, "mesh-node/" + n.meta.id}] = encode_json(MeshNodeInfo(n));
  rows[{"node/" + n.meta.id, "role"}] = encode_json(n.spec.role);
  // A demoted node is listed until it leaves the Raft group, because it may still be the leader.
  if (!n.manager_address.empty() && (n.spec.role == NodeRole::kManager || n.raft_id != 0))
    rows[{kGlobalScope, "manager/" + n.meta.id}] = encode_json(n.manager_address);
}

// Adds the task for its own node, and an endpoint for each of its overlay networks and the routing mesh.
static void add_rows(const Store& store, const ClusterTask& t, Rows& rows) {
  if (t.node_id.empty()) return;
  if (t.status.state >= TaskState::kAssigned) {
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
    }
    // Neither must fields that only the leader uses.
    trimmed.started_at = trimmed.first_started_at = {};
    trimmed.verdict = {};
    trimmed.next_node.clear();
    trimmed.restarts.clear();
    trimmed.meta = Meta{.id = t.meta.id};
    rows[{"node/" + t.node_id, "task/" + t.meta.id}] = encode_json(trimmed);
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
      row.stack = stack_of(t.spec.container);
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

// Returns the scopes that the task's node must receive. A stopping task needs only its networks.
static std::set<std::string> required_scopes(const ClusterTask& t) {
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
static void add_stack_names(const Store& store, const Service& s, Rows& rows) {
  const std::string stack = stack_of(s.spec.task.container);
  if (stack.empty()) return;
  for (const auto& attachment : s.spec.task.networks) {
    const ClusterNetwork* network = find_network(store, attachment.target);
    if (!network || !spans_nodes(*network)) continue;
    StackServiceRow row{s.meta.id, stack, attachment.aliases};
    row.names.push_back(s.spec.name);
    rows[{"network/" + network->meta.id, "stack-service/" + s.meta.id}] = encode_json(row);
  }
}

static void add_rows(const Store& store, const Service& s, Rows& rows) {
  add_stack_names(store, s, rows);
  Service trimmed;
  // The ingress VIP stays out of the network's table, where nodes of 0.5.0 would resolve names to it.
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
  trimmed.ports = s.ports;
  rows[{kGlobalScope, "mesh-service/" + s.meta.id}] = encode_json(trimmed);
}

// Every node takes part in the routing mesh, so all of them receive the ingress network's subnet and MTU.
static void add_rows(const ClusterNetwork& n, Rows& rows) {
  rows[{"network/" + n.meta.id, "network"}] = encode_json(n);
  if (n.network.ingress && !n.network.pools.empty())
    rows[{kGlobalScope, "mesh"}] = encode_json(n.network.pools[0].subnet);
  if (const auto options = parse_overlay_options(n.network.options);
      n.network.ingress && options && options->has_mtu)
    rows[{kGlobalScope, "mesh-mtu"}] = encode_json(options->mtu);
}

// Adds the object's row in the table of the HTTP ingress, if it has one.
static void add_http_row(const Store& store, Kind kind, const std::string& id, Rows& rows) {
  const auto add = [&rows](HttpIngressRow row) { rows[{kHttpIngressScope, row.key}] = std::move(row.json); };
  if (kind == Kind::kCluster && store.cluster.ingress.is_configured)
    add(http_ingress_row(store.cluster.ingress));
  if (const Service* service = kind == Kind::kService ? store.service(id) : nullptr)
    if (auto source = route_source(store, *service)) add(http_ingress_row(std::move(*source)));
  if (kind == Kind::kCertificate && store.certificates.contains(id))
    if (const auto served = as_served(store.certificates.at(id), store.issuer()))
      add(http_ingress_row(*served));
}

// Every node learns the name, so that it never creates a local volume in its place.
static void add_rows(const ClusterVolume& v, Rows& rows) {
  if (!v.is_removed) rows[{kGlobalScope, "volume-name/" + v.meta.id}] = encode_json(v.name);
  // Fields that only the leader and the API use must not cause an update.
  ClusterVolume trimmed = v;
  trimmed.meta = Meta{.id = v.meta.id, .created = v.meta.created};
  trimmed.failures.clear();
  trimmed.wait_reason.clear();
  trimmed.replica_warning.clear();
  if (trimmed.operation) {
    trimmed.operation->copied_bytes = trimmed.operation->total_bytes = 0;
    trimmed.operation->error.clear();
  }
  const std::string json = encode_json(trimmed);
  for (const std::string& node_id : member_nodes(v)) rows[{"node/" + node_id, "volume/" + v.meta.id}] = json;
}

// Derives the rows and subscriptions of one object again, and deletes those that it no longer has.
void AssignmentCache::update_rows(const Store& store, Kind kind, const std::string& id) {
  Rows rows;
  Source next;
  if (kind == Kind::kCluster) rows[{kGlobalScope, "authorities"}] = encode_json(ca_bundle(store.cluster));
  if (kind == Kind::kCluster && store.cluster.transport != TransportSettings{})
    rows[{kGlobalScope, "transport"}] = encode_json(store.cluster.transport);
  if (const auto* n = kind == Kind::kNode ? store.node(id) : nullptr) add_rows(*n, rows);
  if (const auto* s = kind == Kind::kService ? store.service(id) : nullptr) add_rows(store, *s, rows);
  if (const auto* n = kind == Kind::kNetwork ? store.network(id) : nullptr) add_rows(*n, rows);
  if (const auto* v = kind == Kind::kVolume ? store.volume(id) : nullptr) add_rows(*v, rows);
  if (const auto* t = kind == Kind::kTask ? store.task(id) : nullptr) {
    add_rows(store, *t, rows);
    next.node_scope = "node/" + t->node_id;
    next.subscriptions = required_scopes(*t);
  }
  if (kind == Kind::kSecret || kind == Kind::kConfig) {
    const auto& table = kind == Kind::kSecret ? store.secrets : store.configs;
    if (auto it = table.find(id); it != table.end())
      rows[{std::string(name_of(kind)) + "/" + id, std::string(name_of(kind))}] = encode_json(it->second);
  }
  add_http_row(store, kind, id, rows);
  if (kind == Kind::kNode) update_http_access(id, store.node(id));
  auto& source = sources_[{kind, id}];
  for (const auto& row_key : source.row_keys)
    if (!rows.contains(row_key)) set_row(store.index, row_key.first, row_key.second, "");
  for (const auto& [row_key, json] : rows) {
    next.row_keys.push_back(row_key);
    set_row(store.index, row_key.first, row_key.second, json);
  }
  for (const auto& scope : next.subscriptions) subscribe(next.node_scope, scope);
  for (const auto& scope : source.subscriptions) unsubscribe(source.node_scope, scope);
  source = std::move(next);
  if (source.row_keys.empty() && source.subscriptions.empty()) sources_.erase({kind, id});
}

// ---- Subscriptions

// Returns the ID in "node/ID".
static std::string node_of(const std::string& node_scope) { return node_scope.substr(5); }

void AssignmentCache::subscribe(const std::string& node_scope, const std::string& scope) {
  if (++subscriptions_[node_scope][scope] > 1) return;
  subscribers_[scope].insert(node_of(node_scope));
  affected_.nodes.insert(node_of(node_scope));
}

void AssignmentCache::unsubscribe(const std::string& node_scope, const std::string& scope) {
  auto& counts = subscriptions_[node_scope];
  if (--counts[scope] > 0) return;
  counts.erase(scope);
  if (counts.empty()) subscriptions_.erase(node_scope);
  auto& subscribers = subscribers_[scope];
  subscribers.erase(node_of(node_scope));
  if (subscribers.empty()) subscribers_.erase(scope);
  affected_.nodes.insert(node_of(node_scope));
}

// `node` is null if the node has been removed.
void AssignmentCache::update_http_access(const std::string& node_id, const Node* node) {
  const bool has_changed = node && !runs_http_ingress(*node) ? nodes_without_http_.insert(node_id).second
                                                             : nodes_without_http_.erase(node_id) > 0;
  if (has_changed && scopes_.contains(kHttpIngressScope)) affected_.nodes.insert(node_id);
}

void AssignmentCache::mark_affected(const std::string& scope, const std::string& key) {
  if (scope == kHttpIngressScope) affected_.all_nodes = true;
  if (scope == kGlobalScope) {
    // A change of the node list is not urgent, so the dispatcher may delay its broadcast for longer.
    (key.starts_with("mesh-node/") ? affected_.all_nodes_deferred : affected_.all_nodes) = true;
    global_rows_.clear();
    global_changes_.reset();
  }
  if (scope.starts_with("node/")) affected_.nodes.insert(node_of(scope));
  if (const auto subscribers = subscribers_.find(scope); subscribers != subscribers_.end())
    affected_.nodes.insert(subscribers->second.begin(), subscribers->second.end());
}

// ---- Scopes

static std::string encode_row(const std::string& scope, const std::string& key, const std::string& json) {
  AssignmentUpdate out;
  AssignmentRow& row = *out.add_rows();
  row.set_scope(scope);
  row.set_key(key);
  row.set_json(json);
  return out.SerializeAsString();
}

// An empty `json` deletes the row by making it a tombstone. Writing an unchanged value does nothing.
void AssignmentCache::set_row(uint64_t index, const std::string& name, const std::string& key,
                              const std::string& json) {
  const auto [at, is_new_scope] = scopes_.try_emplace(name);
  Scope& scope = at->second;
  // A scope of this name may have been dropped with its tombstones, so older cursors must read it in full.
  if (is_new_scope) scope.compacted_index = index;
  const auto [it, added] = scope.rows.try_emplace(key);
  Row& row = it->second;
  if (!added && row.json_bytes == json.size() && row.bytes.ends_with(json)) return;
  if (!added) {
    scope.changes.erase(std::pair(row.changed_index, key));
    scope.tombstones -= row.json_bytes == 0;
  }
  scope.tombstones += json.empty();
  row = {encode_row(name, key, json), json.size(), index};
  scope.changes[{index, key}] = &row;
  dirty_.insert(name);
  mark_affected(name, key);
}

// Drops the changed scopes that have only tombstones, and the oldest tombstones of those with too many.
void AssignmentCache::compact() {
  for (const auto& name : std::exchange(dirty_, {})) {
    Scope& scope = scopes_.at(name);
    if (scope.tombstones == scope.rows.size()) {
      scopes_.erase(name);
      continue;
    }
    if (scope.tombstones <= kMaxTombstones) continue;
    for (auto it = scope.changes.begin(); scope.tombstones > kKeptTombstones;) {
      if (it->second->json_bytes != 0) {
        ++it;
        continue;
      }
      scope.compacted_index = it->first.first;
      --scope.tombstones;
      scope.rows.erase(it->first.second);
      it = scope.changes.erase(it);
    }
  }
}

void AssignmentCache::rebuild(const Store& store) {
  scopes_.clear();
  sources_.clear();
  subscriptions_.clear();
  subscribers_.clear();
  nodes_without_http_.clear();
  reads_traefik_labels_ = store.cluster.ingress.traefik_labels;
  global_rows_.clear();
  global_changes_.reset();
  ++generation_;
  affected_.all_nodes = true;
  log_driver_ = store.cluster.log_driver;
  const auto add_table = [&](Kind kind, const auto& table) {
    for (const auto& [id, object] : table) update_rows(store, kind, id);
  };
  update_rows(store, Kind::kCluster, "");
  add_table(Kind::kNetwork, store.networks);
  add_table(Kind::kNode, store.nodes);
  add_table(Kind::kService, store.services);
  add_table(Kind::kTask, store.tasks);
  add_table(Kind::kSecret, store.secrets);
  add_table(Kind::kConfig, store.configs);
  add_table(Kind::kVolume, store.volumes);
  add_table(Kind::kCertificate, store.certificates);
  compact();
}

// If the default log driver has changed, this adds all tasks to `tasks`, because their rows include it.
void AssignmentCache::update_cluster_rows(const Store& store, std::set<std::string>& tasks) {
  update_rows(store, Kind::kCluster, "");
  if (std::exchange(log_driver_, store.cluster.log_driver) == store.cluster.log_driver) return;
  for (const auto& [id, task] : store.tasks) tasks.insert(id);
}

// The routes of a service also depend on the swarm's settings, on secrets and on the network of the HTTP
// ingress.
void AssignmentCache::update_dependent_routes(const Store& store, const Touched& touched) {
  const bool reads_traefik_labels = store.cluster.ingress.traefik_labels;
  if (std::exchange(reads_traefik_labels_, reads_traefik_labels) != reads_traefik_labels)
    for (const auto& id : store.indexes.services_by_label(kTraefikEnableLabel))
      update_rows(store, Kind::kService, id);
  if (touched.contains(Kind::kSecret))
    for (const auto& id : routed_services(store))
      if (!password_secrets(store.service(id)->spec.labels).empty()) update_rows(store, Kind::kService, id);
  const auto networks = touched.find(Kind::kNetwork);
  const ClusterNetwork* http_network =
      networks == touched.end() ? nullptr : find_network(store, kHttpIngressNetwork);
  if (http_network && networks->second.contains(http_network->meta.id))
    for (const auto& id : store.indexes.services_by_network(kHttpIngressNetwork))
      update_rows(store, Kind::kService, id);
}

void AssignmentCache::update(const Store& store, const Touched& touched) {
  std::set<std::string> tasks;
  for (const auto& [kind, ids] : touched) {
    // "*" means that the whole store was replaced; see Store::touch_all().
    if (ids.contains("*")) return rebuild(store);
    if (kind == Kind::kTask)
      tasks.insert(ids.begin(), ids.end());
    else if (kind == Kind::kCluster)
      update_cluster_rows(store, tasks);
    else
      for (const auto& id : ids) update_rows(store, kind, id);
  }
  update_dependent_routes(store, touched);
  // A task's rows include data of its node.
  if (auto nodes = touched.find(Kind::kNode); nodes != touched.end())
    for (const auto& node : nodes->second) {
      const auto& on_node = store.indexes.tasks_by_node(node);
      tasks.insert(on_node.begin(), on_node.end());
    }
  for (const auto& id : tasks) update_rows(store, Kind::kTask, id);
  compact();
}

// ---- Building updates

// Returns null if the scope or its head row is missing. The head row is "role" for a node, and otherwise has
// the name of the scope's kind, such as "network".
const AssignmentCache::Scope* AssignmentCache::find_readable(const std::string& name) const {
  auto it = scopes_.find(name);
  if (it == scopes_.end()) return nullptr;
  const std::string head = name.starts_with("node/") ? "role" : name.substr(0, name.find('/'));
  if (name == kGlobalScope || name == kHttpIngressScope) return &it->second;
  auto row = it->second.rows.find(head);
  return row == it->second.rows.end() || row->second.json_bytes == 0 ? nullptr : &it->second;
}

// Concatenated protobuf messages are merged when they are parsed.
template <class Rows>
static void append_live_rows(const Rows& rows, std::string& out) {
  for (const auto& [key, row] : rows)
    if (row.json_bytes != 0) out += row.bytes;
}
template <class Changes>
static void append_changes(const Changes& changes, uint64_t sent_index, std::string& out) {
  for (auto it = changes.lower_bound({sent_index + 1, ""}); it != changes.end(); ++it)
    out += it->second->bytes;
}

// This is the largest part of a first update and is the same for all nodes, which all reconnect after an
// election.
const std::string& AssignmentCache::global_rows() {
  if (global_rows_.empty()) append_live_rows(scopes_.at(kGlobalScope).rows, global_rows_);
  return global_rows_;
}

// Most nodes received their last update at the same index, so one cached entry is enough.
const std::string& AssignmentCache::global_changes(uint64_t sent_index) {
  if (!global_changes_ || global_changes_->first != sent_index) {
    global_changes_.emplace(sent_index, "");
    append_changes(scopes_.at(kGlobalScope).changes, sent_index, global_changes_->second);
  }
  return global_changes_->second;
}

bool AssignmentCache::is_next_update_large(const Cursor& cursor) {
  const auto global = scopes_.find(kGlobalScope);
  // A new or outdated cursor receives the whole "all" scope, which lists every node.
  if (cursor.sent_index == 0 || cursor.generation != generation_ || global == scopes_.end()) return true;
  return cursor.sent_index < global->second.compacted_index ||
         global_changes(cursor.sent_index).size() > kLargeUpdateBytes;
}

std::optional<std::string> AssignmentCache::next_update(Cursor& cursor, uint64_t index) {
  // The "all" scope cannot be dropped and resent, so a node that missed its tombstones starts over.
  const auto global = scopes_.find(kGlobalScope);
  const bool has_missed = global != scopes_.end() && cursor.sent_index < global->second.compacted_index;
  if (cursor.generation != generation_ || has_missed) cursor = {cursor.node_id, 0, generation_, {}};
  const std::string node_scope = "node/" + cursor.node_id;
  std::map<std::string, const Scope*> wanted;
  const auto add_scope = [&](const std::string& name) {
    if (const Scope* scope = find_readable(name)) wanted[name] = scope;
  };
  add_scope(kGlobalScope);
  add_scope(node_scope);
  if (wanted.contains(node_scope) && !nodes_without_http_.contains(cursor.node_id))
    add_scope(kHttpIngressScope);
  if (auto subscriptions = subscriptions_.find(node_scope);
      subscriptions != subscriptions_.end() && wanted.contains(node_scope))
    for (const auto& [name, count] : subscriptions->second) add_scope(name);

  AssignmentUpdate out;
  for (const auto& name : cursor.scopes)
    if (!wanted.contains(name)) out.add_dropped(name);
  std::set<std::string> scopes;
  std::string rows;
  for (const auto& [name, scope] : wanted) {
    scopes.insert(name);
    const bool known = cursor.scopes.contains(name),
               is_incremental = known && cursor.sent_index >= scope->compacted_index;
    // The node has missed tombstones, so it drops the scope and receives all its rows again.
    if (known && !is_incremental) out.add_dropped(name);
    if (name == kGlobalScope)
      rows += is_incremental ? global_changes(cursor.sent_index) : global_rows();
    else if (is_incremental)
      append_changes(scope->changes, cursor.sent_index, rows);
    else
      append_live_rows(scope->rows, rows);
  }
  // The first update of a session is sent even if it is empty.
  if (cursor.sent_index != 0 && rows.empty() && out.dropped_size() == 0) return std::nullopt;
  out.set_base(cursor.sent_index);
  out.set_index(index);
  cursor.sent_index = index;
  cursor.scopes = std::move(scopes);
  return out.SerializeAsString() + rows;
}

}  // namespace panal
