#include "engine/containers/container_namespaces.h"

#include "engine/containers/host_mounts.h"

namespace panal {

static std::string proc_namespace(const Container& c, const std::string& kind) {
  return "/proc/" + std::to_string(c.state.pid) + "/ns/" + kind;
}

Result<> ContainerNamespaces::resolve_references(HostConfig& host) const {
  for (std::string* mode : {&host.pid_mode, &host.ipc_mode, &host.network_mode}) {
    const auto reference = joined_container(*mode);
    if (!reference) continue;
    const auto owner = deps_.records.find(*reference);
    if (owner)
      *mode = "container:" + (*owner)->record.id;
    else if (mode != &host.network_mode)
      return fail(Code::kInvalid, owner.error().message);
  }
  return {};
}

// Returns "host", the path of the namespace to join, or "" for a new namespace. `mode` is a HostConfig value
// such as "host" or "container:ID", and `kind` is a name in /proc/PID/ns.
Result<std::string> ContainerNamespaces::namespace_for(const Container& c, const std::string& mode,
                                                       const std::string& kind) const {
  if (mode == "host") return mode;
  const auto reference = joined_container(mode);
  if (!reference) return std::string();
  TRY(const LivePtr live, deps_.records.find(*reference));
  const Container& owner = live->record;
  if (owner.id == c.id)
    return fail(Code::kInvalid, "cannot join own " + (kind == "net" ? "network" : kind) + " namespace");
  if (is_up(owner.state.phase)) return proc_namespace(owner, kind);
  // Docker reports a stopped container with another message and status for the PID namespace.
  if (kind == "pid")
    return fail(Code::kInternal, "failed to join PID namespace: container " + owner.id + " is not running");
  return fail(Code::kConflict, "cannot join namespace of a non running container: container " + owner.name +
                                   " is " + std::string(name_of(owner.state.phase)));
}

Result<std::string> ContainerNamespaces::network_namespace(const Container& c) const {
  if (network_mode(c) == "host" || joins_network(c)) return namespace_for(c, c.host.network_mode, "net");
  return deps_.networks.namespace_path(c.id);
}

Result<> ContainerNamespaces::set_up(const Container& c, OciInputs& inputs) {
  TRY(inputs.pid_ns, namespace_for(c, c.host.pid_mode, "pid"));
  TRYV(set_up_ipc(c, inputs));
  TRY(inputs.uts_ns, namespace_for(c, c.host.uts_mode, "uts"));
  // A container on the host network that has no recorded hostname uses the host's.
  if (network_mode(c) == "host" && c.host.uts_mode.empty() && c.hostname.empty()) inputs.uts_ns = "host";
  return uses_user_namespace(c) ? set_up_user_namespace(c, inputs) : Result<>{};
}

// Containers that share an IPC namespace also share /dev/shm.
Result<> ContainerNamespaces::set_up_ipc(const Container& c, OciInputs& inputs) {
  TRY(inputs.ipc_ns, namespace_for(c, c.host.ipc_mode, "ipc"));
  const bool shareable = c.host.ipc_mode == "shareable";
  if (shareable) TRYV(deps_.layers.mount_shm(deps_.paths.shm(c), c.host.shm_size, id_mapping(c)));
  if (shareable || !inputs.ipc_ns.empty()) {
    TRY(inputs.shm_source, shared_shm_path(c));
  }
  return {};
}

// Follows "container:" references to the container that owns /dev/shm. Rows of release 0.5.0 and earlier
// hold names instead of IDs, and reused names can form a cycle.
Result<std::string> ContainerNamespaces::shared_shm_path(const Container& c) const {
  const Container* owner = &c;
  std::set<std::string> seen;
  while (const auto reference = joined_container(owner->host.ipc_mode)) {
    const std::string prefix = "failed to join IPC namespace: container " + owner->name;
    if (!seen.insert(owner->id).second)
      return fail(Code::kConflict, prefix + " refers back to itself through other containers");
    const auto next = deps_.records.find(*reference);
    if (!next)
      return fail(Code::kConflict, prefix + " shares the namespace of a container that has been removed");
    owner = &(*next)->record;
  }
  if (owner->host.ipc_mode == "host") return std::string("/dev/shm");
  if (owner->host.ipc_mode == "shareable") return deps_.paths.shm(*owner);
  return fail(
      Code::kInvalid,
      "container " + owner->id + ": non-shareable IPC (hint: use IpcMode:shareable for the donor container)");
}

void ContainerNamespaces::unmount_shm(const Container& c) {
  if (c.host.ipc_mode == "shareable") deps_.layers.unmount_shm(deps_.paths.shm(c));
}

bool ContainerNamespaces::uses_user_namespace(const Container& c) const {
  // A running container keeps the mapping that it started with, even if userns-remap has changed since.
  if (is_up(c.state.phase)) return c.state.root_uid != 0;
  return !deps_.settings.ids.empty() && c.host.userns_mode != "host";
}

LayerStore::IdMapping ContainerNamespaces::id_mapping(const Container& c) const {
  return uses_user_namespace(c) ? LayerStore::IdMapping::kMapped : LayerStore::IdMapping::kAsStored;
}

// Returns the path of the user namespace of the container whose network, PID or IPC namespace `c` joins, or
// an empty string if it joins none. Those namespaces can be joined only from within their user namespace.
Result<std::string> ContainerNamespaces::joined_user_namespace(const Container& c) const {
  for (const auto* mode : {&c.host.network_mode, &c.host.pid_mode, &c.host.ipc_mode}) {
    const auto reference = joined_container(*mode);
    if (!reference) continue;
    TRY(std::string path, namespace_for(c, *mode, "user"));
    TRY(const LivePtr owner, deps_.records.find(*reference));
    if (owner->record.state.root_uid != c.state.root_uid)
      return fail(Code::kConflict, "cannot join a namespace of container " + owner->record.name +
                                       ": it runs in another user namespace");
    return path;
  }
  return std::string();
}

Result<std::optional<NamespaceOwner>> ContainerNamespaces::network_namespace_owner(const Container& c) const {
  if (!uses_user_namespace(c)) return std::optional<NamespaceOwner>();
  TRY(std::string joined, joined_user_namespace(c));
  return std::optional(NamespaceOwner{deps_.settings.ids, std::move(joined)});
}

// Fills in the user namespace and its ID map, and replaces `inputs.rootfs` with the second mount of the root
// file system that the mapped users can reach.
Result<> ContainerNamespaces::set_up_user_namespace(const Container& c, OciInputs& inputs) {
  // In a user namespace, crun omits the submounts of a bind mount, so each becomes a mount of its own.
  inputs.submounts = find_submounts(deps_.files, c, deps_.settings.mapped_roots_dir);
  if (inputs.ipc_ns == "host") {  // only the host's root could mount its message queues
    inputs.mount_mqueue = false;
    if (deps_.files.exists("/dev/mqueue"))
      inputs.submounts.push_back({.type = "bind", .source = "/dev/mqueue", .destination = "/dev/mqueue"});
  }
  inputs.ids = deps_.settings.ids;
  // The user namespace was created with the network namespace, or belongs to the container that owns it.
  inputs.user_ns = user_namespace_of(deps_.networks.namespace_path(c.id));
  if (joins_network(c)) {
    TRY(inputs.user_ns, joined_user_namespace(c));
  }
  const std::string mapped_root = deps_.paths.mapped_root(c.id);
  TRYV(deps_.layers.bind_in_root(inputs.rootfs, "/", mapped_root));
  inputs.rootfs = mapped_root;
  return {};
}

// Both steps fail if the start did not get this far. The next daemon removes whatever remains.
void ContainerNamespaces::remove_mapped_root(const std::string& id) {
  (void)deps_.layers.unmount(deps_.paths.mapped_root(id));
  (void)deps_.files.remove_dir(deps_.paths.mapped_root(id));
}

void ContainerNamespaces::set_user_namespace(const Container& c, RootfsView& view) const {
  if (!uses_user_namespace(c)) return;
  const bool has_process = is_up(c.state.phase);
  // A stopped container has no user namespace, so the operation enters the daemon's one with the same map.
  view.user_ns = has_process ? proc_namespace(c, "user") : deps_.settings.mapped_namespace;
  view.root_uid = has_process ? c.state.root_uid : deps_.settings.ids.root_uid();
  view.root_gid = has_process ? c.state.root_gid : deps_.settings.ids.root_gid();
}

}  // namespace panal
