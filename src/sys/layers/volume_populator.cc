#include "sys/layers/volume_populator.h"

#include <fcntl.h>

#include <filesystem>

#include "base/fd.h"
#include "base/in_root.h"

namespace panal {

// A marker file exists next to the volume during the copy, so that an interrupted copy is not mistaken for
// the user's data.
static std::string copy_marker_path(const std::string& target) {
  const size_t slash = target.rfind('/');
  return target.substr(0, slash + 1) + ".filling-" + target.substr(slash + 1);
}

// A marker that remains would make the next start delete the volume's data.
static Result<> remove_marker(const std::string& marker) {
  if (::unlink(marker.c_str()) != 0) return fail(sys_error(errno, "unlink", marker));
  return {};
}

static Result<> empty_directory(const std::string& dir) {
  TRY(const auto names, list_dir(dir));
  for (const auto& name : names) TRYV(remove_tree(dir + "/" + name));
  return {};
}

// Returns whether the volume is to be populated, and then creates the marker.
static Result<bool> begin_copy(const std::string& root, const std::string& path, const std::string& target) {
  const std::string marker = copy_marker_path(target);
  // An earlier copy was interrupted, so the volume holds only its partial files.
  if (exists(marker)) {
    TRYV(empty_directory(target));
    TRYV(remove_marker(marker));
  }
  std::error_code error;
  // A volume that has data, or that cannot be read, is left as it is.
  if (!std::filesystem::is_empty(target, error) || error) return false;
  TRY(const Fd root_fd, open_root(root));
  if (!open_in_root(root_fd.get(), path, O_PATH | O_DIRECTORY))
    return false;  // The image has no such directory.
  TRYV(write_file(marker, ""));
  return true;
}

// Containers that share a new volume may start at the same time. Each waits for the first one's copy.
Task<Result<>> VolumePopulator::populate(std::string root, std::string path, std::string target) {
  while (!populating_.insert(target).second) (void)co_await populated_.wait(loop_);
  auto done = co_await populate_if_empty(std::move(root), std::move(path), target);
  populating_.erase(target);
  populated_.notify(loop_);
  co_return done;
}

// The volume may be on a share. It takes at most one thread at a time.
Task<Result<>> VolumePopulator::populate_if_empty(std::string root, std::string path, std::string target) {
  const auto begin = [&] { return begin_copy(root, path, target); };
  CO_TRY(const bool is_needed, co_await blocking(loop_, begin, Lane::kShare));
  if (!is_needed) co_return Result<>{};

  const auto copied = co_await copy_(root, path, target);
  // If the partial copy cannot be removed, the marker remains, and the next start tries again.
  const auto end = [&] {
    return copied || empty_directory(target) ? remove_marker(copy_marker_path(target)) : Result<>{};
  };
  CO_TRYV(co_await blocking(loop_, end, Lane::kShare));
  if (!copied)
    co_return fail(Code::kInternal, "copy " + path + " into the volume: " + copied.error().message);
  co_return Result<>{};
}

}  // namespace panal
