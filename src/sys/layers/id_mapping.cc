// Implements userns-remap with one ID-mapped mount of the data root. The overlays of remapped containers are
// built on that mount, so no owner changes on disk. Only root may enter its directory, because the mount
// gives the remapped users root's access.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "base/fd.h"
#include "sys/layers/disk_layer_store.h"
#include "sys/process/user_namespace.h"

namespace panal {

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
                "userns-remap requires Linux 5.19 or later and a data root on a filesystem that supports "
                "ID-mapped mounts (ext4, xfs, btrfs): " +
                    sys_error(errno, "mount_setattr", source).message);
  if (::move_mount(tree.get(), "", AT_FDCWD, target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return fail(sys_error(errno, "move_mount", target));
  return {};
}

Result<> DiskLayerStore::map_ids(const IdMap& ids, const std::string& dir) {
  const std::string user = dir + "/user", view = dir + "/view";
  // An earlier daemon may have used another map. Running containers keep their mounts.
  TRYV(unmount(view));
  TRYV(unmount(user));
  if (ids.empty()) return {};
  TRYV(make_dirs(dir, 0700));
  TRYV(make_dirs(view, 0700));
  if (auto created = create_user_namespace(ids, "", user, ""); !created)
    return fail(wrap("userns-remap", created.error()));
  TRYV(mount_mapped(root_, user, view));
  id_map_ = ids;
  mapped_root_ = view;
  return {};
}

const IdMap& DiskLayerStore::id_map_for(IdMapping ids) const {
  static const IdMap kNone;
  return ids == IdMapping::kMapped ? id_map_ : kNone;
}

std::string DiskLayerStore::mapped_path(const std::string& path) const {
  return mapped_root_.empty() || !path.starts_with(root_ + "/") ? path
                                                                : mapped_root_ + path.substr(root_.size());
}

}  // namespace panal
