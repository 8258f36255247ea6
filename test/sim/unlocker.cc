#include "sim/unlocker.h"

#include "node/unlock_key.h"

namespace panal::sim {

void Unlocker::poll() {
  const MonoTime now = world_.timeline.now;
  for (auto& n : world_.nodes) {
    if (!n->process || !n->process->swarm.is_locked()) continue;
    Attempt& attempt = attempts_[n->index];
    if (attempt.boot != n->boots)
      attempt = {n->boots, now + random_.between(Duration(0s), Duration(random_.chance(0.7) ? 2s : 20s))};
    if (now < attempt.when && !immediate_) continue;
    attempt.when = now + 2s;
    n->process->scope.spawn(unlock_node(n.get()));
    if (random_.chance(0.1)) n->process->scope.spawn(unlock_node(n.get()));  // Two concurrent requests.
  }
  world_.loop.call_after(500ms, [this] { poll(); });
}

std::string Unlocker::wrong_key(const std::set<std::string>& valid_keys) {
  std::vector<std::string> old;
  for (const auto& [version, key] : checker_.known_keys())
    if (!key.empty() && !valid_keys.contains(key)) old.push_back(key);
  if (!old.empty() && random_.chance(0.8)) return random_.pick(old);
  SimEntropy entropy(random_.fork(1));
  return make_unlock_key(entropy);
}

Task<void> Unlocker::unlock_node(SimNode* n) {
  const std::string label = "n" + std::to_string(n->index + 1);
  const std::set<std::string> valid_keys = checker_.keys_of(*n);
  std::vector<std::string> keys(valid_keys.begin(), valid_keys.end());
  std::erase(keys, "");
  if (random_.chance(0.3)) keys.insert(keys.begin(), wrong_key(valid_keys));
  for (const auto& key : keys) {
    auto unlocked = co_await n->process->swarm.driver().unlock(key);
    if (n->process->dying) co_return;
    if (unlocked) {
      world_.note(label + " is unlocked");
      if (!valid_keys.contains(key)) world_.violate(label + " accepts a key that should be invalid");
      co_return;
    }
    // Any other error is temporary.
    if (unlocked.error().code != Code::kInvalid)
      co_return world_.note(label + ": " + unlocked.error().message);
  }
  world_.violate(label + " accepts none of the unlock keys that it has applied");
}

}  // namespace panal::sim
