// The temporary directory of one build, <data>/builds/<id>, which holds its context, downloads and mounts.
// remove() unmounts and deletes whatever is left in it, so a step that fails need not clean up.
#pragma once
#include "builder/deps.h"

namespace panal {

class BuildWorkspace {
 public:
  explicit BuildWorkspace(BuildDeps& deps) : deps_(deps) {}

  Result<> create();
  Task<void> remove();

  // Returns an unused path whose name starts with `kind`.
  std::string new_path(const std::string& kind) { return dir_ + "/" + kind + std::to_string(++path_count_); }
  Result<std::string> new_dir(const std::string& kind, int mode);
  // Mounts an image, or an empty root if `id` is "". Returns the mount directory; see rootfs_of().
  Task<Result<std::string>> mount_image(std::string id,
                                        LayerStore::IdMapping ids = LayerStore::IdMapping::kAsStored);
  // Frees a mount directory early, in the background. remove() tries again if that fails.
  void unmount_image(std::string mount_dir);
  // Runs a cleanup that the next step need not wait for. remove() waits for it.
  void clean_up_in_background(Task<void> cleanup) { cleanups_.spawn(std::move(cleanup)); }
  static std::string rootfs_of(const std::string& mount_dir) { return mount_dir + "/merged"; }
  // Combines several roots into one tree. Each key is the subdirectory for its root; the key "" makes that
  // root the whole tree.
  Result<RootfsView> combine_roots(const std::map<std::string, std::string>& roots);

 private:
  BuildDeps& deps_;
  std::string dir_;
  int path_count_ = 0;
  Scope cleanups_;
};

// Unmounts everything in a build's directory and removes it.
Task<void> remove_build_dir(BuildDeps& deps, std::string dir);

}  // namespace panal
