#include "manager/assignment_cache.h"

#include <algorithm>

#include "network/endpoint_options.h"
#include "store/rules.h"
#include "swarm/assignments_json.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/task_template.h"
#include "wire.pb.h"

namespace panal {

static constexpr size_t kMaxGone = 256,
                        kKeptGone = 64;  // per scope; who is further behind reads the scope anew
static constexpr size_t kMuchBytes = 64 << 10;
static constexpr const char* kAll = "all";

static std::string bare(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }
static std::string task_name(const ClusterTask& t) {
  return t.service_name + "." + (t.slot ? std::to_string(t.slot) : t.node_id) + "." + t.meta.id;
}

static bool in_tables(const ClusterTask& t) {
  return t.status.state == TaskState::kRunning ||
         (t.status.state >= TaskState::kAssigned && !terminal(t.status.state));
}
static bool serves(const ClusterTask& t, const Node* n) {
  return t.serving && t.status.state == TaskState::kRunning && t.status.healthy &&
         t.desired <= TaskState::kRunning && n && answers(*n);
}

static std::string stack_of(const ContainerSpec& spec) {
  const auto label = spec.labels.find(kStackNamespaceLabel);
  return label == spec.labels.end() ? "" : label->second;
}

// The agent expands the hostname in the same way. The container ID arrives with the task's status.
static std::vector<std::string> hostnames_of(const ClusterTask& t, const Node* node) {
  std::vector<std::string> out;
  if (const std::string& hostname = t.spec.container.hostname; !hostname.empty() && node)
    out.push_back(fill_template(hostname, {t, t.node_id, node->description}).value_or(hostname));
  if (!t.status.container_id.empty()) out.push_back(t.status.container_id.substr(0, 12));
  return out;
}

// ---- rows from objects

using Rows = std::map<std::pair<std::string, std::string>, std::string>;  // scope, key -> JSON

static void rows_of(const Node& n, Rows& rows) {
  rows[{kAll, "mesh-node/" + n.meta.id}] = to_text(NodePlace(n));
  rows[{"node/" + n.meta.id, "role"}] = to_text(n.spec.role);
  // Who is demoted manages until its place among the managers is given up: it may be the last that leads.
  if (!n.manager_address.empty() && (n.spec.role == NodeRole::kManager || n.raft_id != 0))
    rows[{kAll, "manager/" + n.meta.id}] = to_text(n.manager_address);
}

static void rows_of(const Store& store, const ClusterTask& t, Rows& rows) {
  if (t.node_id.empty()) return;
  if (t.status.state >= TaskState::kAssigned) {
    ClusterTask shown;
    // What has ended is named only so that its container, and with it its log, stays as long as the task's
    // record.
    if (terminal(t.status.state)) {
      shown.service_id = t.service_id;
      shown.node_id = t.node_id;
      shown.desired = t.desired;
      shown.status = t.status;
    } else {
      shown = t;
      shown.status = {};  // a status of the node's own must not come back as news
      if (!shown.spec.log_driver) shown.spec.log_driver = store.cluster.log_driver;
    }
    // Nor what its leader alone needs to know.
    shown.came_up = shown.turn = {};
    shown.verdict = {};
    shown.next_node.clear();
    shown.restarts.clear();
    shown.meta = Meta{.id = t.meta.id};
    rows[{"node/" + t.node_id, "task/" + t.meta.id}] = to_text(shown);
  }
  if (!in_tables(t)) return;
  const Node* node = store.node(t.node_id);
  for (const auto& n : t.networks) {
    if (n.address.empty()) continue;  // of a network that each node has for itself
    EndpointRow row{
        t.meta.id,        t.service_id, t.service_name, bare(n.address), t.node_id, node ? node->address : "",
        {t.service_name}, task_name(t), false,          serves(t, node)};
    if (node) row.node_address = data_address(*node);
    row.names.insert(row.names.end(), n.aliases.begin(), n.aliases.end());
    const auto* network = store.network(n.network_id);
    const bool is_ingress = network && network->network.ingress;
    if (!is_ingress) {  // the ingress network has no DNS names
      row.hostnames = hostnames_of(t, node);
      row.stack = stack_of(t.spec.container);
      row.starting = t.status.state < TaskState::kRunning && t.desired <= TaskState::kRunning;
      row.ipv6_disabled = disables_ipv6(t.spec.container.sysctls);
    }
    rows[{"network/" + n.network_id, "task/" + t.meta.id}] = to_text(row);
    if (is_ingress)
      rows[{kAll, "mesh-task/" + t.meta.id}] =
          to_text(MeshRow{t.meta.id, t.service_id, bare(n.address), t.node_id, node ? node->mesh_index : 0,
                          serves(t, node), t.status.ipv6});
  }
}

static std::set<std::string> needs_of(const ClusterTask& t) {
  std::set<std::string> needs;
  if (t.node_id.empty() || t.status.state < TaskState::kAssigned || terminal(t.status.state)) return needs;
  for (const auto& n : t.networks) needs.insert("network/" + n.network_id);
  if (t.desired > TaskState::kRunning) return needs;
  for (const auto& r : t.spec.container.secrets) needs.insert("secret/" + r.id);
  for (const auto& r : t.spec.container.configs) needs.insert("config/" + r.id);
  return needs;
}

static void add_stack_names(const Store& store, const Service& s, Rows& rows) {
  const std::string stack = stack_of(s.spec.task.container);
  if (stack.empty()) return;
  for (const auto& attachment : s.spec.task.networks) {
    const ClusterNetwork* network = find_network(store, attachment.target);
    if (!network || !spans_nodes(*network)) continue;
    StackServiceRow row{s.meta.id, stack, attachment.aliases};
    row.names.push_back(s.spec.name);
    rows[{"network/" + network->meta.id, "stack-service/" + s.meta.id}] = to_text(row);
  }
}

static void rows_of(const Store& store, const Service& s, Rows& rows) {
  add_stack_names(store, s, rows);
  Service shown;
  // The ingress VIP stays out of the network's table, where nodes of 0.5.0 would resolve names to it.
  for (const auto& v : s.vips) {
    const ClusterNetwork* network = store.network(v.network_id);
    if (network && network->network.ingress)
      shown.vips.push_back(v);
    else
      rows[{"network/" + v.network_id, "vip/" + s.meta.id}] = to_text(bare(v.address));
  }
  if (std::ranges::none_of(s.ports, [](const PortConfig& p) { return p.mode == "ingress"; })) return;
  shown.meta.id = s.meta.id;
  shown.ports = s.ports;
  rows[{kAll, "mesh-service/" + s.meta.id}] = to_text(shown);
}

static void rows_of(const ClusterNetwork& n, Rows& rows) {
  rows[{"network/" + n.meta.id, "network"}] = to_text(n);
  if (n.network.ingress && !n.network.pools.empty())
    rows[{kAll, "mesh"}] = to_text(n.network.pools[0].subnet);
}

void Board::derive(const Store& store, Kind kind, const std::string& id) {
  Rows rows;
  Source next;
  if (kind == Kind::kCluster) rows[{kAll, "authorities"}] = to_text(authorities(store.cluster));
  if (const auto* n = kind == Kind::kNode ? store.node(id) : nullptr) rows_of(*n, rows);
  if (const auto* s = kind == Kind::kService ? store.service(id) : nullptr) rows_of(store, *s, rows);
  if (const auto* n = kind == Kind::kNetwork ? store.network(id) : nullptr) rows_of(*n, rows);
  if (const auto* t = kind == Kind::kTask ? store.task(id) : nullptr)
    rows_of(store, *t, rows), next.node_scope = "node/" + t->node_id, next.needs = needs_of(*t);
  if (kind == Kind::kSecret || kind == Kind::kConfig) {
    const auto& table = kind == Kind::kSecret ? store.secrets : store.configs;
    if (auto it = table.find(id); it != table.end())
      rows[{std::string(name_of(kind)) + "/" + id, std::string(name_of(kind))}] = to_text(it->second);
  }
  auto& source = sources_[{kind, id}];
  for (const auto& place : source.places)
    if (!rows.contains(place)) set(store.index, place.first, place.second, "");
  for (const auto& [place, json] : rows)
    next.places.push_back(place), set(store.index, place.first, place.second, json);
  for (const auto& scope : next.needs) need(next.node_scope, scope);
  for (const auto& scope : source.needs) need_no_more(source.node_scope, scope);
  source = std::move(next);
  if (source.places.empty() && source.needs.empty()) sources_.erase({kind, id});
}

// ---- who reads what

static std::string node_of(const std::string& node_scope) { return node_scope.substr(5); }

void Board::need(const std::string& node_scope, const std::string& scope) {
  if (++needs_[node_scope][scope] > 1) return;
  readers_[scope].insert(node_of(node_scope));
  concerned_.nodes.insert(node_of(node_scope));
}

void Board::need_no_more(const std::string& node_scope, const std::string& scope) {
  auto& counts = needs_[node_scope];
  if (--counts[scope] > 0) return;
  counts.erase(scope);
  if (counts.empty()) needs_.erase(node_scope);
  auto& readers = readers_[scope];
  readers.erase(node_of(node_scope));
  if (readers.empty()) readers_.erase(scope);
  concerned_.nodes.insert(node_of(node_scope));
}

void Board::note_concerned(const std::string& scope, const std::string& key) {
  if (scope == kAll) {
    (key.starts_with("mesh-node/") ? concerned_.everyone_in_time : concerned_.everyone) = true;
    all_.clear();
    all_changes_.reset();
  }
  if (scope.starts_with("node/")) concerned_.nodes.insert(node_of(scope));
  if (const auto readers = readers_.find(scope); readers != readers_.end())
    concerned_.nodes.insert(readers->second.begin(), readers->second.end());
}

// ---- scopes

static std::string as_message(const std::string& scope, const std::string& key, const std::string& json) {
  AssignmentNews out;
  AssignmentRow& row = *out.add_rows();
  row.set_scope(scope);
  row.set_key(key);
  row.set_json(json);
  return out.SerializeAsString();
}

void Board::set(uint64_t index, const std::string& name, const std::string& key, const std::string& json) {
  const auto [at, fresh] = scopes_.try_emplace(name);
  Scope& scope = at->second;
  if (fresh) scope.since = index;
  const auto [it, added] = scope.rows.try_emplace(key);
  Row& row = it->second;
  if (!added && row.json_bytes == json.size() && row.bytes.ends_with(json)) return;
  if (!added) {
    scope.changes.erase(std::pair(row.changed, key));
    scope.gone -= row.json_bytes == 0;
  }
  scope.gone += json.empty();
  row = {as_message(name, key, json), json.size(), index};
  scope.changes[{index, key}] = &row;
  dirty_.insert(name);
  note_concerned(name, key);
}

void Board::tidy() {
  for (const auto& name : std::exchange(dirty_, {})) {
    Scope& scope = scopes_.at(name);
    if (scope.gone == scope.rows.size()) {
      scopes_.erase(name);
      continue;
    }
    if (scope.gone <= kMaxGone) continue;
    for (auto it = scope.changes.begin(); scope.gone > kKeptGone;) {
      if (it->second->json_bytes != 0) {
        ++it;
        continue;
      }
      scope.since = it->first.first;
      --scope.gone;
      scope.rows.erase(it->first.second);
      it = scope.changes.erase(it);
    }
  }
}

void Board::rebuild(const Store& store) {
  scopes_.clear(), sources_.clear(), needs_.clear();
  readers_.clear();
  all_.clear();
  all_changes_.reset();
  ++generation_;
  concerned_.everyone = true;
  log_driver_ = store.cluster.log_driver;
  const auto all = [&](Kind kind, const auto& table) {
    for (const auto& [id, object] : table) derive(store, kind, id);
  };
  derive(store, Kind::kCluster, "");
  all(Kind::kNetwork, store.networks), all(Kind::kNode, store.nodes), all(Kind::kService, store.services);
  all(Kind::kTask, store.tasks), all(Kind::kSecret, store.secrets), all(Kind::kConfig, store.configs);
  tidy();
}

void Board::follow_cluster(const Store& store, std::set<std::string>& tasks) {
  derive(store, Kind::kCluster, "");
  if (std::exchange(log_driver_, store.cluster.log_driver) == store.cluster.log_driver) return;
  for (const auto& [id, task] : store.tasks) tasks.insert(id);
}

void Board::update(const Store& store, const Touched& touched) {
  std::set<std::string> tasks;
  for (const auto& [kind, ids] : touched) {
    if (ids.contains("*")) return rebuild(store);
    if (kind == Kind::kTask)
      tasks.insert(ids.begin(), ids.end());
    else if (kind == Kind::kCluster)
      follow_cluster(store, tasks);
    else
      for (const auto& id : ids) derive(store, kind, id);
  }
  // A task's rows tell of its node too.
  if (auto nodes = touched.find(Kind::kNode); nodes != touched.end())
    for (const auto& node : nodes->second) {
      const auto& there = store.by.tasks_on(node);
      tasks.insert(there.begin(), there.end());
    }
  for (const auto& id : tasks) derive(store, Kind::kTask, id);
  tidy();
}

// ---- readers

const Board::Scope* Board::readable(const std::string& name) const {
  auto it = scopes_.find(name);
  if (it == scopes_.end()) return nullptr;
  const std::string head = name.starts_with("node/") ? "role" : name.substr(0, name.find('/'));
  if (name == kAll) return &it->second;
  auto row = it->second.rows.find(head);
  return row == it->second.rows.end() || row->second.json_bytes == 0 ? nullptr : &it->second;
}

// Messages one behind the other are all of them together.
template <class Rows>
static void add_there(const Rows& rows, std::string& out) {
  for (const auto& [key, row] : rows)
    if (row.json_bytes != 0) out += row.bytes;
}
template <class Changes>
static void add_since(const Changes& changes, uint64_t sent, std::string& out) {
  for (auto it = changes.lower_bound({sent + 1, ""}); it != changes.end(); ++it) out += it->second->bytes;
}

// The longest part of what a node is told first, and the same for every one. A new leader has all of them
// come at once.
const std::string& Board::all_rows() {
  if (all_.empty()) add_there(scopes_.at(kAll).rows, all_);
  return all_;
}

// Most nodes have been told the same, and last at the same time.
const std::string& Board::all_changes(uint64_t sent) {
  if (!all_changes_ || all_changes_->first != sent) {
    all_changes_.emplace(sent, "");
    add_since(scopes_.at(kAll).changes, sent, all_changes_->second);
  }
  return all_changes_->second;
}

bool Board::has_much_for(const Reader& reader) {
  const auto all = scopes_.find(kAll);
  if (reader.sent == 0 || reader.generation != generation_ || all == scopes_.end()) return true;
  return reader.sent < all->second.since || all_changes(reader.sent).size() > kMuchBytes;
}

std::optional<std::string> Board::news(Reader& reader, uint64_t index) {
  // Rows of "all" cannot be dropped: who has missed some that went begins anew.
  const auto all = scopes_.find(kAll);
  const bool has_missed = all != scopes_.end() && reader.sent < all->second.since;
  if (reader.generation != generation_ || has_missed) reader = {reader.node_id, 0, generation_, {}};
  const std::string own = "node/" + reader.node_id;
  std::map<std::string, const Scope*> wanted;
  const auto want = [&](const std::string& name) {
    if (const Scope* scope = readable(name)) wanted[name] = scope;
  };
  want(kAll), want(own);
  if (auto needs = needs_.find(own); needs != needs_.end() && wanted.contains(own))
    for (const auto& [name, count] : needs->second) want(name);

  AssignmentNews out;
  for (const auto& name : reader.scopes)
    if (!wanted.contains(name)) out.add_dropped(name);
  std::set<std::string> scopes;
  std::string rows;
  for (const auto& [name, scope] : wanted) {
    scopes.insert(name);
    const bool known = reader.scopes.contains(name), follows = known && reader.sent >= scope->since;
    if (known && !follows) out.add_dropped(name);
    if (name == kAll)
      rows += follows ? all_changes(reader.sent) : all_rows();
    else if (follows)
      add_since(scope->changes, reader.sent, rows);
    else
      add_there(scope->rows, rows);
  }
  if (reader.sent != 0 && rows.empty() && out.dropped_size() == 0) return std::nullopt;
  out.set_base(reader.sent), out.set_index(index);
  reader.sent = index, reader.scopes = std::move(scopes);
  return out.SerializeAsString() + rows;
}

}  // namespace panal
