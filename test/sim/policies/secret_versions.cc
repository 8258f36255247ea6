#include "sim/policies/secret_versions.h"

#include "store/rules.h"
#include "swarm/control/secret_versions.h"

namespace panal::sim {

static constexpr const char* kSeenIndexLabel = "made-of";  // the store index that the writer saw

static const std::map<std::string, SecretObject>& secrets_of(const Store& store, Kind kind) {
  return kind == Kind::kSecret ? store.secrets : store.configs;
}
static const std::vector<NamedReference>& references_of(const ServiceSpec& spec, Kind kind) {
  return kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
}

static std::vector<const SecretObject*> current_versions(const Store& store, Kind kind) {
  std::vector<const SecretObject*> out;
  for (const auto& [id, secret] : secrets_of(store, kind))
    if (!secret.labels.contains(kVersionOfLabel)) out.push_back(&secret);
  return out;
}

std::optional<Command> random_secret_write(SimNode& node, Random& random) {
  const Store& store = node.manager()->store();
  Entropy& entropy = node.process->entropy;
  const Kind kind = random.chance(0.5) ? Kind::kSecret : Kind::kConfig;
  const auto secrets = current_versions(store, kind);
  SecretObject next;
  next.labels = {{kVersionsLabel, std::to_string(random.between(1, 3))}};
  next.data = hex(entropy.bytes(4));
  if (secrets.size() < 2) {
    next.meta.id = entropy.swarm_id();
    next.name = "file" + std::to_string(secrets.size());
    Command command;
    command.put(kind, std::move(next), 0);
    return command;
  }
  const SecretObject& current = *random.pick(secrets);
  const SecretObject* before = previous_version(store, kind, current);
  if (before && random.chance(0.3)) next.data = before->data;
  next.name = current.name;
  next.labels[kSeenIndexLabel] = std::to_string(store.index);
  auto changed =
      change_content(store, kind, current, std::move(next), entropy, node.process->loop.wall_now());
  return changed ? std::optional(std::move(*changed)) : std::nullopt;
}

std::optional<Command> random_removal(SimNode& node, Random& random) {
  const Store& store = node.manager()->store();
  std::vector<Change> removals;
  for (const auto& [id, secret] : store.secrets)
    if (store.indexes.services_by_secret(id).empty()) removals.push_back({Kind::kSecret, id});
  for (const auto& [id, config] : store.configs)
    if (store.indexes.services_by_config(id).empty()) removals.push_back({Kind::kConfig, id});
  for (const auto& [id, network] : store.networks)
    if (!network.network.ingress && !find_service_using(store, network) && !find_task_using(store, network))
      removals.push_back({Kind::kNetwork, id});
  if (removals.empty()) return std::nullopt;
  Command command;
  command.changes.push_back(random.pick(removals));
  return command;
}

void add_random_secrets(ServiceSpec& spec, Random& random, const Store& store) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const SecretObject* secret : current_versions(store, kind)) {
      if (!random.chance(0.3)) continue;
      auto& references = kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
      references.push_back({.file_name = secret->name, .id = secret->meta.id, .name = secret->name});
    }
}

// ---- Invariants

void SecretVersionChecker::before(const Store& store, const Command& command) {
  written_.clear();
  if (command.changes.size() == 1 && !command.changes.front().object)
    removed_by_users_.insert(command.changes.front().id);
  for (const auto& change : command.changes) {
    const auto* secret = change.object ? std::get_if<SecretObject>(&*change.object) : nullptr;
    if (secret && secret->labels.contains(kSeenIndexLabel) &&
        !secrets_of(store, change.kind).contains(change.id))
      written_.emplace_back(change.kind, *secret);
  }
}

void SecretVersionChecker::after(const Store& store) {
  for (const auto& [id, service] : store.services) {
    const std::string lost = "service " + service.spec.name + " has lost its ";
    for (const Kind kind : {Kind::kSecret, Kind::kConfig})
      for (const auto& reference : references_of(service.spec, kind))
        if (!secrets_of(store, kind).contains(reference.id)) world_.violate(lost + reference.name);
    for (const auto& attachment : service.spec.task.networks)
      if (!find_network(store, attachment.target)) world_.violate(lost + "network " + attachment.target);
  }
  for (const auto& [kind, secret] : written_) {
    world_.note("another content of " + secret.name);
    check_propagation(store, kind, secret);
  }
}

// A service that was written concurrently may still refer to the previous version.
void SecretVersionChecker::check_propagation(const Store& store, Kind kind,
                                             const SecretObject& written) const {
  const auto seen = std::strtoull(written.labels.at(kSeenIndexLabel).c_str(), nullptr, 10);
  for (const auto& [id, service] : store.services) {
    if (service.meta.version > seen && service.meta.version < store.index) continue;
    const std::string prefix = "service " + service.spec.name + " ";
    for (const auto& reference : references_of(service.spec, kind))
      if (reference.name == written.name && reference.id != written.meta.id)
        world_.violate(prefix + "keeps another content of " + reference.name + " than the one just written");
    if (!service.previous) continue;
    for (const auto& reference : references_of(*service.previous, kind))
      if (!secrets_of(store, kind).contains(reference.id) && !removed_by_users_.contains(reference.id))
        world_.violate(prefix + "cannot go back to its " + reference.name + " any more");
  }
}

}  // namespace panal::sim
