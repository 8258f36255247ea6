#include "sim/policies/secret_versions.h"

#include "base/text.h"
#include "sim/control.h"
#include "store/references.h"
#include "store/rules.h"
#include "swarm/control/lookup.h"
#include "swarm/control/networks.h"
#include "swarm/control/secret_versions.h"
#include "swarm/control/secrets.h"

namespace panal::sim {

static constexpr const char* kSeenIndexLabel = "made-of";  // the store index that the writer saw

static const std::vector<NamedReference>& references_of(const ServiceSpec& spec, Kind kind) {
  return kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
}

static std::vector<const SecretObject*> current_versions(const Store& store, Kind kind) {
  std::vector<const SecretObject*> out;
  for (const auto& [id, secret] : control::secret_table(store, kind))
    if (!secret.labels.contains(kVersionOfLabel)) out.push_back(&secret);
  return out;
}

std::optional<Command> random_secret_write(SimNode& node, Random& random) {
  const control::Context context = control_context(node);
  const Kind kind = random.chance(0.5) ? Kind::kSecret : Kind::kConfig;
  const auto secrets = current_versions(context.store, kind);
  control::SecretSpec spec{.name = "file" + std::to_string(secrets.size()),
                           .data = base64_encode(hex(context.entropy.bytes(4)))};
  spec.labels[kVersionsLabel] = std::to_string(random.between(1, 3));
  if (secrets.size() < 2) return if_valid(control::create_secret(context, kind, spec));

  const SecretObject& current = *random.pick(secrets);
  const SecretObject* previous = previous_version(context.store, kind, current);
  if (previous && random.chance(0.3)) spec.data = base64_encode(previous->data);
  spec.name = current.name;
  spec.labels[kSeenIndexLabel] = std::to_string(context.store.index);
  return if_valid(control::update_secret(context, kind, current.meta.id, {current.meta.version, spec}));
}

std::optional<Command> random_removal(SimWorld& world, SimNode& node, Random& random) {
  const control::Context context = control_context(node);
  std::vector<Command> removals;
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const auto& [id, secret] : control::secret_table(context.store, kind))
      if (auto removal = control::remove_secret(context, kind, id))
        removals.push_back(std::move(removal->command));
  for (const auto& [id, network] : context.store.networks)
    if (auto command = control::remove_network(context, id); command && !network.network.ingress)
      removals.push_back(std::move(*command));
  // Without a concurrent write, the leader must accept what the API has accepted, or no retry can succeed.
  for (const Command& removal : removals)
    if (!check_references(context.store, removal))
      world.violate("the leader rejects the valid removal of " + removal.changes.front().id);
  return removals.empty() ? std::nullopt : std::optional(random.pick(removals));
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
  // A user's removal starts with the named object, and may include its previous versions.
  if (!command.base_index && !command.changes.empty() && !command.changes.front().object)
    for (const auto& change : command.changes)
      if (!change.object) removed_by_users_.insert(change.id);
  for (const auto& change : command.changes) {
    const auto* secret = change.object ? std::get_if<SecretObject>(&*change.object) : nullptr;
    if (secret && secret->labels.contains(kSeenIndexLabel) &&
        !control::secret_table(store, change.kind).contains(change.id))
      written_.emplace_back(change.kind, *secret);
  }
}

void SecretVersionChecker::after(const Store& store) {
  for (const auto& [id, service] : store.services) {
    const std::string lost = "service " + service.spec.name + " has lost its ";
    for (const Kind kind : {Kind::kSecret, Kind::kConfig})
      for (const auto& reference : references_of(service.spec, kind))
        if (!control::secret_table(store, kind).contains(reference.id)) world_.violate(lost + reference.name);
    for (const auto& attachment : service.spec.task.networks)
      if (!find_network(store, attachment.target)) world_.violate(lost + "network " + attachment.target);
  }
  for (const auto& [kind, secret] : written_) {
    world_.note("another content of " + secret.name);
    check_propagation(store, kind, secret);
  }
}

// A version that outlives the removal of its object becomes an ordinary object, and gets no new content.
static bool is_detached(const Store& store, Kind kind, const std::string& id) {
  const auto& table = control::secret_table(store, kind);
  const auto found = table.find(id);
  return found != table.end() && !found->second.labels.contains(kVersionOfLabel);
}

// A service that was written concurrently may still refer to the previous version.
void SecretVersionChecker::check_propagation(const Store& store, Kind kind,
                                             const SecretObject& written) const {
  const auto seen = std::strtoull(written.labels.at(kSeenIndexLabel).c_str(), nullptr, 10);
  for (const auto& [id, service] : store.services) {
    if (service.meta.version > seen && service.meta.version < store.index) continue;
    const std::string prefix = "service " + service.spec.name + " ";
    for (const auto& reference : references_of(service.spec, kind))
      if (reference.name == written.name && reference.id != written.meta.id &&
          !is_detached(store, kind, reference.id))
        world_.violate(prefix + "keeps another content of " + reference.name + " than the one just written");
    if (!service.previous) continue;
    for (const auto& reference : references_of(*service.previous, kind))
      if (!control::secret_table(store, kind).contains(reference.id) &&
          !removed_by_users_.contains(reference.id))
        world_.violate(prefix + "cannot go back to its " + reference.name + " any more");
  }
}

}  // namespace panal::sim
