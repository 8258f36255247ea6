#include "agent/facts/shared_network.h"

#include <set>

#include "engine/containers/live_container.h"

namespace panal {

static std::string shorten_container_id(const std::string& reference) {
  constexpr size_t kIdLength = 64, kShortIdLength = 12;
  return reference.size() == kIdLength ? reference.substr(0, kShortIdLength) : reference;
}

SharedNetwork inspect_shared_network(const Container& container, const ContainerLookup& find) {
  // A container in between passes on the namespace that it had when it started.
  WallTime joined_at = container.state.started_at;
  const Container* owner = &container;
  for (std::set<std::string> seen; joins_network(*owner);) {
    if (!seen.insert(owner->id).second) return {};
    joined_at = std::min(joined_at, owner->state.started_at);
    const std::string reference = *joined_container(owner->host.network_mode);
    owner = find(reference);
    if (!owner) return {NetworkLoss::kRemoved, shorten_container_id(reference)};
  }

  // The host's namespace outlasts every container.
  if (owner == &container || !is_up(container.state.phase) || network_mode(*owner) == "host") return {};
  if (!is_up(owner->state.phase)) return {NetworkLoss::kStopped, owner->name};
  return {owner->state.started_at > joined_at ? NetworkLoss::kRestarted : NetworkLoss::kNone, owner->name};
}

}  // namespace panal
