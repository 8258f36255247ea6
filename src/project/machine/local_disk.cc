#include "project/machine/local_disk.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <linux/openat2.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/in_root.h"
#include "base/path.h"
#include "base/text.h"
#include "compose/spec/scalars.h"

namespace panal::project {

namespace {

namespace fs = std::filesystem;

FileStatus to_file_status(int result, const struct stat& status) {
  if (result != 0) return {errno == ENOENT || errno == ENOTDIR ? FileType::kAbsent : FileType::kOther};
  return {
      .type = S_ISREG(status.st_mode)   ? FileType::kRegular
              : S_ISDIR(status.st_mode) ? FileType::kDirectory
              : S_ISLNK(status.st_mode) ? FileType::kLink
                                        : FileType::kOther,
      .mode = status.st_mode & 07777,
      .uid = status.st_uid,
      .gid = status.st_gid,
      .size = static_cast<uint64_t>(status.st_size),
      .device = status.st_dev,
      .inode = status.st_ino,
      .modified = WallTime(std::chrono::seconds(status.st_mtim.tv_sec) + Duration(status.st_mtim.tv_nsec))};
}

Fd open_below(const Fd& root, const std::string& relative) {
  return open_resolved(root.get(), relative.empty() ? "." : relative, O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                       RESOLVE_BENEATH);
}

Result<Fd> make_owned_parent(const std::string& root, const std::string& file) {
  TRYV(make_dirs(root, 0755));
  TRY(const Fd top, open_root(root));
  Fd directory = open_below(top, "");
  std::string path;
  for (const std::string& name : split(clean_path(compose::parent_dir(file).substr(root.size())), '/')) {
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

Result<> create_file(int directory, const char* name, FileKind kind, const ByteSource& content, mode_t mode) {
  if (kind == FileKind::kLink)
    return content([&](std::string_view target) {
      return ::symlinkat(std::string(target).c_str(), directory, name) == 0
                 ? Result<>{}
                 : fail(sys_error(errno, "symlink"));
    });
  const Fd out(::openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "create"));
  TRYV(content([&out](std::string_view chunk) { return write_all(out.get(), chunk); }));
  // A share may have no modes.
  (void)::fchmod(out.get(), kind == FileKind::kExecutable ? mode | ((mode & 0444) >> 2) : mode & 0666);
  return ::fsync(out.get()) == 0 ? Result<>{} : fail(sys_error(errno, "fsync"));
}

Result<> replace_file(int directory, const std::string& temporary, const std::string& path, FileKind kind,
                      const ByteSource& content, const FileAccess& access) {
  (void)::unlinkat(directory, temporary.c_str(), 0);  // An interrupted write may have left it.
  if (const Result<> written = create_file(directory, temporary.c_str(), kind, content, access.mode);
      !written) {
    (void)::unlinkat(directory, temporary.c_str(), 0);
    return fail(wrap("write " + path, written.error()));
  }
  if (access.uid && access.gid)  // A share may have no owners.
    (void)::fchownat(directory, temporary.c_str(), *access.uid, *access.gid, AT_SYMLINK_NOFOLLOW);
  if (::renameat(directory, temporary.c_str(), directory, fs::path(path).filename().c_str()) != 0 ||
      ::fsync(directory) != 0)
    return fail(sys_error(errno, "rename", path));
  return {};
}

class LocalDisk final : public Disk {
 public:
  FileStatus status(const std::string& path) const override {
    struct stat found = {};
    return to_file_status(::lstat(path.c_str(), &found), found);
  }

  FileStatus status_in(const std::string& root, const std::string& path) const override {
    struct stat found = {};
    if (root == "/") return to_file_status(::stat(path.c_str(), &found), found);
    const Result<Fd> directory = open_root(root);
    const Result<Fd> file =
        directory ? open_in_root(directory->get(), path, O_PATH) : fail(directory.error());
    return file ? to_file_status(::fstat(file->get(), &found), found) : FileStatus();
  }

  Result<std::vector<std::string>> list(const std::string& path, size_t limit) const override {
    std::vector<std::string> names;
    std::error_code error;
    for (fs::directory_iterator entry(path, error); !error && entry != fs::end(entry) && names.size() < limit;
         entry.increment(error))
      names.push_back(entry->path().filename());
    if (error) return fail(sys_error(error.value(), "read", path));
    std::ranges::sort(names);
    return names;
  }

  Result<> read(const std::string& path, const ByteSink& sink) const override {
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return fail(sys_error(errno, "open", path));
    for (std::array<char, 64 << 10> chunk;;) {
      const ssize_t size = ::read(file.get(), chunk.data(), chunk.size());
      if (size == 0) return {};
      if (size < 0 && errno == EISDIR) return fail(Code::kConflict, "read " + path + ": is a directory");
      if (size < 0) return fail(sys_error(errno, "read", path));
      TRYV(sink({chunk.data(), static_cast<size_t>(size)}));
    }
  }

  Result<std::string> read_in(const std::string& root, const std::string& path,
                              size_t limit_bytes) const override {
    TRY(const Fd directory, open_root(root));
    TRY(const Fd file, open_file_in_root(directory.get(), path));
    return read_all(file.get(), limit_bytes);
  }

  std::string read_link(const std::string& path) const override {
    std::error_code error;
    return fs::read_symlink(path, error);
  }

  std::string find_home(uint32_t uid) const override {
    const passwd* user = ::getpwuid(uid);
    return user ? user->pw_dir : "";
  }

  std::string identify(const std::string& directory) const override {
    const FileStatus found = target_status(directory);
    const Result<std::string> boot = read_file("/proc/sys/kernel/random/boot_id");
    return boot && found.is_directory() ? fmt::format("{}/{}/{}", trim(*boot), found.device, found.inode)
                                        : "";
  }

  Result<> write(const std::string& root, const std::string& path, FileKind kind, const ByteSource& content,
                 const FileAccess& new_access) override {
    TRY(const Fd directory, make_owned_parent(root, path));
    remove_empty_directories(path);  // Compose creates a directory in place of a mounted file that is absent.
    const FileStatus found = status(path), parent = target_status(compose::parent_dir(path));
    const FileAccess access = found.type == FileType::kRegular
                                  ? FileAccess{found.mode & 0777, found.uid, found.gid}
                                  : FileAccess{new_access.mode, new_access.uid.value_or(parent.uid),
                                               new_access.gid.value_or(parent.gid)};
    return replace_file(directory.get(), ".panal-write", path, kind, content, access);
  }

  Result<> remove(const std::string& root, const std::string& path) override {
    if (!status(path).exists() || status(path).is_directory()) return {};
    TRY(const Fd directory, make_owned_parent(root, path));
    if (::unlinkat(directory.get(), fs::path(path).filename().c_str(), 0) == 0) return {};
    return fail(sys_error(errno, "unlink", path));
  }

  Result<> save(const std::string& path, const ByteSource& content) override {
    TRYV(make_dirs(compose::parent_dir(path)));
    TRY(const Fd directory, open_directory(compose::parent_dir(path)));
    return replace_file(directory.get(), fmt::format(".write-{}", ::getpid()), path, FileKind::kRegular,
                        content, {.mode = 0600});
  }

  Result<> make_directory(const std::string& path, int mode) override { return make_dirs(path, mode); }

  Result<> make_owned_directory(const std::string& path, const FileAccess& access) override {
    const FileStatus parent = target_status(compose::parent_dir(path));
    if (::mkdir(path.c_str(), 0700) != 0) return fail(sys_error(errno, "mkdir", path));
    const Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!directory) return fail(sys_error(errno, "open", path));
    // A share may have no owners or modes.
    (void)::fchown(directory.get(), access.uid.value_or(parent.uid), access.gid.value_or(parent.gid));
    (void)::fchmod(directory.get(), access.mode);
    return {};
  }

  Result<> remove_all(const std::string& path) override { return remove_tree(path); }

  Result<Fd> lock(const std::string& path, LockMode mode) override {
    TRYV(make_dirs(path));
    TRY(Fd directory, open_directory(path));
    const int operation = mode == LockMode::kShared      ? LOCK_SH
                          : mode == LockMode::kExclusive ? LOCK_EX
                                                         : LOCK_EX | LOCK_NB;
    if (::flock(directory.get(), operation) != 0) return fail(sys_error(errno, "lock", path));
    return directory;
  }

 private:
  static Result<Fd> open_directory(const std::string& path) {
    Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory) return fail(sys_error(errno, "open", path));
    return directory;
  }

  void remove_empty_directories(const std::string& path) const {
    if (!status(path).is_directory()) return;
    for (const std::string& name : list_dir_or_empty(path)) remove_empty_directories(path + "/" + name);
    (void)::rmdir(path.c_str());  // The write fails if it stays.
  }
};

}  // namespace

Disk& local_disk() {
  static LocalDisk disk;
  return disk;
}

std::string read_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace panal::project
