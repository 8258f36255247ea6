#include "builder/workspace.h"

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

Task<void> remove_build_dir(BuildDeps& deps, std::string dir) {
  // An entry may be a bind mount or a mounted image, so both kinds of unmount are tried. Most entries are
  // neither, so failures are ignored.
  for (const auto& entry : list_dir_or_empty(dir)) {
    (void)deps.layers.unmount(dir + "/" + entry);
    (void)co_await deps.layers.unmount_rootfs(dir + "/" + entry);
  }
  const auto work = [dir] { return remove_tree(dir); };
  if (auto removed = co_await blocking(deps.loop, work, Lane::kLong); !removed)
    log::warn("failed to remove a build directory", {{"dir", dir}, {"error", removed.error().message}});
}

Result<> BuildWorkspace::create() {
  dir_ = deps_.dir + "/" + hex(deps_.entropy.bytes(8));
  TRYV(make_dirs(deps_.dir, 0700));
  return make_dirs(dir_, 0755);
}

Task<void> BuildWorkspace::remove() {
  co_await cleanups_.join();
  if (!dir_.empty()) co_await remove_build_dir(deps_, dir_);
}

Result<std::string> BuildWorkspace::new_dir(const std::string& kind, int mode) {
  std::string dir = new_path(kind);
  TRYV(make_dirs(dir, mode));
  return dir;
}

Task<Result<std::string>> BuildWorkspace::mount_image(std::string id, LayerStore::IdMapping ids) {
  // The layer store identifies the directory of each layer by a number.
  std::vector<int64_t> numbers;
  if (!id.empty()) {
    CO_TRY(const Image* image, deps_.images.find(id));
    numbers = deps_.images.layers().numbers(*image);
  }
  CO_TRY(const std::string dir, new_dir("root", 0700));
  CO_TRYV(
      co_await deps_.layers.mount_rootfs(dir, std::move(numbers), LayerStore::Durability::kVolatile, ids));
  co_return dir;
}

static Task<void> remove_mounted_image(LayerStore& layers, std::string mount_dir) {
  (void)co_await layers.remove_rootfs(std::move(mount_dir));
}

void BuildWorkspace::unmount_image(std::string mount_dir) {
  clean_up_in_background(remove_mounted_image(deps_.layers, std::move(mount_dir)));
}

Result<RootfsView> BuildWorkspace::combine_roots(const std::map<std::string, std::string>& roots) {
  RootfsView view;
  if (const auto single_root = roots.find(""); single_root != roots.end()) {
    view.root = single_root->second;
    return view;
  }
  view.root = new_path("combined");
  for (const auto& [dir, root] : roots) {
    TRYV(make_dirs(view.root + "/" + dir, 0755));
    view.mounts.push_back({root, "/" + dir, true});
  }
  return view;
}

}  // namespace panal
