#include "sys/layers/overlay_mount.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "base/fd.h"
#include "base/scoped_fs_user.h"
#include "base/text.h"
#include "image/overlay.h"

namespace panal {

// The kernel creates this directory for a volatile mount and refuses to mount again while it exists. Removing
// it is safe, because such a container is removed after a host crash and never mounted again.
static constexpr const char* kVolatileMarker = "/work/work/incompat/volatile";

static constexpr std::string_view kVolatileOption = ",volatile";
static constexpr size_t kMaxMountOptionsBytes = 4096;

static bool is_mount_point(const std::string& path, const std::string& parent) {
  struct stat inside{};
  struct stat outside{};
  return ::stat(path.c_str(), &inside) == 0 && ::stat(parent.c_str(), &outside) == 0 &&
         inside.st_dev != outside.st_dev;
}

// Creates the overlay's directories and mounts it, unless it is mounted. An overlay that need not be durable
// is mounted as volatile if the kernel supports that.
static Result<> mount_with_options(const OverlayMount& mount, const std::string& options) {
  for (const char* part : {"/diff", "/work", "/merged"}) TRYV(make_dirs(mount.dir + part, 0755));
  const std::string merged = mount.dir + "/merged";
  if (is_mount_point(merged, mount.dir)) return {};
  TRYV(remove_tree(mount.dir + kVolatileMarker));

  // overlayfs writes with the credentials of the mounting user, who must exist in the ID map.
  const ScopedFsUser mapped(mount.ids.root_uid(), mount.ids.root_gid());
  const auto try_mount = [&merged](const std::string& data) {
    return ::mount("overlay", merged.c_str(), "overlay", 0, data.c_str()) == 0;
  };
  // Kernels before 5.10 reject the volatile option, so a failure falls back to an ordinary mount.
  if (!mount.is_durable && try_mount(options + std::string(kVolatileOption))) return {};
  if (!try_mount(options)) return fail(sys_error(errno, "mount overlay", merged));
  return {};
}

Result<> mount_overlay(const OverlayMount& mount) {
  // With index=on, the default of some kernels, the topmost lower layer may not change between two mounts. In
  // a user namespace, overlayfs cannot write trusted.* attributes and needs userxattr.
  const std::string upper = ",index=off,upperdir=" + mount.visible_dir +
                            "/diff,workdir=" + mount.visible_dir + "/work" +
                            (in_user_namespace() ? ",userxattr" : "");
  const auto fits = [](const std::string& options) {
    return options.size() + kVolatileOption.size() < kMaxMountOptionsBytes;
  };
  if (const std::string options = "lowerdir=" + mount.lower + upper; fits(options))
    return mount_with_options(mount, options);

  // Mount options must fit in one page, so use the shorter paths in /proc/self/fd.
  std::vector<Fd> lower_fds;
  std::vector<std::string> short_paths;
  for (const auto& path : split(mount.lower, ':')) {
    lower_fds.emplace_back(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!lower_fds.back()) return fail(sys_error(errno, "open", path));
    short_paths.push_back("/proc/self/fd/" + std::to_string(lower_fds.back().get()));
  }
  const std::string options = "lowerdir=" + join(short_paths, ":") + upper;
  if (!fits(options)) return fail(Code::kInvalid, "max depth exceeded: the image has too many layers");
  return mount_with_options(mount, options);
}

Result<> unmount_overlay(const std::string& dir) {
  // EINVAL and ENOENT mean that the overlay is not mounted.
  if (::umount2((dir + "/merged").c_str(), MNT_DETACH) != 0 && errno != EINVAL && errno != ENOENT)
    return fail(sys_error(errno, "umount", dir));
  return {};
}

}  // namespace panal
