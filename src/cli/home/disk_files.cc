#include "cli/home/disk_files.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <linux/openat2.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/in_root.h"
#include "base/path.h"
#include "compose/spec/scalars.h"
#include "sys/tls/sha256_digest.h"

namespace panal::home {

using compose::FileKind;
using compose::parent_dir;

static std::string name_in_parent(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string read_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

std::string identify_directory(const std::string& path) {
  struct stat status = {};
  const Result<std::string> boot = read_file("/proc/sys/kernel/random/boot_id");
  if (!boot || ::stat(path.c_str(), &status) != 0) return {};
  return fmt::format("{}/{}/{}", trim(*boot), status.st_dev, status.st_ino);
}

std::string find_repository_root(const std::string& directory) {
  for (std::string path = directory; path != "/"; path = parent_dir(path))
    if (exists(path + "/.git")) return path;
  return {};
}

bool is_placeholder(const std::string& path) {
  const std::string name = name_in_parent(path);
  return name == ".gitkeep" || name == ".keep" || name == ".gitignore" || name == ".placeholder";
}

bool has_no_data(const std::string& path) {
  if (!exists(path)) return true;
  const auto names = list_dir(path);
  return names && std::ranges::all_of(*names, is_placeholder);
}

int64_t read_modification_time(const std::string& path) {
  struct stat status = {};
  return ::stat(path.c_str(), &status) == 0 ? status.st_mtime : 0;
}

DiskFile read_disk_file(const std::string& path) {
  struct stat status = {};
  if (::lstat(path.c_str(), &status) != 0)
    return {errno == ENOENT || errno == ENOTDIR ? "" : compose::kOpaqueVersion};
  std::error_code error;
  if (S_ISDIR(status.st_mode)) return {std::filesystem::is_empty(path, error) ? "" : compose::kOpaqueVersion};

  Result<std::string> content = fail(Code::kInvalid, "it is no regular file");
  if (S_ISLNK(status.st_mode)) content = std::filesystem::read_symlink(path, error).string();
  if (S_ISREG(status.st_mode) && std::cmp_less_equal(status.st_size, kMaxFileBytes))
    content = read_file(path, kMaxFileBytes);
  if (!content || error) return {compose::kOpaqueVersion};
  const FileKind kind = S_ISLNK(status.st_mode)           ? FileKind::kLink
                        : (status.st_mode & S_IXUSR) != 0 ? FileKind::kExecutable
                                                          : FileKind::kRegular;
  return {static_cast<char>(kind) + sha256_hex(*content), std::move(*content)};
}

std::optional<FileAccess> read_private_access(const std::string& path) {
  struct stat status = {};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || (status.st_mode & S_IROTH) != 0)
    return std::nullopt;
  return FileAccess{status.st_mode & 0777, status.st_uid, status.st_gid};
}

static Fd open_below(const Fd& root, const std::string& relative) {
  return open_resolved(root.get(), relative.empty() ? "." : relative, O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                       RESOLVE_BENEATH);
}

static std::string parent_below(const std::string& root, const std::string& path) {
  return clean_path(parent_dir(path).substr(root.size()));
}

Result<> check_stays_below(const std::string& root, const std::string& path) {
  const Result<Fd> opened = open_root(root);
  if (!opened || open_below(*opened, parent_below(root, path)) || errno != EXDEV) return {};
  return fail(Code::kForbidden, "cannot write " + path + ": a link on its way leads out of " + root);
}

static Result<Fd> make_owned_directories(const std::string& root, const std::string& relative) {
  TRYV(make_dirs(root, 0755));
  TRY(const Fd top, open_root(root));
  Fd directory = open_below(top, "");
  std::string path;
  for (const std::string& name : split(relative, '/')) {
    struct stat owner = {};
    if (name.empty() || !directory || ::fstat(directory.get(), &owner) != 0) break;
    if (::mkdirat(directory.get(), name.c_str(), 0755) == 0)
      (void)::fchownat(directory.get(), name.c_str(), owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW);
    path += (path.empty() ? "" : "/") + name;
    directory = open_below(top, path);
  }
  if (!directory) return fail(sys_error(errno, "open", root + "/" + path));
  return directory;
}

static Result<> write_temporary_file(int directory, const char* name, const DiskFile& file, mode_t mode) {
  if (compose::kind_of(file.version) == FileKind::kLink)
    return ::symlinkat(file.content.c_str(), directory, name) == 0 ? Result<>{}
                                                                   : fail(sys_error(errno, "symlink"));
  const Fd out(::openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "create"));
  TRYV(write_all(out.get(), file.content));
  const bool is_executable = compose::kind_of(file.version) == FileKind::kExecutable;
  (void)::fchmod(out.get(),
                 is_executable ? mode | ((mode & 0444) >> 2) : mode & 0666);  // A share may have no modes.
  return ::fsync(out.get()) == 0 ? Result<>{} : fail(sys_error(errno, "fsync"));
}

