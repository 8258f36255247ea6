#include "sys/layers/id_mapping.h"

#include <fcntl.h>
#include <sys/mount.h>

#include "base/fd.h"
#include "sys/layers/volume_mounts.h"
#include "sys/process/user_namespace.h"

namespace panal {

// Mounts `source` on `target` with the owners mapped as in the user namespace at the path `user_ns`.
static Result<> mount_mapped(const std::string& source, const std::string& user_ns,
                             const std::string& target) {
  const Fd ns(::open(user_ns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!ns) return fail(sys_error(errno, "open", user_ns));
  const Fd tree(::open_tree(AT_FDCWD, source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  if (!tree) return fail(sys_error(errno, "open_tree", source));
  mount_attr attributes{
      .attr_set = MOUNT_ATTR_IDMAP, .propagation = MS_PRIVATE, .userns_fd = static_cast<uint64_t>(ns.get())};
  if (::mount_setattr(tree.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0)
    return fail(Code::kUnsupported,
                "userns-remap requires a data root on a filesystem that supports "
                "ID-mapped mounts (ext4, xfs, btrfs): " +
                    sys_error(errno, "mount_setattr", source).message);
  if (::move_mount(tree.get(), "", AT_FDCWD, target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return fail(sys_error(errno, "move_mount", target));
  return {};
}

// Briefly covers the mapped data root with an overlay. It is read-only, so that this works on a full disk.
static Result<> probe_mapped_overlay(const std::string& view) {
  const std::string options = "lowerdir=" + view + "/layers:" + view + "/blobs";
  if (::mount("overlay", view.c_str(), "overlay", MS_RDONLY, options.c_str()) != 0)
    return fail(Code::kUnsupported,
                "userns-remap requires overlayfs on ID-mapped mounts, which Linux 5.19 added: " +
                    sys_error(errno, "mount overlay", view).message);
  if (::umount2(view.c_str(), MNT_DETACH) != 0) return fail(sys_error(errno, "umount", view));
  return {};
}

Result<> IdMappedRoot::mount(const IdMap& ids, const std::string& dir) {
  // `user` pins a user namespace that has the ID map, and `view` is the mount point of the mapped data root.
  const std::string user = dir + "/user";
  const std::string view = dir + "/view";
  // An earlier daemon may have used another map. Running containers keep their mounts.
  TRYV(unmount_all(view));
  TRYV(unmount_all(user));
  if (ids.empty()) return {};

  TRYV(make_dirs(dir, 0700));
  TRYV(make_dirs(view, 0700));
  if (auto created = create_user_namespace(ids, "", user, ""); !created)
    return fail(wrap("userns-remap", created.error()));
  TRYV(mount_mapped(root_, user, view));
  TRYV(probe_mapped_overlay(view));
  id_map_ = ids;
  mapped_root_ = view;
  return {};
}

std::string IdMappedRoot::mapped_path(const std::string& path) const {
  if (mapped_root_.empty() || !path.starts_with(root_ + "/")) return path;
  return mapped_root_ + path.substr(root_.size());
}

}  // namespace panal
