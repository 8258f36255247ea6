#include "sim/policies/secret_versions.h"

#include "store/rules.h"
#include "swarm/control/secret_versions.h"

namespace panal::sim {

static constexpr const char* kMadeOf = "made-of";  // label: the tables' index that the writer saw

static const std::map<std::string, SecretObject>& files_of(const Store& store, Kind kind) {
  return kind == Kind::kSecret ? store.secrets : store.configs;
}
static const std::vector<NamedReference>& named_by(const ServiceSpec& spec, Kind kind) {
  return kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
}

static std::vector<const SecretObject*> current(const Store& store, Kind kind) {
  std::vector<const SecretObject*> out;
  for (const auto& [id, file] : files_of(store, kind))
    if (!file.labels.contains(kVersionOfLabel)) out.push_back(&file);
  return out;
}

std::optional<Command> ask_for_file(SimNode& at, Random& random) {
  const Store& store = at.manager()->store();
  Entropy& entropy = at.process->entropy;
  const Kind kind = random.chance(0.5) ? Kind::kSecret : Kind::kConfig;
  const auto files = current(store, kind);
  SecretObject next;
  next.labels = {{kVersionsLabel, std::to_string(random.between(1, 3))}};
  next.data = hex(entropy.bytes(4));
  if (files.size() < 2) {
    next.meta.id = entropy.swarm_id();
    next.name = "file" + std::to_string(files.size());
    Command c;
    c.put(kind, std::move(next), 0);
    return c;
  }
  const SecretObject& now = *random.pick(files);
  const SecretObject* before = version_before(store, kind, now);
  if (before && random.chance(0.3)) next.data = before->data;
  next.name = now.name;
  next.labels[kMadeOf] = std::to_string(store.index);
  auto changed = change_content(store, kind, now, std::move(next), entropy, at.process->loop.wall_now());
  return changed ? std::optional(std::move(*changed)) : std::nullopt;
}

std::optional<Command> remove_unused(SimNode& at, Random& random) {
  const Store& store = at.manager()->store();
  std::vector<Change> removals;
  for (const auto& [id, secret] : store.secrets)
    if (store.by.using_secret(id).empty()) removals.push_back({Kind::kSecret, id});
  for (const auto& [id, config] : store.configs)
    if (store.by.using_config(id).empty()) removals.push_back({Kind::kConfig, id});
  for (const auto& [id, network] : store.networks)
    if (!network.network.ingress && !service_holding(store, network) && !task_holding(store, network))
      removals.push_back({Kind::kNetwork, id});
  if (removals.empty()) return std::nullopt;
  Command c;
  c.changes.push_back(random.pick(removals));
  return c;
}

void use_files(ServiceSpec& spec, Random& random, const Store& store) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (const SecretObject* file : current(store, kind)) {
      if (!random.chance(0.3)) continue;
      auto& named = kind == Kind::kSecret ? spec.task.container.secrets : spec.task.container.configs;
      named.push_back({.file_name = file->name, .id = file->meta.id, .name = file->name});
    }
}

// ---- what must hold

void FileChecker::before(const Store& store, const Command& command) {
  written_.clear();
  if (command.changes.size() == 1 && !command.changes.front().object)
    removed_by_users_.insert(command.changes.front().id);
  for (const auto& c : command.changes) {
    const auto* file = c.object ? std::get_if<SecretObject>(&*c.object) : nullptr;
    if (file && file->labels.contains(kMadeOf) && !files_of(store, c.kind).contains(c.id))
      written_.emplace_back(c.kind, *file);
  }
}

void FileChecker::after(const Store& store) {
  for (const auto& [id, s] : store.services) {
    const std::string lost = "service " + s.spec.name + " has lost its ";
    for (const Kind kind : {Kind::kSecret, Kind::kConfig})
      for (const auto& r : named_by(s.spec, kind))
        if (!files_of(store, kind).contains(r.id)) world_.violate(lost + r.name);
    for (const auto& n : s.spec.task.networks)
      if (!find_network(store, n.target)) world_.violate(lost + "network " + n.target);
  }
  for (const auto& [kind, file] : written_) {
    world_.note("another content of " + file.name);
    look_at(store, kind, file);
  }
}

// Who writes a service at the same moment may name what was there before.
void FileChecker::look_at(const Store& store, Kind kind, const SecretObject& written) const {
  const auto seen = std::strtoull(written.labels.at(kMadeOf).c_str(), nullptr, 10);
  for (const auto& [id, s] : store.services) {
    if (s.meta.version > seen && s.meta.version < store.index) continue;
    const std::string who = "service " + s.spec.name + " ";
    for (const auto& r : named_by(s.spec, kind))
      if (r.name == written.name && r.id != written.meta.id)
        world_.violate(who + "keeps another content of " + r.name + " than the one just written");
    if (!s.previous) continue;
    for (const auto& r : named_by(*s.previous, kind))
      if (!files_of(store, kind).contains(r.id) && !removed_by_users_.contains(r.id))
        world_.violate(who + "cannot go back to its " + r.name + " any more");
  }
}

}  // namespace panal::sim
