#include "engine/containers/read_api.h"

#include <algorithm>

#include "base/path.h"
#include "container/api_label.h"
#include "io/shares.h"

namespace panal {

static constexpr const char* kContainerSocket = "/var/run/docker.sock";

// Like real_path(), for a file that may not exist, such as the socket of a daemon that has another path.
static std::string resolved_path(HostFiles& files, const std::string& path) {
  if (auto real = files.real_path(path)) return std::move(*real);
  const size_t slash = path.rfind('/');
  return files.real_path(path.substr(0, slash)).value_or(path.substr(0, slash)) + path.substr(slash);
}

namespace {

// How a bind mount relates to the sockets with full access.
struct SocketExposure {
  bool is_socket = false;
  bool has_path = false;  // Its source is or contains the path of one, which need not exist.
  bool contains_socket = false;
};

}  // namespace

static Task<Result<SocketExposure>> find_exposure(const ReadApi& api, Shares& shares,
                                                  const MountPoint& mount) {
  const auto examine = [sockets = api.full_sockets](HostFiles& files,
                                                    const std::string& path) -> Result<SocketExposure> {
    SocketExposure exposure;
    const std::string source = resolved_path(files, path);
    for (const std::string& socket : sockets) {
      const std::string full = resolved_path(files, socket);
      if (!is_within(full, source)) continue;
      exposure.has_path = true;
      exposure.is_socket |= full == source;
      exposure.contains_socket |= full != source && files.exists(full);
    }
    return exposure;
  };
  return shares.access(UserPath(clean_absolute_path(mount.source + "/" + mount.subpath)), examine);
}

// A service from an earlier release, or a build, is stopped only by a mistake that leaves it full access.
static Task<Result<>> check_no_label_is_misspelled(const ReadApi& api, Shares& shares,
                                                   const Container& container) {
  const Result<> checked = check_api_label_spelling(container.config.labels);
  if (checked || !(container.managed_by_swarm || container.is_build_step)) co_return checked;
  for (const MountPoint& mount : container.mounts) {
    if (mount.type != "bind") continue;
    CO_TRY(const SocketExposure exposure, co_await find_exposure(api, shares, mount));
    if (exposure.has_path) co_return checked;
  }
  co_return Result<>{};
}

Task<Result<>> mount_read_api(const ReadApi& api, Shares& shares, Container& container) {
  CO_TRY(const bool is_wanted, wants_read_api(container.config.labels));
  if (!is_wanted) co_return co_await check_no_label_is_misspelled(api, shares, container);
  if (!api.open_socket)
    co_return fail(Code::kUnsupported, "this daemon does not support the label panal.api");
  CO_TRY(const std::string socket, api.open_socket());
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
    CO_TRY(const SocketExposure exposure, co_await find_exposure(api, shares, mount));
    if (exposure.contains_socket)
      co_return fail(Code::kInvalid, "the label panal.api=read would have no effect, because the mount of " +
                                         mount.source + " contains the socket with full access");
    if (exposure.is_socket) mount = read_only_socket(mount.destination);
  }
  if (!has_default) container.mounts.push_back(read_only_socket(kContainerSocket));
  co_return Result<>{};
}

}  // namespace panal
