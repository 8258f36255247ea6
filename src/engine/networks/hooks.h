// The interfaces through which the network components query the layers above them. The containers and the
// swarm agent are constructed after Networks, so they register their implementations with it.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "model/container.h"

namespace panal {

struct NameQuery;

class LinkResolver {
 public:
  virtual ~LinkResolver() = default;
  // Returns the addresses that a lowercase name has through the container's links (--link). The set includes
  // an empty string if a linked container has no IPv6 address.
  virtual std::set<std::string> linked_addresses(const std::string& container_id,
                                                 const std::string& name) const = 0;
};

// The addresses and host ports that containers have requested explicitly. Dynamic allocation skips them, so
// that a stopped container finds them free when it starts again.
class StaticAllocations {
 public:
  virtual ~StaticAllocations() = default;
  virtual std::set<std::string> static_addresses(const std::string& network_name) const = 0;
  // Returns {protocol, host port} pairs.
  virtual std::set<std::pair<std::string, uint16_t>> static_ports() const = 0;
};

// The ingress proxy learns of a stopped container only after a delay. A container that got its address in the
// meantime would receive its requests.
class ProxiedAddresses {
 public:
  virtual ~ProxiedAddresses() = default;
  // Returns the addresses to which the proxy may still send the requests of a particular container.
  virtual std::set<std::string> proxied_addresses() const = 0;
  // Waits, for a limited time, until the proxy sends no other container's requests to the address.
  virtual Task<void> wait_for_release(const Container& container, std::string address) const = 0;
};

// The attachment of a standalone container to an attachable swarm network.
struct ClusterAttachment {
  std::string network;  // The network's name.
  std::string address;  // In CIDR form.
};

class SwarmNetworking {
 public:
  virtual ~SwarmNetworking() = default;
  // Returns whether this node is in a swarm, so that an unknown network name may be a swarm network.
  virtual bool is_in_swarm() const = 0;
  // Waits, for a limited time, until a daemon that has just started has loaded the endpoint tables.
  virtual Task<void> wait_for_tables() = 0;
  // These query the endpoint table of an overlay network, and return nullopt if it has no match.
  virtual std::optional<std::vector<std::string>> lookup_name(const std::string& network_id,
                                                              const NameQuery& query) const = 0;
  virtual std::optional<std::string> lookup_address(const std::string& network_id,
                                                    const std::string& address) const = 0;
  // Requests the attachment `endpoint.attachment` from the leader. An error is shown to the user.
  virtual Task<Result<ClusterAttachment>> attach(const Container& container, std::string network,
                                                 const Endpoint& endpoint) = 0;
  virtual void detach(const std::string& attachment) = 0;
  // Waits until the container can reach the services on its overlay networks.
  virtual Task<Result<>> prepare_connectivity(const Container& container) = 0;
};

// Each pointer is null until an implementation is registered.
struct NetworkHooks {
  const LinkResolver* links = nullptr;
  const StaticAllocations* static_allocations = nullptr;
  const ProxiedAddresses* proxy = nullptr;
  SwarmNetworking* swarm = nullptr;
};

}  // namespace panal
