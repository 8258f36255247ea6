// The host's file system as the container engine uses it: small files that need no sync, directories, device
// nodes and /proc. sys/disk implements it with system calls, and tests use io/host_files_test.h.
//
// Every call blocks and may run on any thread. Paths that users name go through io/shares.h. An error names
// the system call and the path. A missing file is kNotFound, and a file that must not exist yet is kConflict.
#pragma once
#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

struct FileInfo {
  uint32_t mode = 0;  // the type and the permissions, as in st_mode
  uint32_t uid = 0, gid = 0;
  int64_t size_bytes = 0;
  int64_t device_major = 0, device_minor = 0;

  bool is_directory() const { return S_ISDIR(mode); }
  bool is_regular() const { return S_ISREG(mode); }
  bool is_symlink() const { return S_ISLNK(mode); }
  uint32_t permissions() const { return mode & 07777; }
};

struct MountedFileSystem {
  std::string device = {};       // MAJOR:MINOR, which all mounts of one file system have in common
  std::string mount_point = {};  // the first of those
  std::string type = {}, source = {};
};
using MountedFileSystems = std::map<std::string, MountedFileSystem>;  // the top one at each mount point

class HostFiles {
 public:
  static constexpr size_t kDefaultReadLimit = 16 << 20;
  // Whether a call acts on the target if the path is a symlink.
  enum class Symlink { kFollow, kNoFollow };

  virtual ~HostFiles() = default;

  virtual Result<FileInfo> stat(const std::string& path, Symlink symlink = Symlink::kFollow) = 0;
  // Returns the sorted names in a directory.
  virtual Result<std::vector<std::string>> list_dir(const std::string& path) = 0;
  // Reads no further than the first entry.
  virtual Result<bool> is_empty_dir(const std::string& path) = 0;
  virtual Result<std::string> read_file(const std::string& path, size_t limit_bytes = kDefaultReadLimit) = 0;
  // Returns the path with all symlinks resolved.
  virtual Result<std::string> real_path(const std::string& path) = 0;
  // Returns the target of a symlink below an untrusted `root`, or an empty string if `path` is not a symlink.
  virtual std::string read_link_in_root(const std::string& root, const std::string& path) = 0;
  // Returns whether a symlink or ".." in the relative `path` leads out of `root`.
  virtual Result<bool> escapes_root(const std::string& root, const std::string& path) = 0;

  // Writes in place and without a sync. The modes apply regardless of the umask.
  virtual Result<> write_file(const std::string& path, std::string_view data, int mode = 0600) = 0;
  virtual Result<> make_dirs(const std::string& path, int mode = 0700) = 0;
  virtual Result<> symlink(const std::string& target, const std::string& path) = 0;
  virtual Result<> chown(const std::string& path, uint32_t uid, uint32_t gid,
                         Symlink symlink = Symlink::kFollow) = 0;
  virtual Result<> chmod(const std::string& path, uint32_t mode) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove_file(const std::string& path) = 0;
  // Fails unless the directory is empty.
  virtual Result<> remove_dir(const std::string& path) = 0;
  // Does not follow symlinks, and fails at a mount point instead of entering it.
  virtual Result<> remove_tree(const std::string& path) = 0;
  // Keeps the topmost directories and small files of a tree open until the result is destroyed. They can be
  // removed meanwhile, but their blocks are freed only then. That is the slow part of a removal on a file
  // system that discards each block at once.
  virtual std::shared_ptr<void> hold_small_files(const std::string& path) = 0;

  // Returns those of "ro", "nosuid", "nodev" and "noexec" that the mount which holds `path` has. A
  // container's bind mount repeats them, so that a read-only host mount does not become writable.
  virtual Result<std::vector<std::string>> mount_flags(const std::string& path) = 0;
  // Gives a mount shared propagation.
  virtual Result<> make_mount_shared(const std::string& mount_point) = 0;
  // Touches none of the mounts. The result is never null.
  virtual std::shared_ptr<const MountedFileSystems> mounts() = 0;
  // Returns once the file system at `path` has responded, even with an error.
  virtual void probe(const std::string& path) = 0;

  // Treats a directory that cannot be read as empty. Nothing may be deleted or overwritten because of that.
  std::vector<std::string> list_dir_or_empty(const std::string& path) {
    return list_dir(path).value_or(std::vector<std::string>{});
  }
  bool exists(const std::string& path) { return stat(path).has_value(); }
  bool is_directory(const std::string& path) { return stat(path).value_or(FileInfo{}).is_directory(); }
};

}  // namespace panal
