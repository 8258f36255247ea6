// Extracts a tar archive into a directory. The daemon is not trusted, so no path or link in the archive can
// lead outside that directory.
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

class TarExtractor {
 public:
  TarExtractor(int root, const std::string& archive_root, const std::string& name, bool preserve_owner)
      : root_(root), archive_root_(archive_root), name_(name), preserve_owner_(preserve_owner) {}

  Result<int64_t> run(int input_fd) {
    const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
    archive_read_support_format_tar(reader.get());
    const auto archive_error = [&] {
      const char* reason = archive_error_string(reader.get());
      return fail(Code::kInternal,
                  std::string("failed to read the archive: ") + (reason ? reason : "it is corrupt"));
    };
    if (archive_read_open_fd(reader.get(), input_fd, 65536) != ARCHIVE_OK) return archive_error();
    archive_entry* entry = nullptr;
    for (int status; (status = archive_read_next_header(reader.get(), &entry)) != ARCHIVE_EOF;) {
      if (status < ARCHIVE_WARN) return archive_error();
      TRYV(extract_entry(reader.get(), entry));
    }
    // Children come before their parents, whose final mode may deny access to them.
    for (const DeferredDirectory& dir : dirs_ | std::views::reverse) apply_directory_metadata(dir);
    return bytes_;
  }

 private:
  // The metadata of a directory, which is applied after all entries are extracted.
  struct DeferredDirectory {
    std::string path;
    mode_t mode;
    timespec time;
    uid_t uid;
    gid_t gid;
  };

  // Returns an entry's path in the destination, with the leading `archive_root_` replaced by `name_`.
  std::string map_path(const char* entry_path) const {
    std::string path = clean_path(entry_path ? entry_path : "");
    std::string rest = path;
    if (!archive_root_.empty()) {
      // An entry outside `archive_root_` keeps its path.
      if (path != archive_root_ && !path.starts_with(archive_root_ + "/")) return path;
      rest = path.size() > archive_root_.size() ? path.substr(archive_root_.size() + 1) : "";
    }
    return name_.empty() ? rest : rest.empty() ? name_ : name_ + "/" + rest;
  }

