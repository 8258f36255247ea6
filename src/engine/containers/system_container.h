// The settings that the containers of HAProxy and keepalived share. They run the host's programs.
#pragma once
#include "io/host_files.h"
#include "model/container.h"

namespace panal {

inline bool is_keepalived(const Container& container) {
  return container.is_system && container.host.network_mode == "host";
}

// Returns a read-only bind mount.
inline Mount system_mount(std::string source, std::string target) {
  Mount mount;
  mount.type = "bind";
  mount.source = std::move(source);
  mount.target = std::move(target);
  mount.read_only = true;
  mount.non_recursive = true;
  return mount;
}

// The container has no capabilities, and sees only the host's libraries.
inline HostConfig system_host_config(HostFiles& files) {
  HostConfig host;
  host.readonly_rootfs = true;
  host.cap_drop = {"ALL"};
  host.security_opt = {"no-new-privileges"};
  // The daemon's defaults are meant for the user's containers.
  host.userns_mode = "host";
  host.runtime = "crun";
  host.init = false;
  host.log_config = {"json-file", {{"max-size", "10m"}, {"max-file", "2"}}};
  for (const char* dir : {"/lib", "/lib64", "/usr/lib", "/usr/lib64"})
    if (const auto source = files.real_path(dir)) host.mounts.push_back(system_mount(*source, dir));
  return host;
}

}  // namespace panal
