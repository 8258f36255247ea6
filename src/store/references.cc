#include "store/references.h"

#include <algorithm>

#include "store/rules.h"

namespace panal {

static std::set<std::string> named_by(const ServiceSpec& spec) {
  std::set<std::string> ids;
  for (const auto& secret : spec.task.container.secrets) ids.insert(secret.id);
  for (const auto& config : spec.task.container.configs) ids.insert(config.id);
  for (const auto& network : spec.task.networks)
    if (!is_predefined_network(network.target)) ids.insert(network.target);
  return ids;
}

static bool can_be_named(Kind kind) {
  return kind == Kind::kSecret || kind == Kind::kConfig || kind == Kind::kNetwork;
}

bool References::cross(const References& other) const {
  const auto meet = [](const std::set<std::string>& a, const std::set<std::string>& b) {
    return std::ranges::any_of(a, [&b](const std::string& id) { return b.contains(id); });
  };
  return meet(removed, other.named) || meet(other.removed, named);
}

References references_of(const Store& store, const Command& command) {
  References out;
  for (const Change& change : command.changes) {
    if (!change.object && can_be_named(change.kind)) out.removed.insert(change.id);
    if (!change.object || change.kind != Kind::kService) continue;
    std::set<std::string> ids = named_by(std::get<Service>(*change.object).spec);
    if (const Service* before = store.service(change.id))
      for (const auto& id : named_by(before->spec)) ids.erase(id);
    out.named.merge(ids);
  }
  return out;
}

static bool is_in_use(const Store& store, const std::string& id) {
  if (const ClusterNetwork* network = store.network(id)) return service_holding(store, *network) != nullptr;
  return !store.by.using_secret(id).empty() || !store.by.using_config(id).empty();
}

bool is_way_back(const Store& store, const std::string& id) {
  return std::ranges::any_of(store.services, [&id](const auto& entry) {
    return entry.second.previous && named_by(*entry.second.previous).contains(id);
  });
}

static bool is_stored(const Store& store, const std::string& id) {
  return store.secrets.contains(id) || store.configs.contains(id) || find_network(store, id);
}

bool has_lost_way_back(const Store& store, const Service& service) {
  const std::set<std::string> now = named_by(service.spec);
  const auto is_lost = [&](const std::string& id) { return !now.contains(id) && !is_stored(store, id); };
  return service.previous && std::ranges::any_of(named_by(*service.previous), is_lost);
}

Result<> check_references(const Store& store, const Command& command) {
  const References references = references_of(store, command);
  for (const auto& id : references.named) {
    const bool comes_along =
        std::ranges::any_of(command.changes, [&id](const Change& c) { return c.id == id; });
    if (references.removed.contains(id) || (!is_stored(store, id) && !comes_along)) return out_of_sequence();
  }
  // A user may remove what only a rollback would need. Old versions that go beside another change may not.
  const bool is_tidying = command.changes.size() > 1;
  for (const auto& id : references.removed)
    if (is_in_use(store, id) || (is_tidying && is_way_back(store, id))) return out_of_sequence();
  return {};
}

}  // namespace panal
