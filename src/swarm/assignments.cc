#include "swarm/assignments.h"

#include <algorithm>

#include "swarm/assignments_json.h"
#include "swarm/http_ingress/table.h"
#include "wire.pb.h"

namespace panal {

std::string encode(const Assignments& assignments) { return encode_json(assignments); }
Result<Assignments> decode_assignments(const std::string& bytes) { return decode_json<Assignments>(bytes); }

namespace {

const std::string& id_of(const ClusterTask& t) { return t.meta.id; }
const std::string& id_of(const SecretObject& s) { return s.meta.id; }
const std::string& id_of(const ClusterVolume& v) { return v.meta.id; }
const std::string& id_of(const Node& n) { return n.meta.id; }
const std::string& id_of(const Service& s) { return s.meta.id; }
const std::string& id_of(const NetworkTable& t) { return t.network.meta.id; }
const std::string& id_of(const EndpointRow& r) { return r.task_id; }
const std::string& id_of(const StackServiceRow& r) { return r.service_id; }
const std::string& id_of(const MeshRow& r) { return r.task_id; }
const std::string& id_of(const std::pair<std::string, std::string>& p) { return p.first; }
const auto kById = [](const auto& item) -> const std::string& { return id_of(item); };

// These overloads store the decoded value of a row in a list element.
void assign_value(const std::string& id, std::string text, std::pair<std::string, std::string>& out) {
  out = {id, std::move(text)};
}
void assign_value(const std::string&, MeshNodeInfo info, Node& out) { out = std::move(info).as_node(); }
template <class T>
void assign_value(const std::string&, T value, T& out) {
  out = std::move(value);
}

template <class T>
void erase_by_id(std::vector<T>& list, const std::string& id) {
  std::erase_if(list, [&](const T& item) { return id_of(item) == id; });
}

// Returns the element with this ID in a list that is sorted by ID, and inserts one if there is none. A new
// element is empty, so the caller must assign it, including its ID.
template <class T>
T& find_or_insert(std::vector<T>& list, const std::string& id) {
  auto it = std::ranges::lower_bound(list, id, {}, kById);
  return it != list.end() && id_of(*it) == id ? *it : *list.insert(it, T{});
}

// Decodes `json` as a Value, and inserts or replaces the element with this ID. An empty `json` removes it.
template <class Value, class T>
Result<> apply_value(std::vector<T>& list, const std::string& id, const std::string& json) {
  if (json.empty()) {
    erase_by_id(list, id);
    return Result<>{};
  }
  TRY(Value value, decode_json<Value>(json));
  assign_value(id, std::move(value), find_or_insert(list, id));
  return {};
}
template <class T>
Result<> apply_json(std::vector<T>& list, const std::string& id, const std::string& json) {
  return apply_value<T>(list, id, json);
}

template <class T>
Result<> apply_optional(std::optional<T>& value, const std::string& json) {
  value.reset();
  if (json.empty()) return {};
  TRY(value, decode_json<T>(json));
  return {};
}

// Splits "KIND/ID". The ID is empty if there is no slash.
std::pair<std::string, std::string> split_key(const std::string& text) {
  const size_t slash = text.find('/');
  return slash == std::string::npos ? std::pair{text, std::string()}
                                    : std::pair{text.substr(0, slash), text.substr(slash + 1)};
}

}  // namespace

// Removes everything that the scope has delivered. A node's own scope holds its tasks, volumes and role.
void AssignmentView::drop_scope(const std::string& scope) {
  const auto [scope_kind, owner] = split_key(scope);
  if (scope_kind == "secret") erase_by_id(current_.secrets, owner);
  if (scope_kind == "config") erase_by_id(current_.configs, owner);
  if (scope_kind == "network") erase_by_id(current_.networks, owner);
  if (scope == kHttpIngressScope) current_.http.reset();
  if (scope_kind == "node") {
    current_.tasks.clear();
    current_.removed_service_tasks.clear();
    current_.volumes.clear();
    current_.floating_address.reset();
    current_.role = NodeRole::kWorker;
  }
}

// Applies a row to the table of the HTTP ingress. Readers may still hold the previous table, so the first row
// of an update copies it.
Result<> AssignmentView::apply_http_row(const std::string& key, const std::string& json) {
  if (!changed_http_) {
    changed_http_ = std::make_shared<HttpIngressTable>(current_.http ? *current_.http : HttpIngressTable{});
    current_.http = changed_http_;
  }
  return apply_http_ingress_row(*changed_http_, {key, json});
}

// Inserts or replaces the entry that one row describes, or removes it if `json` is empty, which is a
// tombstone. manager/assignment_rows.cc defines the scopes and keys.
Result<> AssignmentView::apply_row(const std::string& scope, const std::string& key,
                                   const std::string& json) {
  const auto [scope_kind, owner] = split_key(scope);
  const auto [kind, id] = split_key(key);
  if (scope == kHttpIngressScope) return apply_http_row(key, json);
  if (scope_kind == "secret") return apply_json(current_.secrets, owner, json);
  if (scope_kind == "config") return apply_json(current_.configs, owner, json);
  if (scope_kind == "network") {
    if (kind == "network") {
      TRY(auto network, decode_json<ClusterNetwork>(json));
      find_or_insert(current_.networks, owner).network = std::move(network);
      return {};
    }
    const auto table = std::ranges::find(current_.networks, owner, kById);
    if (table == current_.networks.end())
      return fail(Code::kInvalid, "invalid assignments: entries refer to unknown network " + owner);
    if (kind == "vip") return apply_value<std::string>(table->vips, id, json);
    if (kind == "stack-service") return apply_json(table->stack_services, id, json);
    // Rows of unknown kinds come from a newer manager.
    if (kind != "task") return {};
    TRYV(apply_json(table->rows, id, json));
    // All nodes on the network receive the same rows, so each node derives `local` itself.
    for (auto& row : table->rows) row.local = row.node_id == node_id_;
    return {};
  }
  if (kind == "task") return apply_json(current_.tasks, id, json);
  if (kind == "removed-service-task")
    return apply_value<std::string>(current_.removed_service_tasks, id, json);
  if (kind == "volume") return apply_json(current_.volumes, id, json);
  if (kind == "volume-name") return apply_value<std::string>(current_.volume_names, id, json);
  if (kind == "mesh-node") return apply_value<MeshNodeInfo>(current_.mesh_nodes, id, json);
  if (kind == "mesh-task") return apply_json(current_.mesh_rows, id, json);
  if (kind == "mesh-service") return apply_json(current_.mesh_services, id, json);
  if (kind == "manager") return apply_value<std::string>(current_.managers, id, json);
  if (kind == "floating-address") return apply_optional(current_.floating_address, json);
  // The remaining rows are single values. A tombstone resets the mesh and the transport, but the node keeps
  // its last CA bundle and role.
  if (kind == "mesh") {
    TRY(current_.mesh_subnet, json.empty() ? Result<std::string>("") : decode_json<std::string>(json));
  }
  if (kind == "mesh-mtu") {
    TRY(current_.mesh_mtu, json.empty() ? Result<int>(0) : decode_json<int>(json));
  }
  if (kind == "observed-address") {
    TRY(current_.observed_address, decode_json<std::string>(json));
  }
  if (kind == "authorities" && !json.empty()) {
    TRY(current_.ca_bundle, decode_json<std::string>(json));
  }
  if (kind == "transport") {
    TRY(current_.transport, decode_json<TransportSettings>(json.empty() ? "{}" : json));
  }
  if (kind == "role" && !json.empty()) {
    TRY(current_.role, decode_json<NodeRole>(json));
  }
  return {};  // rows of unknown kinds come from a newer manager
}

Result<> AssignmentView::apply(const std::string& bytes) {
  AssignmentUpdate update;
  if (!update.ParseFromString(bytes) || update.index() == 0)
    return fail(Code::kInvalid, "malformed assignments");
  // `base` is the index that the update builds on. An update with the base 0 is a full snapshot.
  if (update.base() == 0) current_ = {};
  if (update.base() != current_.index) return fail(Code::kConflict, "assignments arrived out of sequence");
  changed_http_.reset();
  for (const auto& scope : update.dropped()) drop_scope(scope);
  for (const auto& row : update.rows()) TRYV(apply_row(row.scope(), row.key(), row.json()));
  current_.index = update.index();
  // The leader sends the factor only when it grows. In all other updates, it is 0.
  if (update.heartbeat_factor() > 0)
    heartbeat_factor_ = std::min(update.heartbeat_factor(), kMaxHeartbeatFactor);
  return {};
}

}  // namespace panal
