// Writes a container's files to standard output as a tar. As in Docker, the format is POSIX pax, with sorted
// names and times in whole seconds.
#include <fcntl.h>
#include <sys/sysmacros.h>

#include <map>

#include "base/json.h"
#include "base/text.h"
#include "base/time.h"
#include "image/overlay.h"
#include "unpack/commands.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/size_limits.h"
#include "unpack/tar_writer.h"
#include "unpack/tree_walk.h"

namespace panal {
namespace {

class TreeArchiver {
 public:
  // kCapabilities keeps only security.capability, as `docker cp` does. kUserAttributes also keeps user.*.
  // kLayer additionally converts the whiteouts of an overlayfs upper directory.
  enum class Mode { kCapabilities, kUserAttributes, kLayer };
  // Modification times are clamped to `epoch`, in Unix seconds.
  explicit TreeArchiver(Mode mode, std::optional<int64_t> epoch = std::nullopt)
      : mode_(mode), epoch_(epoch) {}
  Result<> open() { return tar_.open(1); }
  // Adds the entry `name` of `dir`, recursively, under the archive path `path`.
  Result<> add(int dir, const std::string& name, const std::string& path, int depth = 0);
  Result<> add_children(int dir, const std::string& path, int depth = 0);
  Result<> close() { return tar_.close(); }

 private:
  void add_attributes(int fd, archive_entry* entry);
  Result<> add_whiteout(const std::string& path);

  Mode mode_;
  std::optional<int64_t> epoch_;
  TarWriter tar_;
  std::map<std::pair<dev_t, ino_t>, std::string> first_links_;  // the first path of each hard-linked file
};

void TreeArchiver::add_attributes(int fd, archive_entry* entry) {
  if (mode_ == Mode::kCapabilities) {
    if (const std::string value = read_attribute(fd, "security.capability"); !value.empty())
      archive_entry_xattr_add_entry(entry, "security.capability", value.data(), value.size());
    return;
  }
  for (const auto& [name, value] : read_preserved_attributes(fd))
    archive_entry_xattr_add_entry(entry, name.c_str(), value.data(), value.size());
}

// Returns true for an empty file that the runtime has created as a mount point. It is not a change by the
// container, so a layer omits it.
bool is_runtime_mount_point(const std::string& path, const struct stat& info) {
  return S_ISREG(info.st_mode) && info.st_size == 0 &&
         (path == ".dockerenv" || path == "dev/console" || path == "etc/hostname" || path == "etc/hosts" ||
          path == "etc/resolv.conf");
}

Result<> TreeArchiver::add_whiteout(const std::string& path) {
  const EntryHandle entry = new_entry();
  archive_entry_set_pathname(entry.get(), path.c_str());
  archive_entry_set_mode(entry.get(), S_IFREG | 0600);
  archive_entry_set_size(entry.get(), 0);
  return tar_.write_header(entry.get());
}

Result<> TreeArchiver::add(int dir, const std::string& name, const std::string& path, int depth) {
  // The container may be running, so an entry that disappears or changes its type is skipped.
  struct stat info;
  if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
    if (errno == ENOENT) return {};
    return fail(sys_error(errno, "stat", path));
  }
  if (S_ISSOCK(info.st_mode)) return {};  // tar cannot represent sockets
  // Overlayfs marks a deleted entry with the character device 0:0, and a layer with the file .wh.NAME.
  if (mode_ == Mode::kLayer && S_ISCHR(info.st_mode) && info.st_rdev == makedev(0, 0))
    return add_whiteout(path.substr(0, path.size() - name.size()) + ".wh." + name);
  if (mode_ == Mode::kLayer && is_runtime_mount_point(path, info)) return {};
  Fd fd;
  const EntryHandle entry = new_entry();
  if (S_ISREG(info.st_mode) || S_ISDIR(info.st_mode)) {
    TRY(fd, open_entry(dir, name, info));
    if (!fd) return {};
    add_attributes(fd.get(), entry.get());
  } else if (S_ISLNK(info.st_mode)) {
    const auto target = read_link_target(dir, name);
    if (!target) return {};
    archive_entry_set_symlink(entry.get(), target->c_str());
  }
  if (epoch_) info.st_mtim.tv_sec = std::min<time_t>(info.st_mtim.tv_sec, *epoch_);
  set_entry(entry.get(), path, info);
  // Only the first path of a file with hard links gets the content. Later ones become link entries.
  if (!S_ISDIR(info.st_mode) && info.st_nlink > 1) {
    const auto [first, is_new] = first_links_.emplace(std::pair{info.st_dev, info.st_ino}, path);
    if (!is_new) return tar_.write_hard_link(entry.get(), first->second);
  }
  TRYV(tar_.write_header(entry.get()));
  if (S_ISREG(info.st_mode)) return tar_.write_file_content(fd.get(), info.st_size, path);
  // An opaque directory hides the lower layers' content. A layer marks it with this entry.
  if (S_ISDIR(info.st_mode) && mode_ == Mode::kLayer &&
      read_attribute(fd.get(), overlay_attribute("opaque").c_str()) == "y")
    TRYV(add_whiteout(path + "/.wh..wh..opq"));
  return S_ISDIR(info.st_mode) ? add_children(fd.get(), path, depth + 1) : Result<>{};
}

Result<> TreeArchiver::add_children(int dir, const std::string& path, int depth) {
  if (depth > kMaxDepth) return fail(Code::kInvalid, "directories are nested too deeply for an archive");
  TRY(const auto names, list_names(dir));
  for (const auto& name : names)
    TRYV(add(dir, name, path.empty() ? name : path.ends_with('/') ? path + name : path + "/" + name, depth));
  return {};
}

Result<struct stat> lstat_path(const std::string& path) {
  struct stat info;
  if (::lstat(path.c_str(), &info) != 0) return fail(sys_error(errno, "lstat", path));
  return info;
}

// Prints the Engine API's stat of a path as a JSON line. "linkTarget" is the absolute path at the end of a
// chain of symlinks.
Result<> print_stat(const std::string& path, const struct stat& info) {
  std::string target;
  if (S_ISLNK(info.st_mode)) {
    const auto resolved =
        follow_links(path, [](const std::string& at) { return read_link_target(AT_FDCWD, "/" + at); });
    if (!resolved) return fail(Code::kInternal, resolved.error().message);
    target = "/" + *resolved;
  }
  const WallTime modified{std::chrono::seconds(info.st_mtim.tv_sec) +
                          std::chrono::nanoseconds(info.st_mtim.tv_nsec)};
  const JsonObject line{{"name", to_utf8(base_name(path))},
                        {"size", info.st_size},
                        {"mode", go_mode(info.st_mode)},
                        {"mtime", rfc3339(modified)},
                        {"linkTarget", to_utf8(target)}};
  return write_all(1, dump(line) + "\n");
}

}  // namespace

