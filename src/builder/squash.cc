#include "builder/squash.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/text.h"
#include "engine/images/commit.h"
#include "image/overlay.h"

namespace panal {

namespace {

constexpr size_t kMaxAttributeBytes = 64 << 10;  // the kernel's limit for a value and for a list of names

std::optional<struct stat> try_lstat(const std::string& path) {
  struct stat info{};
  if (path.empty() || ::lstat(path.c_str(), &info) != 0) return std::nullopt;
  return info;
}

bool is_directory(const std::optional<struct stat>& info) { return info && S_ISDIR(info->st_mode); }
// Overlayfs marks a deleted entry with the character device 0/0.
bool is_whiteout(const struct stat& info) { return S_ISCHR(info.st_mode) && info.st_rdev == 0; }
// An opaque directory hides the directories of the same name in lower layers.
bool is_opaque(const std::string& path) {
  return ::lgetxattr(path.c_str(), overlay_attribute("opaque").c_str(), nullptr, 0) > 0;
}

// Copies a directory's owner, mode, times and extended attributes, except those of overlayfs.
Result<> copy_metadata(const std::string& from, const struct stat& info, const std::string& to) {
  if (::chown(to.c_str(), info.st_uid, info.st_gid) != 0 || ::chmod(to.c_str(), info.st_mode & 07777) != 0)
    return fail(sys_error(errno, "chown", to));
  std::string names(kMaxAttributeBytes, '\0');
  const ssize_t length = ::llistxattr(from.c_str(), names.data(), names.size());
  names.resize(static_cast<size_t>(std::max<ssize_t>(length, 0)));
  for (const auto& name : split(names, '\0')) {
    if (name.empty() || is_overlay_attribute(name)) continue;
    std::string value(kMaxAttributeBytes, '\0');
    const ssize_t size = ::lgetxattr(from.c_str(), name.c_str(), value.data(), value.size());
    if (size < 0 || ::lsetxattr(to.c_str(), name.c_str(), value.data(), static_cast<size_t>(size), 0) != 0)
      return fail(sys_error(errno, "setxattr", to));
  }
  const timespec times[] = {info.st_mtim, info.st_mtim};
  if (::utimensat(AT_FDCWD, to.c_str(), times, 0) != 0) return fail(sys_error(errno, "utimensat", to));
  return {};
}

// Applies the directory `from` of a layer to `to`, both in overlayfs format. Files are hard-linked, and no
// symlink is followed. `base` is the same directory in the base image, or empty if nothing of it is visible.
Result<> merge_layer_dir(const std::string& from, const std::string& to, const std::string& base) {
  TRY(const auto names, list_dir(from));
  for (const auto& name : names) {
    const std::string source = from + "/" + name;
    const std::string target = to + "/" + name;
    const std::string base_path = base.empty() ? "" : base + "/" + name;
    const auto info = try_lstat(source);
    if (!info) return fail(sys_error(errno, "lstat", source));
    const auto existing = try_lstat(target);
    const auto in_base = try_lstat(base_path);

    // Two directories are merged unless the upper one is opaque. Anything else replaces what earlier layers
    // left.
    const bool replaces = !is_directory(info) || is_opaque(source) || (existing && !is_directory(existing));
    if (replaces && existing) TRYV(remove_tree(target));
    if (!is_directory(info)) {
      // A whiteout is needed only to hide an entry of the base image.
      if (is_whiteout(*info) && !in_base) continue;
      if (::link(source.c_str(), target.c_str()) != 0) return fail(sys_error(errno, "link", target));
      continue;
    }

    if (::mkdir(target.c_str(), 0700) != 0 && errno != EEXIST) return fail(sys_error(errno, "mkdir", target));
    // A directory that replaces earlier content must also hide that of the base image, so it becomes opaque.
    if (replaces && is_directory(in_base) &&
        ::lsetxattr(target.c_str(), overlay_attribute("opaque").c_str(), "y", 1, 0) != 0)
      return fail(sys_error(errno, "setxattr", target));
    TRYV(merge_layer_dir(source, target, is_directory(in_base) && !is_opaque(target) ? base_path : ""));
    TRYV(copy_metadata(source, *info, target));
  }
  return {};
}

}  // namespace

Task<Result<std::string>> squash_image(BuildDeps& deps, SquashJob job) {
  CO_TRY(const Image* image, deps.images.find(job.image_id));
  ImageCommitOptions commit;
  commit.parent = job.base_id;
  commit.config = image->config;
  commit.author = image->author;
  commit.platform = platform_of(*image);
  commit.created = job.created;
  commit.comment = "create new from " + job.image_id;
  size_t base_steps = 0;
  if (!job.base_id.empty()) {
    CO_TRY(const Image* base, deps.images.find(job.base_id));
    commit.chain_ids = base->chain_ids;
    commit.comment = "merge " + job.image_id + " to " + job.base_id;
    base_steps = base->history.size();
  }
  // The merged steps stay in the history, but no longer have layers of their own.
  for (size_t i = base_steps; i < image->history.size(); ++i) {
    commit.preceding_history.push_back(image->history[i]);
    commit.preceding_history.back().empty_layer = true;
  }

  std::vector<std::string> layers;
  const std::vector<int64_t> numbers = deps.images.layers().numbers(*image);
  for (size_t i = commit.chain_ids.size(); i < numbers.size(); ++i)
    layers.push_back(deps.layers.layer_dir(numbers[i]));
  const auto merge_all = [&]() -> Result<> {
    TRYV(make_dirs(job.directory, 0755));
    for (const auto& layer : layers) TRYV(merge_layer_dir(layer, job.directory, job.base_root));
    return {};
  };
  CO_TRYV(co_await blocking(deps.loop, merge_all, Lane::kLong));

  const auto write_layer = [&](Sink sink) {
    return deps.files.export_layer(job.directory, std::nullopt, std::move(sink));
  };
  ImageCommitter committer(deps.loop, deps.images, deps.layers);
  co_return co_await committer.commit(std::move(commit), write_layer);
}

}  // namespace panal
