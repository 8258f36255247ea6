// Chooses the IP and MAC addresses of an endpoint. It has no state of its own: an address is in use while a
// member in the registry has it, so the caller must add the member before its next co_await.
#pragma once
#include "engine/networks/hooks.h"
#include "engine/networks/network_registry.h"
#include "io/kernel_network.h"
#include "network/subnet.h"

namespace panal {

class AddressAllocator {
 public:
  AddressAllocator(KernelNetwork& kernel, const NetworkRegistry& registry, const NetworkHooks& hooks)
      : kernel_(kernel), registry_(registry), hooks_(hooks) {}

  // Sets the addresses and gateways of `endpoint`. `requested` is an optional IPv4 address, from the user or
  // the swarm. Without one, the endpoint gets its previous address if that is free, or else the lowest free
  // one.
  Result<> assign(const Container& container, const Network& network, Endpoint& endpoint,
                  const std::string& requested) const;

 private:
  struct Allocation {
    IpAddress address;
    const IpamPool* pool = nullptr;  // Points into the network that was passed in.
  };
  Result<Allocation> allocate(const Network& network, bool ipv6, const std::string& requested,
                              const std::string& previous) const;
  std::set<IpAddress> used_addresses(const Network& network) const;

  KernelNetwork& kernel_;
  const NetworkRegistry& registry_;
  const NetworkHooks& hooks_;
};

// Clears the IP addresses and gateways of an endpoint.
void clear_addresses(Endpoint& endpoint);

}  // namespace panal
