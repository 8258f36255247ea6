// Decides which namespaces a container creates and which it joins, and prepares what they need on the host.
//
// With userns-remap, each container has its own user namespace, created together with its network namespace,
// and sees its files through an ID-mapped mount. Mapped users cannot traverse the data root, so the runtime
// gets a second mount of the root file system in a directory that only they and root may enter.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/records.h"

namespace panal {

// Replaces "container:NAME" with "container:ID" in a new container, because the name may later belong to
// another one. As in Docker, a missing network container is an error only at the start.
Result<> resolve_namespace_references(const Records& records, HostConfig& host);

// Returns "host", the path of the namespace to join, or "" for a new namespace. `mode` is a HostConfig value
// such as "host" or "container:ID", and `kind` is a name in /proc/PID/ns.
Result<std::string> namespace_for(const Records& records, const Container& c, const std::string& mode,
                                  const std::string& kind);
// Returns the path of the user namespace of the container whose network, PID or IPC namespace `c` joins, or
// an empty string if it joins none. Those namespaces can be joined only from within their user namespace.
Result<std::string> joined_user_namespace(const Records& records, const Container& c);

// Fills in the PID, IPC, UTS and user namespaces. `inputs` must have the network namespace and the mounted
// root file system.
Result<> set_up_namespaces(const ContainerHost& host, const Records& records, const Container& c,
                           OciInputs& inputs);
// Removes the second mount of the root file system that set_up_namespaces() creates for a user namespace.
void remove_mapped_root(const ContainerHost& host, const std::string& id);

}  // namespace panal
