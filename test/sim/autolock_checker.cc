#include "sim/autolock_checker.h"

namespace panal::sim {

static std::string name(const SimNode& n) { return "n" + std::to_string(n.index + 1); }

static bool is_locked_with(const Vault& vault, const std::string& key) {
  return !vault.is_newer_unlock_key(key, UINT64_MAX);
}

void AutolockChecker::check_node(SimNode& n) {
  if (!n.process || n.process->vault->locked()) return;
  ValidKeys& valid = valid_keys_[n.index];
  if (const auto manager = n.manager())
    check_manager(n, manager->store().cluster, valid);
  else if (n.role() == NodeRole::kWorker && !n.process->vault->requires_unlock_key() && !n.files->is_frozen())
    valid = {};
}

void AutolockChecker::check_manager(SimNode& n, const ClusterSettings& settings, ValidKeys& valid) {
  const Vault& vault = *n.process->vault;
  const uint64_t version = settings.meta.version;
  if (vault.is_newer_unlock_key(settings.unlock_key, version)) {
    for (const auto& [key_version, key] : known_keys())
      if (key_version > valid.version && key_version <= version) valid.keys.insert(key);
    if (n.files->errors == 0 && !n.files->is_frozen())
      world_.violate(name(n) + " has received a new unlock key, but its files still use the old one");
  } else if (is_locked_with(vault, settings.unlock_key)) {
    valid = {{settings.unlock_key}, version};
  }  // Otherwise, the manager is replaying older entries.
}

void AutolockChecker::check_start(SimNode& n) {
  const std::set<std::string>& keys = valid_keys_[n.index].keys;
  const bool locked = n.process->vault->locked(), may_be_open = keys.contains("");
  if (!locked && !may_be_open) world_.violate(name(n) + " started without requiring the unlock key");
  if (locked && may_be_open && keys.size() == 1)
    world_.violate(name(n) + " requires an unlock key, but autolock is off");
}

std::string AutolockChecker::find_problem() const {
  const std::string& key = tables_.store().cluster.unlock_key;
  for (const auto& n : world_.nodes) {
    if (!n->is_member() || !n->process) continue;
    const Vault& vault = *n->process->vault;
    if (n->role() == NodeRole::kManager ? !is_locked_with(vault, key) : vault.requires_unlock_key())
      return name(*n) + " has a different unlock key than the swarm";
    for (const char* secret : {"SWMKEY-1-", "BEGIN PRIVATE KEY"})
      if (n->files->contains_text(secret))
        return name(*n) + " has an unencrypted secret on its disk: " + secret;
  }
  return {};
}

}  // namespace panal::sim
