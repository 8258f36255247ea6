#include "store/references.h"

#include <algorithm>

#include "store/rules.h"

namespace panal {

static std::set<std::string> referenced_ids(const ServiceSpec& spec) {
  std::set<std::string> ids;
  for (const auto& secret : spec.task.container.secrets) ids.insert(secret.id);
  for (const auto& config : spec.task.container.configs) ids.insert(config.id);
  for (const auto& network : spec.task.networks)
    if (!is_predefined_network(network.target)) ids.insert(network.target);
  return ids;
}

static bool is_referenceable(Kind kind) {
  return kind == Kind::kSecret || kind == Kind::kConfig || kind == Kind::kNetwork;
}

bool References::conflicts_with(const References& other) const {
  const auto intersect = [](const std::set<std::string>& a, const std::set<std::string>& b) {
    return std::ranges::any_of(a, [&b](const std::string& id) { return b.contains(id); });
  };
  return intersect(removed, other.added) || intersect(other.removed, added);
}

References references_of(const Store& store, const Command& command) {
  References out;
  for (const Change& change : command.changes) {
    if (!change.object && is_referenceable(change.kind)) out.removed.insert(change.id);
    if (!change.object || change.kind != Kind::kService) continue;
    std::set<std::string> ids = referenced_ids(std::get<Service>(*change.object).spec);
    if (const Service* before = store.service(change.id))
      for (const auto& id : referenced_ids(before->spec)) ids.erase(id);
    out.added.merge(ids);
  }
  return out;
}

// Returns true if the current spec of a service references the secret, config or network with this ID.
static bool is_in_use(const Store& store, const std::string& id) {
  if (const ClusterNetwork* network = store.network(id))
    return find_service_using(store, *network) != nullptr;
  return !store.indexes.services_by_secret(id).empty() || !store.indexes.services_by_config(id).empty();
}

bool is_needed_for_rollback(const Store& store, const std::string& id) {
  for (const auto& [service_id, service] : store.services)
    if (service.previous && referenced_ids(*service.previous).contains(id)) return true;
  for (const auto& [stack, history] : store.stacks) {
    if (std::ranges::count(history.replaced_versions, id, &ReplacedVersion::id) > 0) return true;
    for (const RecordedSpec& recorded : history.specs)
      if (referenced_ids(recorded.spec).contains(id)) return true;
  }
  return !check_no_deployment_needs(store, id);
}

Result<> check_no_deployment_needs(const Store& store, const std::string& id) {
  const auto needs = [&id](const RecordedSpec& recorded) {
    return referenced_ids(recorded.spec).contains(id);
  };
  for (const std::string& stack : store.indexes.deploying_stacks.members()) {
    const StackHistory& history = store.stacks.at(stack);
    const StackDeployment& deployment = *history.active_deployment();
    const auto is_needed_by_undo = [&](const RecordedSpec& recorded) {
      return deployment.is_atomic() && recorded.is_in(deployment.base_revision) && needs(recorded);
    };
    if (std::ranges::any_of(deployment.pending_steps(), needs, &DeploymentStep::service) ||
        std::ranges::any_of(history.specs, is_needed_by_undo))
      return fail(Code::kInvalid,
                  id + " is in use by the deployment of stack " + stack + ", which is in progress");
  }
  return {};
}

static bool is_stored(const Store& store, const std::string& id) {
  return store.secrets.contains(id) || store.configs.contains(id) || find_network(store, id);
}

bool is_rollback_broken(const Store& store, const Service& service) {
  const std::set<std::string> current = referenced_ids(service.spec);
  const auto is_missing = [&](const std::string& id) {
    return !current.contains(id) && !is_stored(store, id);
  };
  return service.previous && std::ranges::any_of(referenced_ids(*service.previous), is_missing);
}

Result<> check_references(const Store& store, const Command& command) {
  const References references = references_of(store, command);
  for (const auto& id : references.added) {
    // An object that the same command creates is not in the store yet, but may be referenced.
    const bool is_in_command =
        std::ranges::any_of(command.changes, [&id](const Change& c) { return c.id == id; });
    if (references.removed.contains(id) || (!is_stored(store, id) && !is_in_command))
      return out_of_sequence();
  }
  // A user may remove an object that only a rollback needs, but the automatic cleanup of old versions may
  // not. The cleanup is part of the command that creates a new version, whereas a user's removal creates
  // nothing.
  const bool is_cleanup = std::ranges::any_of(command.changes, [&store](const Change& change) {
    return change.object && is_referenceable(change.kind) && !is_stored(store, change.id);
  });
  for (const auto& id : references.removed) {
    if (is_in_use(store, id) || (is_cleanup && is_needed_for_rollback(store, id))) return out_of_sequence();
    TRYV(check_no_deployment_needs(store, id));
  }
  return {};
}

}  // namespace panal
