// Implements `docker diff` by comparing a container's overlayfs upper directory with its lower layers. Files
// are compared by their metadata, including the size and mtime, and never by their content. See
// Documentation/filesystems/overlayfs.rst in the kernel for whiteouts and opaque directories.
//
// Docker keeps the mount points of its own files in a separate layer. Here the runtime creates them in the
// upper directory, so they are treated as unchanged.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <set>

#include "base/in_root.h"
#include "base/json.h"
#include "base/text.h"
#include "image/overlay.h"
#include "unpack/commands.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

constexpr std::array<const char*, 11> kRuntimeMountPoints = {
    "/.dockerenv",   "/dev",       "/dev/console",     "/dev/pts", "/dev/shm", "/etc",
    "/etc/hostname", "/etc/hosts", "/etc/resolv.conf", "/proc",    "/sys"};

enum class ChangeKind { kModified, kAdded, kDeleted };  // the values of the Engine API

bool is_whiteout(const struct stat& info) { return S_ISCHR(info.st_mode) && info.st_rdev == makedev(0, 0); }
bool is_opaque(int fd) { return read_attribute(fd, overlay_attribute("opaque").c_str()) == "y"; }

bool is_same_time(const timespec& a, const timespec& b) {  // an archive may have truncated the fraction
  return a.tv_sec == b.tv_sec && (a.tv_nsec == b.tv_nsec || a.tv_nsec == 0 || b.tv_nsec == 0);
}

bool has_different_metadata(const struct stat& a, const struct stat& b) {
  if (a.st_mode != b.st_mode || a.st_uid != b.st_uid || a.st_gid != b.st_gid || a.st_rdev != b.st_rdev)
    return true;
  return !S_ISDIR(a.st_mode) && (a.st_size != b.st_size || !is_same_time(a.st_mtim, b.st_mtim));
}

class Differ {
 public:
  explicit Differ(std::vector<Fd> layers) : layers_(std::move(layers)) {}
  Result<> print_all();

 private:
  // The entry at one path in the lower layers. `layer_indexes` lists the layers whose directories are merged
  // there, topmost first.
  struct LowerEntry {
    bool exists = false;
    size_t layer = 0;  // the topmost layer that has the entry
    struct stat info{};
    std::vector<size_t> layer_indexes;
  };
  LowerEntry find_lower_entry(const std::vector<size_t>& layer_indexes, const std::string& path) const;
  Result<std::set<std::string>> list_lower_names(const std::vector<size_t>& layer_indexes,
                                                 const std::string& path) const;
  Result<> compare_directory(int upper, const std::string& path, const LowerEntry& lower_entry, bool opaque,
                             int depth);
  Result<> compare_entry(int upper, const std::string& name, const std::string& path,
                         const LowerEntry& lower_entry, bool parent_opaque, int depth);
  bool has_different_capability(int fd, const LowerEntry& lower_entry, const std::string& path) const;
  Result<> emit_change(ChangeKind kind, const std::string& path);
  Result<> flush();

  std::vector<Fd> layers_;                    // topmost first
  std::vector<std::string> pending_parents_;  // ancestors that are reported only if a change follows
  std::string out_;
  bool has_output_ = false;
};

// Appends the change to the JSON array, after its unreported parents, which count as modified.
Result<> Differ::emit_change(ChangeKind kind, const std::string& path) {
  const auto append = [this](ChangeKind k, const std::string& p) {
    out_ += has_output_ ? ",{\"Path\":" : "[{\"Path\":";
    out_ += dump(Json(to_utf8(p))) + ",\"Kind\":" + std::to_string(static_cast<int>(k)) + "}";
    has_output_ = true;
  };
  for (const auto& p : std::exchange(pending_parents_, {})) append(ChangeKind::kModified, p);
  append(kind, path);
  return out_.size() < (1 << 16) ? Result<>{} : flush();
}

Result<> Differ::flush() { return write_all(1, std::exchange(out_, {})); }

