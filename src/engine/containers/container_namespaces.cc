#include "engine/containers/container_namespaces.h"

#include "io/kernel_network.h"

namespace panal {

Result<> resolve_namespace_references(const Records& records, HostConfig& host) {
  for (std::string* mode : {&host.pid_mode, &host.ipc_mode, &host.network_mode}) {
    const auto reference = joined_container(*mode);
    if (!reference) continue;
    const auto owner = records.find(*reference);
    if (owner)
      *mode = "container:" + (*owner)->record.id;
    else if (mode != &host.network_mode)
      return fail(Code::kInvalid, owner.error().message);
  }
  return {};
}

Result<std::string> namespace_for(const Records& records, const Container& c, const std::string& mode,
                                  const std::string& kind) {
  if (mode == "host") return mode;
  const auto reference = joined_container(mode);
  if (!reference) return std::string();
  TRY(const LivePtr live, records.find(*reference));
  const Container& owner = live->record;
  if (owner.id == c.id)
    return fail(Code::kInvalid, "cannot join own " + (kind == "net" ? "network" : kind) + " namespace");
  if (is_up(owner.state.phase)) return "/proc/" + std::to_string(owner.state.pid) + "/ns/" + kind;
  // Docker reports a stopped container with another message and status for the PID namespace.
  if (kind == "pid")
    return fail(Code::kInternal, "failed to join PID namespace: container " + owner.id + " is not running");
  return fail(Code::kConflict, "cannot join namespace of a non running container: container " + owner.name +
                                   " is " + std::string(name_of(owner.state.phase)));
}

// Follows "container:" references to the container that owns /dev/shm. Rows of release 0.5.0 and earlier
// hold names instead of IDs, and reused names can form a cycle.
static Result<std::string> shared_shm_path(const ContainerPaths& paths, const Records& records,
                                           const Container& c) {
  const Container* owner = &c;
  std::set<std::string> seen;
  while (const auto reference = joined_container(owner->host.ipc_mode)) {
    const std::string prefix = "failed to join IPC namespace: container " + owner->name;
    if (!seen.insert(owner->id).second)
      return fail(Code::kConflict, prefix + " refers back to itself through other containers");
    const auto next = records.find(*reference);
    if (!next)
      return fail(Code::kConflict, prefix + " shares the namespace of a container that has been removed");
    owner = &(*next)->record;
  }
  if (owner->host.ipc_mode == "host") return std::string("/dev/shm");
  if (owner->host.ipc_mode == "shareable") return paths.shm(*owner);
  return fail(
      Code::kInvalid,
      "container " + owner->id + ": non-shareable IPC (hint: use IpcMode:shareable for the donor container)");
}

Result<std::string> joined_user_namespace(const Records& records, const Container& c) {
  for (const auto* mode : {&c.host.network_mode, &c.host.pid_mode, &c.host.ipc_mode}) {
    const auto reference = joined_container(*mode);
    if (!reference) continue;
    TRY(std::string path, namespace_for(records, c, *mode, "user"));
    TRY(const LivePtr owner, records.find(*reference));
    if (owner->record.state.root_uid != c.state.root_uid)
      return fail(Code::kConflict, "cannot join a namespace of container " + owner->record.name +
                                       ": it runs in another user namespace");
    return path;
  }
  return std::string();
}

// Fills in the user namespace and its ID map, and replaces `inputs.rootfs` with the second mount of the root
// file system that the mapped users can reach.
static Result<> set_up_user_namespace(const ContainerHost& host, const Records& records, const Container& c,
                                      OciInputs& inputs) {
  if (inputs.ipc_ns == "host") {  // only the host's root could mount its message queues
    inputs.mount_mqueue = false;
    if (host.files.exists("/dev/mqueue"))
      inputs.submounts.push_back({.type = "bind", .source = "/dev/mqueue", .destination = "/dev/mqueue"});
  }
  inputs.ids = host.settings.ids;
  // The user namespace was created with the network namespace, or belongs to the container that owns it.
  inputs.user_ns = user_namespace_of(inputs.network_ns);
  if (joins_network(c)) {
    TRY(inputs.user_ns, joined_user_namespace(records, c));
  }
  const std::string mapped_root = host.paths.mapped_root(c.id);
  TRYV(host.layers.bind_in_root(inputs.rootfs, "/", mapped_root));
  inputs.rootfs = mapped_root;
  return {};
}

Result<> set_up_namespaces(const ContainerHost& host, const Records& records, const Container& c,
                           OciInputs& inputs) {
  TRY(inputs.pid_ns, namespace_for(records, c, c.host.pid_mode, "pid"));

  // Containers that share an IPC namespace also share /dev/shm.
  TRY(inputs.ipc_ns, namespace_for(records, c, c.host.ipc_mode, "ipc"));
  const bool shareable = c.host.ipc_mode == "shareable";
  if (shareable) TRYV(host.layers.mount_shm(host.paths.shm(c), c.host.shm_size, host.id_mapping(c)));
  if (shareable || !inputs.ipc_ns.empty()) {
    TRY(inputs.shm_source, shared_shm_path(host.paths, records, c));
  }

  TRY(inputs.uts_ns, namespace_for(records, c, c.host.uts_mode, "uts"));
  // A container on the host network that has no recorded hostname uses the host's.
  if (network_mode(c) == "host" && c.host.uts_mode.empty() && c.hostname.empty()) inputs.uts_ns = "host";
  return host.uses_user_namespace(c) ? set_up_user_namespace(host, records, c, inputs) : Result<>{};
}

// Both steps fail if the start did not get this far. The next daemon removes whatever remains.
void remove_mapped_root(const ContainerHost& host, const std::string& id) {
  (void)host.layers.unmount(host.paths.mapped_root(id));
  (void)host.files.remove_dir(host.paths.mapped_root(id));
}

}  // namespace panal
