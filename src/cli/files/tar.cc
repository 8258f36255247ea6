#include "cli/files/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <vector>

#include "base/fd.h"

namespace panal::cli {

namespace {

using EntryPtr = std::unique_ptr<archive_entry, void (*)(archive_entry*)>;
using ArchivePtr = std::unique_ptr<archive, int (*)(archive*)>;

std::unexpected<Error> archive_error(archive* handle, const std::string& what) {
  const char* reason = archive_error_string(handle);
  Error error{Code::kInternal, what + ": " + (reason ? reason : "the archive is corrupt")};
  if (archive_errno(handle) == EPIPE) error.reason = &kArchiveReaderClosed;
  return fail(std::move(error));
}

// Archives a directory tree in the order of its file names.
class TarWriter {
 public:
  TarWriter(const TarOptions& options, int output_fd)
      : options_(options), archive_(archive_write_new(), archive_write_free) {
    archive_write_set_format_pax_restricted(archive_.get());
    archive_write_set_bytes_per_block(archive_.get(), 65536);
    // The value 1 turns off the padding of the last block.
    archive_write_set_bytes_in_last_block(archive_.get(), 1);
    archive_write_open_fd(archive_.get(), output_fd);
  }

  Result<int64_t> run() {
    TRYV(add(options_.path, options_.name, ""));
    if (!options_.extra_path.empty()) TRYV(add(options_.extra_path, options_.extra_name, ""));
    if (archive_write_close(archive_.get()) != ARCHIVE_OK)
      return archive_error(archive_.get(), "pack " + options_.path);
    return bytes_;
  }

 private:
  // Adds the local `path` recursively as `name`. `relative_path` is empty for the root of the tree.
  Result<> add(const std::string& path, const std::string& name, const std::string& relative_path) {
    struct stat info{};
    const bool follows = relative_path.empty() && options_.follow_root_symlink;
    if ((follows ? ::stat(path.c_str(), &info) : ::lstat(path.c_str(), &info)) != 0)
      return fail(sys_error(errno, "lstat", path));
    const bool is_dir = S_ISDIR(info.st_mode);
    // The tar format cannot represent sockets.
    if (S_ISSOCK(info.st_mode)) return {};
    const bool excluded =
        !relative_path.empty() && options_.is_excluded && options_.is_excluded(relative_path, is_dir);
    // An excluded directory gets no entry, but is still searched if it may contain files that are not
    // excluded.
    if (excluded && !(is_dir && options_.should_descend && options_.should_descend(relative_path))) return {};
    if (!name.empty() && !excluded) TRYV(write_entry(path, name, info));
    if (!is_dir) return {};
    // An excluded directory may well be unreadable.
    TRY(const auto children, excluded ? list_dir_or_empty(path) : list_dir(path));
    for (const auto& child : children)
      TRYV(add(path + "/" + child, name.empty() ? child : name + "/" + child,
               relative_path.empty() ? child : relative_path + "/" + child));
    return {};
  }

  Result<> write_entry(const std::string& path, const std::string& name, const struct stat& info) {
    const EntryPtr entry(archive_entry_new(), archive_entry_free);
    archive_entry_copy_stat(entry.get(), &info);
    archive_entry_set_pathname(entry.get(), name.c_str());
    if (!options_.preserve_owner) {
      archive_entry_set_uid(entry.get(), 0);
      archive_entry_set_gid(entry.get(), 0);
    }
    if (S_ISLNK(info.st_mode)) {
      char target[4097];
      const ssize_t n = ::readlink(path.c_str(), target, sizeof target - 1);
      if (n < 0) return fail(sys_error(errno, "readlink", path));
      target[n] = '\0';
      archive_entry_set_symlink(entry.get(), target);
    }
    if (!S_ISREG(info.st_mode)) {
      archive_entry_set_size(entry.get(), 0);
      return write_header(entry.get(), path);
    }
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return fail(sys_error(errno, "open", path));
    TRYV(write_header(entry.get(), path));
    return write_content(file.get(), path, info.st_size);
  }

  Result<> write_header(archive_entry* entry, const std::string& path) {
    if (archive_write_header(archive_.get(), entry) < ARCHIVE_WARN)
      return archive_error(archive_.get(), "pack " + path);
    return {};
  }

  // If the file shrinks while it is read, libarchive pads it with zeros.
  Result<> write_content(int file, const std::string& path, int64_t size) {
    std::string data(1 << 18, '\0');
    while (size > 0) {
      const ssize_t n = ::read(file, data.data(), std::min<size_t>(data.size(), static_cast<size_t>(size)));
      if (n < 0) return fail(sys_error(errno, "read", path));
      if (n == 0) return {};
      if (archive_write_data(archive_.get(), data.data(), static_cast<size_t>(n)) < 0)
        return archive_error(archive_.get(), "pack " + path);
      size -= n;
      bytes_ += n;
    }
    return {};
  }

  const TarOptions& options_;
  ArchivePtr archive_;
  int64_t bytes_ = 0;
};

}  // namespace

Result<int64_t> write_tar(const TarOptions& options, int output_fd) {
  return TarWriter(options, output_fd).run();
}

Result<std::string> make_tar(const std::vector<TarFile>& files) {
  std::string out;
  const auto append = [](archive*, void* text, const void* data, size_t size) {
    static_cast<std::string*>(text)->append(static_cast<const char*>(data), size);
    return static_cast<la_ssize_t>(size);
  };
  const ArchivePtr writer(archive_write_new(), archive_write_free);
  archive_write_set_format_gnutar(writer.get());  // It stores names as bytes, whatever the locale.
  // The value 1 turns off the padding of the last block.
  archive_write_set_bytes_in_last_block(writer.get(), 1);
  archive_write_open(writer.get(), &out, nullptr, append, nullptr);
  for (const TarFile& file : files) {
    const EntryPtr entry(archive_entry_new(), archive_entry_free);
    archive_entry_set_pathname(entry.get(), file.name.c_str());
    archive_entry_set_filetype(entry.get(), file.is_directory ? AE_IFDIR : AE_IFREG);
    if (!file.link_target.empty()) {
      archive_entry_set_filetype(entry.get(), AE_IFLNK);
      archive_entry_set_symlink(entry.get(), file.link_target.c_str());
    }
    archive_entry_set_perm(entry.get(), file.mode);
    archive_entry_set_uid(entry.get(), file.uid);
    archive_entry_set_gid(entry.get(), file.gid);
    archive_entry_set_mtime(entry.get(), std::max<int64_t>(file.mtime, 0), 0);
    archive_entry_set_size(entry.get(), static_cast<int64_t>(file.content.size()));
    if (archive_write_header(writer.get(), entry.get()) < ARCHIVE_WARN ||
        archive_write_data(writer.get(), file.content.data(), file.content.size()) < 0)
      return archive_error(writer.get(), "archive " + file.name);
  }
  if (archive_write_close(writer.get()) != ARCHIVE_OK) return archive_error(writer.get(), "close archive");
  return out;
}

}  // namespace panal::cli