  Result<> extract_entry(archive* reader, archive_entry* entry) {
    const std::string path = map_path(archive_entry_pathname(entry));
    const mode_t type = archive_entry_filetype(entry);
    const timespec time{archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
    const mode_t mode = archive_entry_perm(entry);
    const auto uid = static_cast<uid_t>(archive_entry_uid(entry));
    const auto gid = static_cast<gid_t>(archive_entry_gid(entry));
    if (type == AE_IFDIR) {
      TRYV(make_dirs_in_root(root_, path));
      dirs_.push_back({path, mode, time, uid, gid});
      return {};
    }
    if (path.empty()) return fail(Code::kInvalid, "the archive has a file without a name");
    const size_t slash = path.rfind('/');
    TRY(const Fd dir, make_dirs_in_root(root_, slash == path.npos ? "" : path.substr(0, slash)));
    const std::string name = path.substr(slash == path.npos ? 0 : slash + 1);
    // An existing file is removed first, so that the new content is never written through a link.
    if (::unlinkat(dir.get(), name.c_str(), 0) != 0 && errno == EISDIR)
      return fail(Code::kConflict, "cannot overwrite directory \"" + path + "\" with non-directory");
    TRYV(create_entry(reader, entry, dir.get(), name, path));
    // Only root can change the owner. A file that stays the user's must not become setuid for that user.
    const bool has_wrong_owner =
        preserve_owner_ && ::fchownat(dir.get(), name.c_str(), uid, gid, AT_SYMLINK_NOFOLLOW) != 0;
    const mode_t allowed = has_wrong_owner ? mode & ~static_cast<mode_t>(S_ISUID | S_ISGID) : mode;
    // If this fails, as on FAT, the file keeps the private mode that it was created with.
    if (type != AE_IFLNK && !archive_entry_hardlink(entry))
      (void)::fchmodat(dir.get(), name.c_str(), allowed, 0);
    const timespec times[] = {time, time};
    ::utimensat(dir.get(), name.c_str(), times, AT_SYMLINK_NOFOLLOW);
    return {};
  }

  // Creates the hard link, symlink, regular file or special file `name` in `dir`. `path` is for error
  // messages.
  Result<> create_entry(archive* reader, archive_entry* entry, int dir, const std::string& name,
                        const std::string& path) {
    const mode_t type = archive_entry_filetype(entry);
    int status = 0;
    if (const char* link = archive_entry_hardlink(entry)) {
      TRY(const Fd target, open_in_root(root_, map_path(link), O_PATH | O_NOFOLLOW));
      // Linking through /proc uses the target that was resolved inside the root, and needs no capability.
      const std::string proc_path = "/proc/self/fd/" + std::to_string(target.get());
      status = ::linkat(AT_FDCWD, proc_path.c_str(), dir, name.c_str(), AT_SYMLINK_FOLLOW);
    } else if (type == AE_IFLNK) {
      status = ::symlinkat(archive_entry_symlink(entry), dir, name.c_str());
    } else if (type == AE_IFREG) {
      return write_content(reader, dir, name, path);
    } else {
      status = ::mknodat(dir, name.c_str(), type | 0600, archive_entry_rdev(entry));
    }
    if (status != 0) return fail(sys_error(errno, "create", path));
    return {};
  }

  Result<> write_content(archive* reader, int dir, const std::string& name, const std::string& path) {
    const Fd file(::openat(dir, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!file) return fail(sys_error(errno, "open", path));
    std::string data(1 << 18, '\0');
    for (;;) {
      const la_ssize_t n = archive_read_data(reader, data.data(), data.size());
      if (n == 0) return {};
      if (n < 0) return fail(Code::kInternal, "failed to read " + path + ": the archive is corrupt");
      TRYV(write_all(file.get(), {data.data(), static_cast<size_t>(n)}));
      bytes_ += n;
    }
  }

  // This runs last, because creating files changes a directory's modification time, and its mode may forbid
  // writing.
  void apply_directory_metadata(const DeferredDirectory& dir) const {
    const auto fd = open_in_root(root_, dir.path, O_RDONLY | O_DIRECTORY);
    // The empty path is the destination directory itself, which keeps its own metadata.
    if (!fd || dir.path.empty()) return;
    if (preserve_owner_) (void)!::fchown(fd->get(), dir.uid, dir.gid);
    ::fchmod(fd->get(), dir.mode);
    const timespec times[] = {dir.time, dir.time};
    ::futimens(fd->get(), times);
  }

  int root_;
  const std::string &archive_root_, &name_;
  bool preserve_owner_;
  std::vector<DeferredDirectory> dirs_;
  int64_t bytes_ = 0;
};

}  // namespace

Result<int64_t> extract_tar(int input_fd, const std::string& dir, const std::string& archive_root,
                            const std::string& name, bool preserve_owner) {
  TRY(const Fd root, open_root(dir));
  return TarExtractor(root.get(), archive_root, name, preserve_owner).run(input_fd);
}

Result<std::map<std::string, std::string>> read_tar_files(std::string_view bytes) {
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  archive_read_support_format_tar(reader.get());
  const auto corrupt = [] { return fail(Code::kInternal, "failed to read the archive: it is corrupt"); };
  if (archive_read_open_memory(reader.get(), bytes.data(), bytes.size()) != ARCHIVE_OK) return corrupt();
  std::map<std::string, std::string> files;
  archive_entry* entry = nullptr;
  for (int status; (status = archive_read_next_header(reader.get(), &entry)) != ARCHIVE_EOF;) {
    if (status < ARCHIVE_WARN || !archive_entry_pathname(entry) ||
        archive_entry_size(entry) > std::ssize(bytes))
      return corrupt();
    if (archive_entry_filetype(entry) == AE_IFDIR) continue;
    std::string& content = files[clean_path(archive_entry_pathname(entry))];
    content.resize(static_cast<size_t>(archive_entry_size(entry)));
    if (archive_read_data(reader.get(), content.data(), content.size()) != std::ssize(content))
      return corrupt();
  }
  return files;
}

}  // namespace panal::cli
