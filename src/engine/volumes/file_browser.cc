#include "engine/volumes/file_browser.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>

#include <algorithm>
#include <climits>

#include "base/in_root.h"

namespace panal {

static constexpr int64_t kVolumeChunkBytes = 1 << 20;

namespace {

// An O_PATH descriptor, which has no effect on a device or a FIFO.
struct VolumeHandle {
  Fd fd;
  struct stat info{};
};

struct VolumeChunk {
  std::string data;
  ino_t inode = 0;
  int64_t file_bytes = 0;
};

}  // namespace

// A symlink at the end of the path is opened itself.
static Result<VolumeHandle> open_beneath(int directory, const std::string& path) {
  const std::string relative = path.substr(std::min(path.find_first_not_of('/'), path.size()));
  VolumeHandle handle{open_resolved(directory, relative, O_PATH | O_NOFOLLOW,
                                    RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV)};
  if (handle.fd && ::fstat(handle.fd.get(), &handle.info) == 0) return handle;
  if (errno == ELOOP) return fail(Code::kInvalid, path + " leads through a symbolic link");
  if (errno == EXDEV) return fail(Code::kInvalid, path + " leads out of the volume");
  Error error = sys_error(errno, "open", path);
  if (errno == ENOTDIR || errno == ENAMETOOLONG) error.code = Code::kInvalid;
  return fail(std::move(error));
}

// Opens a directory or a regular file for reading, and fails for any other type than `type`.
static Result<VolumeHandle> open_for_reading(const std::string& root, const std::string& path, mode_t type) {
  TRY(const Fd directory, open_root(root));
  TRY(const VolumeHandle found, open_beneath(directory.get(), path));
  if ((found.info.st_mode & S_IFMT) != type)
    return fail(Code::kInvalid, path + (type == S_IFDIR ? " is not a directory" : " is not a regular file"));
  // Reopening the descriptor instead of the path guarantees that this is the file that was checked.
  Fd fd(::open(("/proc/self/fd/" + std::to_string(found.fd.get())).c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", path));
  return VolumeHandle{std::move(fd), found.info};
}

static VolumeEntry describe_volume_entry(std::string name, const VolumeHandle& handle) {
  const struct stat& info = handle.info;
  // A file may have any time, but WallTime ends in the year 2262.
  const auto seconds = std::clamp<int64_t>(info.st_mtim.tv_sec, 0, WallTime::max().time_since_epoch() / 1s);
  VolumeEntry entry{.name = std::move(name),
                    .info = {info.st_mode, info.st_uid, info.st_gid, info.st_size},
                    .modified = WallTime(std::chrono::seconds(seconds))};
  if (!entry.info.is_symlink()) return entry;
  std::string target(PATH_MAX, '\0');
  const ssize_t length = ::readlinkat(handle.fd.get(), "", target.data(), target.size());
  entry.link_target = target.substr(0, static_cast<size_t>(std::max<ssize_t>(length, 0)));
  return entry;
}

static Result<VolumeListing> read_volume_directory(const std::string& root, const std::string& path,
                                                   size_t limit) {
  TRY(VolumeHandle handle, open_for_reading(root, path, S_IFDIR));
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(handle.fd.get()), ::closedir);
  if (!directory) return fail(sys_error(errno, "opendir", path));
  const int fd = handle.fd.release();

  VolumeListing listing;
  while (!listing.is_truncated) {
    errno = 0;
    const dirent* next = ::readdir(directory.get());
    if (!next && errno != 0) return fail(sys_error(errno, "readdir", path));
    if (!next) break;
    const std::string name = next->d_name;
    if (name == "." || name == "..") continue;
    const auto found = open_beneath(fd, name);
    if (!found && found.error().code == Code::kNotFound) continue;  // It has just been removed.
    if (listing.entries.size() == limit)
      listing.is_truncated = true;
    else
      listing.entries.push_back(found ? describe_volume_entry(name, *found) : VolumeEntry{name});
  }
  std::ranges::sort(listing.entries, {}, [](const VolumeEntry& entry) {
    return std::pair(!entry.info.is_directory(), std::string_view(entry.name));
  });
  return listing;
}

Task<Result<VolumeListing>> list_volume_directory(Shares& shares, std::string root, std::string path,
                                                  size_t limit) {
  const auto list = [root, path, limit](HostFiles&) { return read_volume_directory(root, path, limit); };
  co_return co_await shares.access_all({UserPath(root)}, list);
}

static Result<VolumeChunk> read_volume_chunk(const std::string& root, const std::string& path,
                                             int64_t offset) {
  TRY(const VolumeHandle file, open_for_reading(root, path, S_IFREG));
  std::string data(static_cast<size_t>(std::clamp<int64_t>(file.info.st_size - offset, 0, kVolumeChunkBytes)),
                   '\0');
  const ssize_t length = ::pread(file.fd.get(), data.data(), data.size(), offset);
  if (length < 0) return fail(sys_error(errno, "read", path));
  data.resize(static_cast<size_t>(length));
  return VolumeChunk{std::move(data), file.info.st_ino, file.info.st_size};
}

Task<Result<>> read_volume_file(Shares& shares, std::string root, std::string path, Sink sink) {
  const auto read_at = [&](int64_t offset) {
    return shares.access(UserPath(root), [path, offset](HostFiles&, const std::string& directory) {
      return read_volume_chunk(directory, path, offset);
    });
  };
  CO_TRY(const VolumeChunk first, co_await read_at(0));
  CO_TRYV(co_await sink(first.data));
  for (int64_t offset = std::ssize(first.data); offset < first.file_bytes;) {
    CO_TRY(VolumeChunk chunk, co_await read_at(offset));
    if (chunk.inode != first.inode || chunk.data.empty())
      co_return fail(Code::kConflict, path + " was replaced or truncated while it was read");
    chunk.data.resize(std::min(chunk.data.size(), static_cast<size_t>(first.file_bytes - offset)));
    CO_TRYV(co_await sink(chunk.data));
    offset += std::ssize(chunk.data);
  }
  co_return Result<>{};
}

}  // namespace panal
