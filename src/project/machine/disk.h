// The files of a machine, as the code for projects reads and writes them. All paths are absolute.
//
// A version names a file's content: a letter for its kind, and the SHA-256 of its bytes or of a link's
// target. An empty one stands for no file.
#pragma once
#include <functional>
#include <optional>

#include "base/fd.h"
#include "base/time.h"

namespace panal::project {

constexpr size_t kMaxFileBytes = 64 << 20;

enum class FileKind : char { kRegular = 'f', kExecutable = 'x', kLink = 'l' };
inline FileKind kind_of(const std::string& version) { return static_cast<FileKind>(version.front()); }
inline std::string digest_of(const std::string& version) { return version.substr(1); }
inline bool is_link(const std::string& version) { return version.starts_with('l'); }
// The version of whatever Panal can neither send nor keep, such as a directory or a very large file.
inline const std::string kOpaqueVersion = "?";

enum class FileType { kAbsent, kRegular, kDirectory, kLink, kOther };  // The last includes the unreadable.

struct FileStatus {
  FileType type = FileType::kAbsent;
  uint32_t mode = 0, uid = 0, gid = 0;
  uint64_t size = 0, device = 0, inode = 0;
  WallTime modified = {};

  bool exists() const { return type != FileType::kAbsent; }
  bool is_directory() const { return type == FileType::kDirectory; }
  bool is_private() const { return type == FileType::kRegular && (mode & 0004) == 0; }
  bool is_same(const FileStatus& other) const { return device == other.device && inode == other.inode; }
};

struct FileAccess {
  uint32_t mode = 0644;
  std::optional<uint32_t> uid = {}, gid = {};  // By default, they are those of the file's directory.
};

using ByteSink = std::function<Result<>(std::string_view)>;
using ByteSource = std::function<Result<>(const ByteSink&)>;
enum class LockMode { kExclusive, kShared, kExclusiveIfFree };

class Disk {
 public:
  virtual ~Disk() = default;

  // Follows no link at the end of the path.
  virtual FileStatus status(const std::string& path) const = 0;
  // Follows all links, as a process with this root would.
  virtual FileStatus status_in(const std::string& root, const std::string& path) const = 0;
  // Returns at most `limit` of the directory's names, sorted.
  virtual Result<std::vector<std::string>> list(const std::string& path, size_t limit) const = 0;
  // Follows links. Fails with kConflict for a directory.
  virtual Result<> read(const std::string& path, const ByteSink& sink) const = 0;
  // Reads a regular file below a root that a container may be changing.
  virtual Result<std::string> read_in(const std::string& root, const std::string& path,
                                      size_t limit_bytes) const = 0;
  // Returns an empty string unless the path is a link.
  virtual std::string read_link(const std::string& path) const = 0;
  // Returns an empty string if the user is unknown.
  virtual std::string find_home(uint32_t uid) const = 0;
  // Returns a text that is equal for two processes only if both see the same directory.
  virtual std::string identify(const std::string& directory) const = 0;

  // These two change a file of a project, and follow no link out of `root`. The first is atomic. An existing
  // file keeps its mode and owner, and a new directory belongs to the owner of its parent.
  virtual Result<> write(const std::string& root, const std::string& path, FileKind kind,
                         const ByteSource& content, const FileAccess& new_access) = 0;
  virtual Result<> remove(const std::string& root, const std::string& path) = 0;
  // Atomically writes a file that only root can read, and creates its directories.
  virtual Result<> save(const std::string& path, const ByteSource& content) = 0;
  virtual Result<> make_directory(const std::string& path, int mode) = 0;
  // Its parent must exist, and it must not.
  virtual Result<> make_owned_directory(const std::string& path, const FileAccess& access) = 0;
  virtual Result<> remove_all(const std::string& path) = 0;
  // Creates the directory. The lock lasts as long as the descriptor.
  virtual Result<Fd> lock(const std::string& directory, LockMode mode) = 0;

  FileStatus target_status(const std::string& path) const { return status_in("/", path); }
  bool exists(const std::string& path) const { return target_status(path).exists(); }
  // Fails past 16 MiB by default, like the loader of `panal compose`.
  Result<std::string> read_text(const std::string& path, size_t limit_bytes = 16 << 20) const;
  // Returns the bytes of a file, or the target of a link.
  ByteSource content_of(const std::string& path) const;
  // An empty directory counts as absent.
  std::string read_version(const std::string& path) const;
  // Returns the nearest directory that has `.git`, or an empty string.
  std::string find_repository(const std::string& directory) const;

  enum class Walk { kEnter, kSkip, kStop };
  using Visitor = std::function<Walk(const std::string& path, const FileStatus& status)>;
  // Visits the path and what is below it, level by level, and follows only a link at the path itself. Returns
  // false if it was stopped, or has met more than `limit` entries or a directory that it cannot read.
  bool walk(const std::string& path, size_t limit, const Visitor& visit) const;
};

// The text must outlive the result.
ByteSource bytes_of(std::string_view text);
// Git cannot track an empty directory, so people put such a file in it.
bool is_placeholder(const std::string& path);

// Returns the path without the links that it has below `root`, and adds those to `links`. `read_link` is as
// in Disk.
std::string resolve_links(const std::string& root, std::string path,
                          const std::function<std::string(const std::string&)>& read_link,
                          std::vector<std::string>* links = nullptr);

// Returns the keys of a map that are the path or below it.
template <class Map>
std::vector<std::string> list_below(const Map& map, const std::string& path) {
  std::vector<std::string> paths;
  if (map.contains(path)) paths.push_back(path);
  for (auto entry = map.lower_bound(path + "/"); entry != map.end() && entry->first.starts_with(path + "/");
       ++entry)
    paths.push_back(entry->first);
  return paths;
}

}  // namespace panal::project
