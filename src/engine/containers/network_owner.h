// A container with --network container:X uses X's /etc/hosts, /etc/hostname and /etc/resolv.conf, so that it
// sees later changes, such as those of a VPN client.
#pragma once
#include <set>

#include "engine/containers/containers.h"

namespace panal {

/// Follows "container:" network modes as far as they lead to existing containers.
inline const Container& network_owner(const Containers& containers, const Container& c) {
  const Container* owner = &c;
  for (std::set<std::string> seen; joins_network(*owner) && seen.insert(owner->id).second;) {
    const auto next = containers.find(owner->host.network_mode.substr(10));
    if (!next || (*next)->record.config.network_disabled) break;
    owner = &(*next)->record;
  }
  return *owner;
}

}  // namespace panal
