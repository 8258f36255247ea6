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

using Entry = std::unique_ptr<archive_entry, void (*)(archive_entry*)>;
using Writer = std::unique_ptr<archive, int (*)(archive*)>;

std::unexpected<Error> broken(archive* a, const std::string& what) {
  const char* why = archive_error_string(a);
  return fail(Code::kInternal, what + ": " + (why ? why : "the archive is corrupt"));
}

/// Walks a tree in the order of its names.
class Packer {
 public:
  Packer(const PackWish& wish, int to) : wish_(wish), out_(archive_write_new(), archive_write_free) {
    archive_write_set_format_pax_restricted(out_.get());
    archive_write_set_bytes_per_block(out_.get(), 65536);
    archive_write_set_bytes_in_last_block(out_.get(), 1);
    archive_write_open_fd(out_.get(), to);
  }

  Result<int64_t> run() {
    TRYV(add(wish_.path, wish_.name, ""));
    if (!wish_.more_path.empty()) TRYV(add(wish_.more_path, wish_.more_name, ""));
    if (archive_write_close(out_.get()) != ARCHIVE_OK) return broken(out_.get(), "pack " + wish_.path);
    return bytes_;
  }

 private:
  Result<> add(const std::string& path, const std::string& name, const std::string& below) {
    struct stat info{};
    const bool follows = below.empty() && wish_.follow_top;
    if ((follows ? ::stat(path.c_str(), &info) : ::lstat(path.c_str(), &info)) != 0)
      return fail(sys_error(errno, "lstat", path));
    const bool is_folder = S_ISDIR(info.st_mode);
    if (S_ISSOCK(info.st_mode)) return {};
    const bool left_out = !below.empty() && wish_.leaves_out && wish_.leaves_out(below, is_folder);
    if (left_out && !(is_folder && wish_.looks_into && wish_.looks_into(below))) return {};
    if (!name.empty() && !left_out) TRYV(write_entry(path, name, info));
    if (!is_folder) return {};
    for (const auto& child : list_dir(path))
      TRYV(add(path + "/" + child, name.empty() ? child : name + "/" + child,
               below.empty() ? child : below + "/" + child));
    return {};
  }

  Result<> write_entry(const std::string& path, const std::string& name, const struct stat& info) {
    const Entry entry(archive_entry_new(), archive_entry_free);
    archive_entry_copy_stat(entry.get(), &info);
    archive_entry_set_pathname(entry.get(), name.c_str());
    if (!wish_.keeps_owner) {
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
      return head(entry.get(), path);
    }
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return fail(sys_error(errno, "open", path));
    TRYV(head(entry.get(), path));
    return content(file.get(), path, info.st_size);
  }

  Result<> head(archive_entry* entry, const std::string& path) {
    if (archive_write_header(out_.get(), entry) < ARCHIVE_WARN) return broken(out_.get(), "pack " + path);
    return {};
  }

  // A file that shrinks meanwhile is filled up with zeros by the library.
  Result<> content(int file, const std::string& path, int64_t size) {
    std::string data(1 << 18, '\0');
    while (size > 0) {
      const ssize_t n = ::read(file, data.data(), std::min<size_t>(data.size(), static_cast<size_t>(size)));
      if (n < 0) return fail(sys_error(errno, "read", path));
      if (n == 0) return {};
      if (archive_write_data(out_.get(), data.data(), static_cast<size_t>(n)) < 0)
        return broken(out_.get(), "pack " + path);
      size -= n;
      bytes_ += n;
    }
    return {};
  }

  const PackWish& wish_;
  Writer out_;
  int64_t bytes_ = 0;
};

}  // namespace

Result<int64_t> pack(const PackWish& wish, int to) { return Packer(wish, to).run(); }

}  // namespace panal::cli
