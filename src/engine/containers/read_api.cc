#include "engine/containers/read_api.h"

#include <algorithm>

#include "base/path.h"
#include "container/api_label.h"

namespace panal {

static constexpr const char* kContainerSocket = "/var/run/docker.sock";

// Like real_path(), for a file that may not exist, such as the socket of a daemon that has another path.
static std::string resolved_path(HostFiles& files, const std::string& path) {
  if (auto real = files.real_path(path)) return std::move(*real);
  const size_t slash = path.rfind('/');
  return files.real_path(path.substr(0, slash)).value_or(path.substr(0, slash)) + path.substr(slash);
}

static std::string resolved_source(HostFiles& files, const MountPoint& mount) {
  return resolved_path(files, clean_absolute_path(mount.source + "/" + mount.subpath));
}

// A service from an earlier release, or a build, is stopped only by a mistake that leaves it full access.
static Result<> check_no_label_is_misspelled(const ReadApi& api, HostFiles& files,
                                             const Container& container) {
  Result<> checked = check_api_label_spelling(container.config.labels);
  if (checked || !(container.managed_by_swarm || container.is_build_step)) return checked;
  for (const MountPoint& mount : container.mounts)
    for (const std::string& path : api.full_sockets)
      if (mount.type == "bind" && is_within(resolved_path(files, path), resolved_source(files, mount)))
        return checked;
  return {};
}

Result<> mount_read_api(const ReadApi& api, HostFiles& files, Container& container) {
  TRY(const bool is_wanted, wants_read_api(container.config.labels));
  if (!is_wanted) return check_no_label_is_misspelled(api, files, container);
  if (!api.open_socket) return fail(Code::kUnsupported, "this daemon does not support the label panal.api");
  TRY(const std::string socket, api.open_socket());
  const auto read_only_socket = [&socket](std::string destination) {
    return MountPoint{.type = "bind",
                      .source = socket,
                      .destination = std::move(destination),
                      .propagation = "rslave",
                      .rw = false};
  };

  bool has_default = false;
  for (MountPoint& mount : container.mounts) {
    has_default |= mount.destination == kContainerSocket || mount.destination == "/run/docker.sock";
    if (mount.type != "bind") continue;
    const std::string source = resolved_source(files, mount);
    for (const std::string& path : api.full_sockets) {
      const std::string full = resolved_path(files, path);
      if (source == full)
        mount = read_only_socket(mount.destination);
      else if (is_within(full, source) && files.exists(full))
        return fail(Code::kInvalid, "the label panal.api=read would have no effect, because the mount of " +
                                        mount.source + " contains the socket with full access");
    }
  }
  if (!has_default) container.mounts.push_back(read_only_socket(kContainerSocket));
  return {};
}

}  // namespace panal
