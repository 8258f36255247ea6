#include "sim/autolock_checker.h"

namespace panal::sim {

static std::string name(const SimNode& n) { return "n" + std::to_string(n.index + 1); }

static bool is_locked_with(const Vault& vault, const std::string& key) {
  return !vault.is_news(key, UINT64_MAX);
}

void LockChecker::look(SimNode& n) {
  if (!n.process || n.process->vault->locked()) return;
  Opens& opens = opens_[n.index];
  if (const auto manager = n.manager())
    follow(n, manager->store().cluster, opens);
  else if (n.role() == NodeRole::kWorker && !n.process->vault->locks() && !n.files->frozen())
    opens = {};
}

void LockChecker::follow(SimNode& n, const ClusterSettings& told, Opens& opens) {
  const Vault& vault = *n.process->vault;
  const uint64_t version = told.meta.version;
  if (vault.is_news(told.unlock_key, version)) {
    for (const auto& [decided, key] : known_keys())
      if (decided > opens.version && decided <= version) opens.keys.insert(key);
    if (n.files->errors == 0 && !n.files->frozen())
      world_.violate(name(n) + " knows another unlock key, and its files open with the one before");
  } else if (is_locked_with(vault, told.unlock_key)) {
    opens = {{told.unlock_key}, version};
  }  // else it takes up what was written before that
}

void LockChecker::started(SimNode& n) {
  const std::set<std::string>& keys = opens_[n.index].keys;
  const bool locked = n.process->vault->locked(), may_be_open = keys.contains("");
  if (!locked && !may_be_open)
    world_.violate(name(n) + " begins without the unlock key that it should ask for");
  if (locked && may_be_open && keys.size() == 1)
    world_.violate(name(n) + " asks for an unlock key, and the swarm has none");
}

std::string LockChecker::lacks() const {
  const std::string& key = tables_.store().cluster.unlock_key;
  for (const auto& n : world_.nodes) {
    if (!n->member() || !n->process) continue;
    const Vault& vault = *n->process->vault;
    if (n->role() == NodeRole::kManager ? !is_locked_with(vault, key) : vault.locks())
      return name(*n) + " has another unlock key than the swarm";
    for (const char* secret : {"SWMKEY-1-", "BEGIN PRIVATE KEY"})
      if (n->files->holds(secret)) return name(*n) + " has a secret on its disk for all to read: " + secret;
  }
  return {};
}

}  // namespace panal::sim
