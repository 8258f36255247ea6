// Connects running containers to networks and disconnects them. It keeps three things consistent: the
// Endpoint in the container's record, the member in the registry and the interface in the kernel. The caller
// owns the container's namespace, stores its record and serializes the calls for one container.
#pragma once
#include "engine/events.h"
#include "engine/networks/address_allocator.h"
#include "engine/networks/embedded_resolver.h"
#include "engine/networks/host_interfaces.h"

namespace panal {

// The IP versions for which an endpoint provides the container's default route.
struct DefaultRoutes {
  bool ipv4 = false, ipv6 = false;
};

class NetworkEndpoints {
 public:
  struct Deps {
    Entropy& entropy;
    KernelNetwork& kernel;
    Events& events;
    NetworkRegistry& registry;
    HostInterfaces& interfaces;
    EmbeddedResolver& resolver;
    const NetworkHooks& hooks;
    NamespacePaths paths;
  };
  explicit NetworkEndpoints(Deps deps)
      : deps_(std::move(deps)), addresses_(deps_.kernel, deps_.registry, deps_.hooks) {}

  // Allocates the addresses and the interface number of `endpoint`, and creates the container's interface.
  // For a standalone container on a swarm network, it first requests an attachment from the leader.
  Task<Result<>> connect(const Container& container, const std::string& network_name, Endpoint& endpoint,
                         DefaultRoutes routes);
  // Removes the interface, and only then releases its addresses. It releases them even if the removal fails.
  Task<Result<>> disconnect(const Container& container, const std::string& network_name, Endpoint& endpoint);
  // The same for all networks of a container that has exited. That includes interfaces that its record lacks.
  Task<Result<>> disconnect_all(Container& container);
  // Points the container's default routes at the first network that has a gateway.
  Task<Result<>> update_default_routes(const Container& container);
  // Waits until a container can reach the services on its overlay networks.
  Task<Result<>> wait_for_swarm_connectivity(const Container& container);
  void rename_container(const Container& container, const std::string& old_name);

  // The networks host and none give a container no interface, but API clients still see an endpoint and
  // events. These methods ignore containers on other networks.
  void connect_builtin(const Container& container);
  void adopt_builtin(const Container& container);
  void disconnect_builtin(const Container& container);

  // ---- Recovery at daemon startup

  // Registers the existing endpoint of a running container.
  void adopt(const Container& container, const std::string& network_name, const Endpoint& endpoint);
  // Recreates an interface on a bridge, macvlan or ipvlan network that is recorded but missing in the kernel.
  // Returns true if it did. It adds no default route.
  Task<Result<bool>> restore(const Container& container, const std::string& network_name, Endpoint& endpoint);
  // Removes the veth interfaces of the containers in `ids`, except for the recorded ones in `known`.
  Task<void> remove_stale_veths(const std::set<std::string>& ids, const std::set<std::string>& known);
  // Removes unrecorded macvlan and ipvlan subinterfaces, which are visible only in the container's namespace.
  Task<void> remove_stale_subinterfaces(const Container& container);

 private:
  Task<Result<>> attach_to_swarm(const Container& container, const std::string& network_name,
                                 Endpoint& endpoint, std::string& address);
  void detach_from_swarm(Endpoint& endpoint);
  void release(const Container& container, const std::string& network_name, Endpoint& endpoint);
  // Without an `index`, it chooses one.
  Task<Result<>> attach_endpoint(const Container& container, const std::string& network_name,
                                 Endpoint& endpoint, std::optional<int> index, DefaultRoutes routes,
                                 const std::string& requested);
  AttachPlan attach_plan(const Container& container, const Network& network, const Endpoint& endpoint,
                         DefaultRoutes routes) const;

  const Deps deps_;
  const AddressAllocator addresses_;
};

}  // namespace panal
