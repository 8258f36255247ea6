// Decides which namespaces a container creates and which it joins, and prepares what they need on the host.
//
// With userns-remap, each container has its own user namespace, created together with its network namespace,
// and sees its files through an ID-mapped mount. Mapped users cannot traverse the data root, so the runtime
// gets a second mount of the root file system in a directory that only they and root may enter.
#pragma once
#include "engine/containers/paths.h"
#include "engine/containers/records.h"
#include "engine/containers/settings.h"
#include "engine/networks/networks.h"

namespace panal {

class ContainerNamespaces {
 public:
  struct Deps {
    HostFiles& files;
    LayerStore& layers;
    const ContainerSettings& settings;
    const ContainerPaths& paths;
    const Records& records;
    const Networks& networks;
  };
  explicit ContainerNamespaces(Deps deps) : deps_(deps) {}

  // Replaces "container:NAME" with "container:ID" in a new container, because the name may later belong to
  // another one. As in Docker, a missing network container is an error only at the start.
  Result<> resolve_references(HostConfig& host) const;

  // Returns whether the container runs, or would run, in its own user namespace.
  bool uses_user_namespace(const Container& c) const;
  // Returns whether the container's files must be accessed through the ID-mapped mount.
  LayerStore::IdMapping id_mapping(const Container& c) const;
  // Returns the user namespace that is to own the container's network namespace, unless it is the host's.
  Result<std::optional<NamespaceOwner>> network_namespace_owner(const Container& c) const;
  // Makes a file operation see the owners of files as the container does.
  void set_user_namespace(const Container& c, RootfsView& view) const;

  // Returns the value of OciInputs::network_ns.
  Result<std::string> network_namespace(const Container& c) const;
  // Fills in the PID, IPC, UTS and user namespaces. The root file system must be mounted.
  Result<> set_up(const Container& c, OciInputs& inputs);
  void unmount_shm(const Container& c);
  // Removes the second mount of the root file system that set_up() creates for a user namespace.
  void remove_mapped_root(const std::string& id);

 private:
  // Returns "host", the path of another container's namespace, or an empty string for a new one.
  Result<std::string> namespace_for(const Container& c, const std::string& mode,
                                    const std::string& kind) const;
  Result<std::string> joined_user_namespace(const Container& c) const;
  Result<std::string> shared_shm_path(const Container& c) const;
  Result<> set_up_ipc(const Container& c, OciInputs& inputs);
  Result<> set_up_user_namespace(const Container& c, OciInputs& inputs);

  Deps deps_;
};

}  // namespace panal
