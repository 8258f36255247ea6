// Creates the macvlan and ipvlan interfaces of containers, which share a parent interface of the host.
// Blocking, in the host's namespace.
#pragma once
#include "io/kernel_network.h"

namespace panal {

// Creates `plan.name` in the container's namespace.
Result<> attach_to_parent(const AttachPlan& plan, int container_ns);
// Returns the names of the macvlan and ipvlan interfaces in a namespace.
Result<std::vector<std::string>> subinterfaces_in(const std::string& ns_path);

// These create a parent interface unless it exists.
Result<> create_vlan_parent(const std::string& name, const std::string& parent, int id);
Result<> create_dummy_parent(const std::string& name);

}  // namespace panal
