#include "swarm/control/lookup.h"

#include <fmt/core.h>

namespace panal::control {

// The message imitates the gRPC error that Docker passes on, whose code depends on the kind of object.
static std::unexpected<Error> ambiguous(Kind kind, const std::string& name, size_t matches) {
  const bool is_secret = kind == Kind::kSecret || kind == Kind::kConfig;
  return fail(Code::kInvalid,
              fmt::format("rpc error: code = {} desc = {} {} is ambiguous ({} matches found)",
                          is_secret ? "InvalidArgument" : "Unknown", name_of(kind), name, matches));
}

template <class T>
static Result<const T*> find_by_prefix(const std::map<std::string, T>& table, Kind kind,
                                       const std::string& prefix) {
  const auto first = table.lower_bound(prefix);
  size_t matches = 0;
  for (auto it = first; !prefix.empty() && it != table.end() && it->first.starts_with(prefix); ++it)
    ++matches;
  if (matches == 1) return &first->second;
  if (matches > 1) return ambiguous(kind, prefix, matches);
  return fail(Code::kNotFound, fmt::format("{} {} not found", name_of(kind), prefix));
}

Result<const Service*> find_service(const Store& store, const std::string& name) {
  if (const Service* service = store.service(name)) return service;
  if (const auto& ids = store.indexes.services_by_name(name); !ids.empty())
    return store.service(*ids.begin());
  return find_by_prefix(store.services, Kind::kService, name);
}

Result<const ClusterTask*> find_task(const Store& store, const std::string& id) {
  if (const ClusterTask* task = store.task(id)) return task;
  return find_by_prefix(store.tasks, Kind::kTask, id);
}

Result<const Node*> find_node(const Store& store, const std::string& name) {
  if (const Node* node = store.node(name)) return node;
  std::vector<const Node*> named;
  for (const auto& [id, node] : store.nodes)
    if (node.description.hostname == name || node.spec.name == name) named.push_back(&node);
  if (named.size() == 1) return named.front();
  if (named.size() > 1) return ambiguous(Kind::kNode, name, named.size());
  return find_by_prefix(store.nodes, Kind::kNode, name);
}

Result<const SecretObject*> find_secret(const Store& store, Kind kind, const std::string& name) {
  const auto& table = secret_table(store, kind);
  if (const auto by_id = table.find(name); by_id != table.end()) return &by_id->second;
  for (const auto& [id, secret] : table)
    if (secret.name == name) return &secret;
  return find_by_prefix(table, kind, name);
}

}  // namespace panal::control