// Returns what overlayfs would show at `path` if there were only the lower layers `layer_indexes`. The
// parents of `path` are real directories in each of them, and layers are immutable, so the lookup follows no
// symlink.
Differ::LowerEntry Differ::find_lower_entry(const std::vector<size_t>& layer_indexes,
                                            const std::string& path) const {
  LowerEntry found;
  for (const size_t n : layer_indexes) {
    struct stat info;
    // Skipping the leading slash makes the path relative to the layer.
    if (::fstatat(layers_[n].get(), path.c_str() + 1, &info, AT_SYMLINK_NOFOLLOW) != 0) continue;
    // As in overlayfs, only directories are merged. A whiteout, any other file or an opaque directory hides
    // the layers below it.
    if (is_whiteout(info)) break;
    if (found.exists && !S_ISDIR(info.st_mode)) break;
    if (!found.exists) {
      found.exists = true;
      found.layer = n;
      found.info = info;
    }
    if (!S_ISDIR(info.st_mode)) break;
    found.layer_indexes.push_back(n);
    const Fd dir(
        ::openat(layers_[n].get(), path.c_str() + 1, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (dir && is_opaque(dir.get())) break;
  }
  return found;
}

// Returns the names that the directory `path` has in any of the layers, including those of whiteouts.
Result<std::set<std::string>> Differ::list_lower_names(const std::vector<size_t>& layer_indexes,
                                                       const std::string& path) const {
  std::set<std::string> out;
  for (const size_t n : layer_indexes) {
    const Fd dir(::openat(layers_[n].get(), path == "/" ? "." : path.c_str() + 1,
                          O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!dir) return fail(sys_error(errno, "open", path));
    TRY(const auto names, list_names(dir.get()));
    out.insert(names.begin(), names.end());
  }
  return out;
}

// Returns whether the file capabilities of the upper file `fd` differ from those of the lower file.
bool Differ::has_different_capability(int fd, const LowerEntry& lower_entry, const std::string& path) const {
  const Fd before(
      ::openat(layers_[lower_entry.layer].get(), path.c_str() + 1, O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  return read_attribute(fd, "security.capability") !=
         (before ? read_attribute(before.get(), "security.capability") : "");
}

// Reports the entry `name` of the upper directory `upper` if it was added, modified or deleted, and descends
// into it if it is a directory. `lower_entry` is what the lower layers have at the same `path`.
Result<> Differ::compare_entry(int upper, const std::string& name, const std::string& path,
                               const LowerEntry& lower_entry, bool parent_opaque, int depth) {
  struct stat info;
  if (::fstatat(upper, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return {};  // removed concurrently
  if (is_whiteout(info)) return lower_entry.exists ? emit_change(ChangeKind::kDeleted, path) : Result<>{};
  Fd fd;
  if (S_ISDIR(info.st_mode) || S_ISREG(info.st_mode)) {
    TRY(fd, open_entry(upper, name, info));
    if (!fd) return {};
  }
  // An empty file or a directory that the runtime has created as a mount point is not reported as added.
  const bool is_mount_point = !lower_entry.exists &&
                              (S_ISDIR(info.st_mode) || (S_ISREG(info.st_mode) && info.st_size == 0)) &&
                              std::ranges::find(kRuntimeMountPoints, path) != kRuntimeMountPoints.end();
  const bool changed = lower_entry.exists &&
                       (has_different_metadata(info, lower_entry.info) ||
                        (S_ISREG(info.st_mode) && has_different_capability(fd.get(), lower_entry, path)));
  const bool reported = changed || (!lower_entry.exists && !is_mount_point);
  if (reported) TRYV(emit_change(lower_entry.exists ? ChangeKind::kModified : ChangeKind::kAdded, path));
  if (!S_ISDIR(info.st_mode)) return {};
  // An unchanged directory is reported as modified only if emit_change() is called for something inside it.
  if (!reported) pending_parents_.push_back(path);
  // Overlayfs marks only the top of a replaced tree as opaque, but hides the lower entries at every depth.
  TRYV(compare_directory(fd.get(), path, lower_entry, parent_opaque || is_opaque(fd.get()), depth + 1));
  if (!pending_parents_.empty() && pending_parents_.back() == path) pending_parents_.pop_back();
  return {};
}

// Reports the changes inside the directory `path`, in the order of their names. `upper` is its descriptor.
Result<> Differ::compare_directory(int upper, const std::string& path, const LowerEntry& lower_entry,
                                   bool opaque, int depth) {
  if (depth > kMaxDepth) return fail(Code::kInvalid, "directories are nested too deeply");
  TRY(const auto names, list_names(upper));
  std::map<std::string, bool> all;  // whether each name is in the upper directory
  for (const auto& name : names) all[name] = true;
  // An opaque directory hides the lower entries, so those that it lacks are deleted.
  if (opaque && !lower_entry.layer_indexes.empty()) {
    TRY(const auto hidden, list_lower_names(lower_entry.layer_indexes, path));
    for (const auto& name : hidden) all.try_emplace(name, false);
  }
  for (const auto& [name, is_upper] : all) {
    const std::string child_path = path == "/" ? "/" + name : path + "/" + name;
    const LowerEntry child = find_lower_entry(lower_entry.layer_indexes, child_path);
    TRYV(is_upper       ? compare_entry(upper, name, child_path, child, opaque, depth)
         : child.exists ? emit_change(ChangeKind::kDeleted, child_path)
                        : Result<>{});
  }
  return {};
}

Result<> Differ::print_all() {
  const Fd upper(::open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!upper) return fail(sys_error(errno, "open", "/"));
  LowerEntry all{.exists = true};
  for (size_t n = 0; n < layers_.size(); ++n) all.layer_indexes.push_back(n);
  TRYV(compare_directory(upper.get(), "/", all, /*opaque=*/false, /*depth=*/0));
  // As in Docker, a container without changes yields null instead of an empty array.
  out_ += has_output_ ? "]\n" : "null\n";
  return flush();
}

}  // namespace

Result<> print_changes(const TreeJob& job) {
  std::vector<Fd> layers;
  for (auto it = job.layers.rbegin(); it != job.layers.rend(); ++it) {
    TRY(Fd layer, open_root(*it));
    layers.push_back(std::move(layer));
  }
  TRYV(enter_sandbox({.root = job.root, .read_only = true}, XattrAccess::kTrusted));
  return Differ(std::move(layers)).print_all();
}

}  // namespace panal
