// Creates the network namespaces and interfaces of containers, and inspects the host's interfaces. The
// functions have no state. They block, and must be called in the host's namespace.
#pragma once
#include "io/kernel_network.h"
#include "sys/network/bridge_interface_settings.h"

namespace panal {

Result<> create_container_namespace(const std::string& path, const std::optional<NamespaceOwner>& owner);
// Also removes the user namespace that owns it.
Result<> remove_container_namespace(const std::string& path);

// Creates and configures a container's interface. If the configuration fails, it removes the interface again.
Result<> attach_interface(const AttachPlan& plan, PortIsolation isolation);
// An empty `ns_path` means the host's namespace.
Result<> delete_interface(const std::string& ns_path, const std::string& name);
Result<> set_default_routes(const std::string& ns_path, const std::string& name,
                            const std::vector<std::string>& gateways);

// Returns the {interface, address} pairs of the interfaces that are up, without the loopback interface and
// IPv6 link-local addresses. Unlike the other functions, it may be called in any namespace, and lists that
// one.
Result<std::vector<std::pair<std::string, std::string>>> list_host_addresses();

}  // namespace panal
