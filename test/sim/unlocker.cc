#include "sim/unlocker.h"

#include "node/unlock_key.h"

namespace panal::sim {

void KeyHolders::look() {
  const MonoTime now = world_.timeline.now;
  for (auto& n : world_.nodes) {
    if (!n->process || !n->process->swarm.lock_error()) continue;
    Visit& visit = visits_[n->index];
    if (visit.boot != n->boots)
      visit = {n->boots, now + random_.between(Duration(0s), Duration(random_.chance(0.7) ? 2s : 20s))};
    if (now < visit.when && !hurried_) continue;
    visit.when = now + 2s;
    n->process->scope.spawn(open(n.get()));
    if (random_.chance(0.1)) n->process->scope.spawn(open(n.get()));  // two of them at once
  }
  world_.loop.call_after(500ms, [this] { look(); });
}

std::string KeyHolders::wrong_key(const std::set<std::string>& right) {
  std::vector<std::string> old;
  for (const auto& [version, key] : checker_.known_keys())
    if (!key.empty() && !right.contains(key)) old.push_back(key);
  if (!old.empty() && random_.chance(0.8)) return random_.pick(old);
  SimEntropy entropy(random_.fork(1));
  return make_unlock_key(entropy);
}

Task<void> KeyHolders::open(SimNode* n) {
  const std::string who = "n" + std::to_string(n->index + 1);
  const std::set<std::string> right = checker_.keys_of(*n);
  std::vector<std::string> keys(right.begin(), right.end());
  std::erase(keys, "");
  if (random_.chance(0.3)) keys.insert(keys.begin(), wrong_key(right));
  for (const auto& key : keys) {
    auto opened = co_await n->process->swarm.unlock(key);
    if (n->process->dying) co_return;
    if (opened) {
      world_.note(who + " is unlocked");
      if (!right.contains(key)) world_.violate(who + " opens with a key that it should not know");
      co_return;
    }
    // Any other answer says that this is not the time for it.
    if (opened.error().code != Code::kInvalid) co_return world_.note(who + ": " + opened.error().message);
  }
  world_.violate(who + " opens with none of the unlock keys that it was told");
}

}  // namespace panal::sim
