// An archive's files into a folder. The engine may be somebody else's: no name and no link of an archive
// leads out of the folder.
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <ranges>
#include <vector>

#include "base/in_root.h"
#include "base/path.h"
#include "cli/files/tar.h"

namespace panal::cli {

namespace {

class Unpacker {
 public:
  Unpacker(int root, const std::string& top, const std::string& name, bool keeps_owner)
      : root_(root), top_(top), name_(name), keeps_owner_(keeps_owner) {}

  Result<int64_t> run(int from) {
    const std::unique_ptr<archive, int (*)(archive*)> in(archive_read_new(), archive_read_free);
    archive_read_support_format_tar(in.get());
    const auto broken = [&] {
      const char* why = archive_error_string(in.get());
      return fail(Code::kInternal,
                  std::string("failed to read the archive: ") + (why ? why : "it is corrupt"));
    };
    if (archive_read_open_fd(in.get(), from, 65536) != ARCHIVE_OK) return broken();
    archive_entry* entry = nullptr;
    for (int status; (status = archive_read_next_header(in.get(), &entry)) != ARCHIVE_EOF;) {
      if (status < ARCHIVE_WARN) return broken();
      TRYV(one(in.get(), entry));
    }
    for (const Folder& folder : folders_ | std::views::reverse) finish(folder);
    return bytes_;
  }

 private:
  struct Folder {
    std::string path;
    mode_t mode;
    timespec time;
    uid_t uid;
    gid_t gid;
  };

  std::string inside(const char* given) const {
    const std::string path = clean_path(given ? given : "");
    std::string rest = path;
    if (!top_.empty()) {
      if (path != top_ && !path.starts_with(top_ + "/")) return path;
      rest = path.size() > top_.size() ? path.substr(top_.size() + 1) : "";
    }
    return name_.empty() ? rest : rest.empty() ? name_ : name_ + "/" + rest;
  }

  Result<> one(archive* in, archive_entry* entry) {
    const std::string path = inside(archive_entry_pathname(entry));
    const mode_t kind = archive_entry_filetype(entry);
    const timespec time{archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
    const mode_t mode = archive_entry_perm(entry);
    const auto uid = static_cast<uid_t>(archive_entry_uid(entry));
    const auto gid = static_cast<gid_t>(archive_entry_gid(entry));
    if (kind == AE_IFDIR) {
      TRYV(make_dirs_in_root(root_, path));
      folders_.push_back({path, mode, time, uid, gid});
      return {};
    }
    if (path.empty()) return fail(Code::kInvalid, "the archive has a file without a name");
    const size_t slash = path.rfind('/');
    TRY(const Fd folder, make_dirs_in_root(root_, slash == path.npos ? "" : path.substr(0, slash)));
    const std::string name = path.substr(slash == path.npos ? 0 : slash + 1);
    if (::unlinkat(folder.get(), name.c_str(), 0) != 0 && errno == EISDIR)
      return fail(Code::kConflict, "cannot overwrite directory \"" + path + "\" with non-directory");
    TRYV(make(in, entry, folder.get(), name, path));
    // Only root can change the owner. A file that stays the user's must not become setuid for that user.
    const bool has_wrong_owner =
        keeps_owner_ && ::fchownat(folder.get(), name.c_str(), uid, gid, AT_SYMLINK_NOFOLLOW) != 0;
    const mode_t allowed = has_wrong_owner ? mode & ~static_cast<mode_t>(S_ISUID | S_ISGID) : mode;
    // If this fails, as on FAT, the file keeps the private mode that it was created with.
    if (kind != AE_IFLNK && !archive_entry_hardlink(entry))
      ::fchmodat(folder.get(), name.c_str(), allowed, 0);
    const timespec times[] = {time, time};
    ::utimensat(folder.get(), name.c_str(), times, AT_SYMLINK_NOFOLLOW);
    return {};
  }

  Result<> make(archive* in, archive_entry* entry, int folder, const std::string& name,
                const std::string& path) {
    const mode_t kind = archive_entry_filetype(entry);
    int done = 0;
    if (const char* link = archive_entry_hardlink(entry)) {
      TRY(const Fd target, open_in_root(root_, inside(link), O_PATH | O_NOFOLLOW));
      const std::string open = "/proc/self/fd/" + std::to_string(target.get());
      done = ::linkat(AT_FDCWD, open.c_str(), folder, name.c_str(), AT_SYMLINK_FOLLOW);
    } else if (kind == AE_IFLNK) {
      done = ::symlinkat(archive_entry_symlink(entry), folder, name.c_str());
    } else if (kind == AE_IFREG) {
      return write_content(in, folder, name, path);
    } else {
      done = ::mknodat(folder, name.c_str(), kind | 0600, archive_entry_rdev(entry));
    }
    if (done != 0) return fail(sys_error(errno, "create", path));
    return {};
  }

  Result<> write_content(archive* in, int folder, const std::string& name, const std::string& path) {
    const Fd file(::openat(folder, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file) return fail(sys_error(errno, "open", path));
    std::string data(1 << 18, '\0');
    for (;;) {
      const la_ssize_t n = archive_read_data(in, data.data(), data.size());
      if (n == 0) return {};
      if (n < 0) return fail(Code::kInternal, "failed to read " + path + ": the archive is corrupt");
      TRYV(write_all(file.get(), {data.data(), static_cast<size_t>(n)}));
      bytes_ += n;
    }
  }

  // Last of all, since writing into a folder changes its time, and its mode may forbid it.
  void finish(const Folder& folder) const {
    const auto fd = open_in_root(root_, folder.path, O_RDONLY | O_DIRECTORY);
    if (!fd || folder.path.empty()) return;
    if (keeps_owner_) (void)!::fchown(fd->get(), folder.uid, folder.gid);
    ::fchmod(fd->get(), folder.mode);
    const timespec times[] = {folder.time, folder.time};
    ::futimens(fd->get(), times);
  }

  int root_;
  const std::string &top_, &name_;
  bool keeps_owner_;
  std::vector<Folder> folders_;
  int64_t bytes_ = 0;
};

}  // namespace

Result<int64_t> unpack(int from, const std::string& folder, const std::string& top, const std::string& name,
                       bool keeps_owner) {
  TRY(const Fd root, open_root(folder));
  return Unpacker(root.get(), top, name, keeps_owner).run(from);
}

}  // namespace panal::cli
