#include "manager/assignment_cache.h"

#include <algorithm>

#include "base/json.h"
#include "manager/assignment_rows.h"
#include "store/rules.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/http_ingress/table.h"
#include "swarm/spec/address_candidates.h"
#include "wire.pb.h"

namespace panal {

// Per scope. A node that is further behind receives the whole scope.
static constexpr size_t kMaxTombstones = 256, kKeptTombstones = 64;
static constexpr size_t kLargeUpdateBytes = 64 << 10;

// Derives the rows and subscriptions of one object again, and deletes those that it no longer has.
void AssignmentCache::update_rows(const Store& store, Kind kind, const std::string& id) {
  RowsByKey rows = derive_assignment_rows(store, kind, id);
  if (const Node* node = kind == Kind::kNode ? store.node(id) : nullptr;
      node && floating_address_ && may_hold_address(*node, *floating_address_)) {
    const auto place = std::ranges::find(address_candidates_, id);
    const auto rank = place == address_candidates_.end() ? 0 : place - address_candidates_.begin() + 1;
    rows[{"node/" + id, "floating-address"}] = encode_json(
        AddressAssignment{*floating_address_, static_cast<uint32_t>(rank), runs_http_ingress(*node)});
  }
  Source next;
  if (const auto* t = kind == Kind::kTask ? store.task(id) : nullptr) {
    next.node_scope = "node/" + t->node_id;
    next.subscriptions = required_scopes(*t);
  }
  if (kind == Kind::kNode) update_http_access(id, store.node(id));
  auto& source = sources_[{kind, id}];
  for (const auto& row_key : source.row_keys)
    if (!rows.contains(row_key)) set_row(store.index, row_key.first, row_key.second, /*json=*/"");
  for (const auto& [row_key, json] : rows) {
    next.row_keys.push_back(row_key);
    set_row(store.index, row_key.first, row_key.second, json);
  }
  // Subscribing first keeps the count of a scope that is still needed above zero, so the node gets no update.
  for (const auto& scope : next.subscriptions) subscribe(next.node_scope, scope);
  for (const auto& scope : source.subscriptions) unsubscribe(source.node_scope, scope);
  source = std::move(next);
  if (source.row_keys.empty() && source.subscriptions.empty()) sources_.erase({kind, id});
}

// ---- Subscriptions

// Returns the ID in "node/ID".
static std::string node_of(const std::string& node_scope) { return node_scope.substr(5); }

// Counts one more task of the node that needs `scope`. Only the first such task changes what the node reads,
// and likewise only the last one in unsubscribe().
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

// Records whether the node may read the "http" scope, and marks it as affected if that has changed. `node` is
// null if the node has been removed.
void AssignmentCache::update_http_access(const std::string& node_id, const Node* node) {
  const bool has_changed = node && !runs_http_ingress(*node) ? nodes_without_http_.insert(node_id).second
                                                             : nodes_without_http_.erase(node_id) > 0;
  if (has_changed && scopes_.contains(kHttpIngressScope)) affected_.nodes.insert(node_id);
}

// Records the nodes that read a changed row. A change in the "all" scope also clears that scope's caches.
void AssignmentCache::mark_affected(const std::string& scope, const std::string& key) {
  if (scope == kHttpIngressScope) affected_.all_nodes = true;
  if (scope == kGlobalScope) {
    // A change of the node list is not urgent, so the dispatcher may delay its broadcast for longer.
    (key.starts_with("mesh-node/") ? affected_.node_list_changed : affected_.all_nodes) = true;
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

// Writes one row of the scope `name` as of the store's `index`. An empty `json` deletes the row by making it
// a tombstone, so that the nodes remove it. Writing an unchanged value does nothing.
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
  floating_address_.reset();
  address_candidates_.clear();
  ingress_settings_ = store.cluster.ingress;
  global_rows_.clear();
  global_changes_.reset();
  ++generation_;
  affected_.all_nodes = true;
  log_driver_ = store.cluster.log_driver;
  restore_holds_ = store.cluster.restore_holds;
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
  add_table(Kind::kObject, store.objects);
  update_address_candidates(store, {});
  compact();
}

// Updates the rows of the cluster settings. If the default log driver or the holds of a restore have
// changed, this adds all tasks to `tasks`, because their rows depend on both.
void AssignmentCache::update_cluster_rows(const Store& store, std::set<std::string>& tasks) {
  update_rows(store, Kind::kCluster, "");
  if (log_driver_ == store.cluster.log_driver && restore_holds_ == store.cluster.restore_holds) return;
  log_driver_ = store.cluster.log_driver;
  restore_holds_ = store.cluster.restore_holds;
  for (const auto& [id, task] : store.tasks) tasks.insert(id);
}

// Updates the rows of the services whose HTTP routes a write to another object may have changed. Routes also
// depend on the swarm's settings, on secrets and on the network of the HTTP ingress.
void AssignmentCache::update_dependent_routes(const Store& store, const Touched& touched) {
  // The settings decide which of Traefik's labels apply.
  if (touched.contains(Kind::kCluster) &&
      std::exchange(ingress_settings_, store.cluster.ingress) != store.cluster.ingress)
    for (const auto& id : services_with_traefik_labels(store)) update_rows(store, Kind::kService, id);
  // A service's rows depend on secrets only if its routes have password authentication.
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

// A task on the host's network has a row only while its service has routes, which also depends on the
// settings. A task with mounts has one once its service is removed.
static void add_tasks_of_changed_services(const Store& store, const AssignmentCache::Touched& touched,
                                          std::set<std::string>& tasks) {
  std::set<std::string> services;
  if (touched.contains(Kind::kCluster)) services = services_with_traefik_labels(store);
  if (const auto changed = touched.find(Kind::kService); changed != touched.end())
    services.insert(changed->second.begin(), changed->second.end());
  for (const std::string& service_id : services)
    for (const std::string& id : store.indexes.tasks_by_service(service_id))
      if (const TaskSpec& spec = store.task(id)->spec;
          is_on_host_network(spec) || !spec.container.mounts.empty())
        tasks.insert(id);
}

// Choosing the candidates visits all nodes, so it happens only after a write that can change them.
void AssignmentCache::update_address_candidates(const Store& store, const Touched& touched) {
  const auto floating = active_floating_address(store);
  if (std::exchange(floating_address_, floating) != floating) {
    address_candidates_.clear();
    if (floating) address_candidates_ = choose_address_candidates(store, *floating);
    for (const auto& [id, node] : store.nodes) update_rows(store, Kind::kNode, id);
    return;
  }
  if (!floating || !touched.contains(Kind::kNode)) return;

  const Node* last =
      address_candidates_.size() < kMaxAddressCandidates ? nullptr : store.node(address_candidates_.back());
  const auto is_relevant = [&](const std::string& id) {
    const Node* node = store.node(id);
    return std::ranges::count(address_candidates_, id) > 0 ||
           (node && may_hold_address(*node, *floating) && (!last || is_better_candidate(*node, *last)));
  };
  if (std::ranges::none_of(touched.at(Kind::kNode), is_relevant)) return;
  const auto previous = std::exchange(address_candidates_, choose_address_candidates(store, *floating));
  for (const auto& id : previous) update_rows(store, Kind::kNode, id);
  for (const auto& id : address_candidates_) update_rows(store, Kind::kNode, id);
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
  add_tasks_of_changed_services(store, touched, tasks);
  update_address_candidates(store, touched);
  // The end of an update or of an atomic deployment changes the effective options of its volumes.
  if (touched.contains(Kind::kService) || touched.contains(Kind::kStack))
    for (const auto& [id, volume] : store.volumes)
      if (!volume.replaced_options.empty()) update_rows(store, Kind::kVolume, id);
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

// Returns the scope if nodes may receive it, or null if it or its head row is missing. The head row is "role"
// for a node, and otherwise has the name of the scope's kind, such as "network". The scopes "all" and "http"
// have none.
const AssignmentCache::Scope* AssignmentCache::find_readable(const std::string& name) const {
  auto it = scopes_.find(name);
  if (it == scopes_.end()) return nullptr;
  const std::string head = name.starts_with("node/") ? "role" : name.substr(0, name.find('/'));
  if (name == kGlobalScope || name == kHttpIngressScope) return &it->second;
  auto row = it->second.rows.find(head);
  return row == it->second.rows.end() || row->second.json_bytes == 0 ? nullptr : &it->second;
}

// Appends all rows except tombstones to an update. Concatenated protobuf messages are merged when they are
// parsed.
template <class Rows>
static void append_live_rows(const Rows& rows, std::string& out) {
  for (const auto& [key, row] : rows)
    if (row.json_bytes != 0) out += row.bytes;
}
// Appends the rows that have changed after `sent_index`, including tombstones.
template <class Changes>
static void append_changes(const Changes& changes, uint64_t sent_index, std::string& out) {
  for (auto it = changes.lower_bound({sent_index + 1, ""}); it != changes.end(); ++it)
    out += it->second->bytes;
}

// Returns the serialized rows of the "all" scope. They are cached, because they are the largest part of a
// first update and are the same for all nodes, which all reconnect after an election.
const std::string& AssignmentCache::global_rows() {
  if (global_rows_.empty()) append_live_rows(scopes_.at(kGlobalScope).rows, global_rows_);
  return global_rows_;
}

// Returns the serialized changes of the "all" scope after `sent_index`. Most nodes received their last update
// at the same index, so one cached entry is enough.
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
  // A node without its own scope is not a member, and receives only the "all" scope.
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