Result<> stat_path(const TreeJob& job, const std::string& requested_path) {
  TRYV(enter_sandbox(job));
  const std::string path = absolute_path(requested_path);
  TRY(const struct stat info, lstat_path(path));
  return print_stat(path, info);
}

Result<> get_path(const TreeJob& job, const std::string& requested_path) {
  TRYV(enter_sandbox(job));
  const std::string path = absolute_path(requested_path), base = base_name(path);
  TRY(const struct stat info, lstat_path(path));
  // A directory is archived as "." inside itself, because its path may go through a symlink or be the root.
  const bool is_dir = S_ISDIR(info.st_mode);
  const Fd dir(::open(is_dir ? path.c_str() : path.substr(0, path.rfind('/') + 1).c_str(),
                      O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path));
  TRYV(print_stat(path, info));
  TreeArchiver archiver(TreeArchiver::Mode::kCapabilities);
  TRYV(archiver.open());
  TRYV(archiver.add(dir.get(), is_dir ? "." : base, base));
  return archiver.close();
}

// Writes everything below the sandbox's root as a tar, without an entry for the root itself.
static Result<> archive_root(TreeArchiver archiver) {
  TRYV(archiver.open());
  const Fd root(::open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root) return fail(sys_error(errno, "open", "/"));
  TRYV(archiver.add_children(root.get(), ""));
  return archiver.close();
}

Result<> export_root(const TreeJob& job) {
  TRYV(enter_sandbox(job));
  return archive_root(TreeArchiver(TreeArchiver::Mode::kUserAttributes));
}

Result<> archive_upper_dir(const TreeJob& job) {
  TRYV(enter_sandbox(job, XattrAccess::kTrusted));
  return archive_root(TreeArchiver(TreeArchiver::Mode::kLayer, job.epoch));
}

}  // namespace panal