static void remove_empty_directories(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(path, error))) return;
  for (const std::string& name : list_dir_or_empty(path)) remove_empty_directories(path + "/" + name);
  (void)::rmdir(path.c_str());  // The write fails if it stays.
}

Result<> write_disk_file(const std::string& root, const std::string& path, const DiskFile& file,
                         const FileAccess& new_access) {
  constexpr const char* kTemporary = ".panal-write";
  if (file.version.empty() && read_disk_file(path).version.empty()) return {};
  TRY(const Fd directory, make_owned_directories(root, parent_below(root, path)));
  const int at = directory.get();
  const std::string name = name_in_parent(path);
  if (file.version.empty())
    return ::unlinkat(at, name.c_str(), 0) == 0 ? Result<>{} : fail(sys_error(errno, "unlink", path));

  // Compose creates a directory in place of a mounted file that is absent.
  remove_empty_directories(path);
  struct stat model = {};
  const bool replaces =
      ::fstatat(at, name.c_str(), &model, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(model.st_mode);
  if (!replaces && ::fstat(at, &model) != 0) return fail(sys_error(errno, "stat", path));
  const FileAccess access = replaces ? FileAccess{model.st_mode & 0777} : new_access;
  (void)::unlinkat(at, kTemporary, 0);  // An interrupted write may have left it.
  if (const Result<> written = write_temporary_file(at, kTemporary, file, access.mode); !written) {
    (void)::unlinkat(at, kTemporary, 0);
    return fail(wrap("write " + path, written.error()));
  }
  (void)::fchownat(at, kTemporary, access.uid.value_or(model.st_uid), access.gid.value_or(model.st_gid),
                   AT_SYMLINK_NOFOLLOW);  // A share may have no owners.
  if (::renameat(at, kTemporary, at, name.c_str()) != 0 || ::fsync(at) != 0)
    return fail(sys_error(errno, "rename", path));
  return {};
}

std::optional<std::vector<compose::SmallFile>> read_small_files(
    const std::string& root, const std::string& path, const std::map<std::string, DiskFile>& replaced,
    const std::set<std::string>& private_files) {
  namespace fs = std::filesystem;
  const std::string mount = clean_absolute_path(path);
  if (!is_within(mount, root)) return std::nullopt;
  std::set<std::string> paths;
  std::error_code error;
  if (exists(mount) && !fs::is_directory(mount, error)) paths.insert(mount);
  for (auto entry = fs::recursive_directory_iterator(mount, error);
       !error && entry != fs::recursive_directory_iterator() &&
       paths.size() <= compose::kMaxSmallFilesInMount;
       entry.increment(error))
    if (!entry->is_directory(error) || entry->is_symlink(error)) paths.insert(entry->path());
  for (const auto& [other, file] : replaced)
    if (is_within(other, mount)) paths.insert(other);
  if (paths.size() > compose::kMaxSmallFilesInMount) return std::nullopt;

  std::vector<compose::SmallFile> files;
  for (const std::string& found : paths) {
    const DiskFile file = replaced.contains(found) ? replaced.at(found) : read_disk_file(found);
    if (file.version.empty() || (found != mount && is_placeholder(found))) continue;
    // The swarm has no config without content.
    if (file.content.empty() || file.content.size() > compose::kMaxSmallFileBytes ||
        compose::kind_of(file.version) == FileKind::kLink)
      return std::nullopt;
    files.push_back({.path = clean_path(found.substr(mount.size())),
                     .content = base64_encode(file.content),
                     .is_executable = compose::kind_of(file.version) == FileKind::kExecutable,
                     .is_private = private_files.contains(found) || read_private_access(found)});
  }
  return files.empty() ? std::nullopt : std::optional(std::move(files));
}

}  // namespace panal::home
