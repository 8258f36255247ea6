// Creates the network namespaces and interfaces of containers. The functions have no state. They block, and
// must be called in the host's namespace.
#pragma once
#include "io/kernel_network.h"

namespace panal {

Result<> create_container_namespace(const std::string& path, const std::optional<NamespaceOwner>& owner);
// Also removes the user namespace that owns it.
Result<> remove_container_namespace(const std::string& path);

// The kernel isolates two ports if both have the flag. A port without it relies on nft::isolation_table().
enum class PortIsolation { kFlag, kRules };

// Creates and configures a container's interface. If the configuration fails, it removes the interface again.
Result<> attach_interface(const AttachPlan& plan, PortIsolation isolation);
// An empty `ns_path` means the host's namespace.
Result<> delete_interface(const std::string& ns_path, const std::string& name);
Result<> set_default_routes(const std::string& ns_path, const std::string& name,
                            const std::vector<std::string>& gateways);

// Returns the names of the macvlan and ipvlan interfaces in a namespace.
Result<std::vector<std::string>> subinterfaces_in(const std::string& ns_path);

// These create a parent interface for macvlan or ipvlan unless it exists.
Result<> create_vlan_parent(const std::string& name, const std::string& parent, int id);
Result<> create_dummy_parent(const std::string& name);

}  // namespace panal
