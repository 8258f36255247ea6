// An owning file descriptor and blocking file system operations. An error names the system call and the path.
//
// Functions with a `mode` parameter apply it regardless of the umask. By default, only the owner has access.
// With write_file() and make_dirs(), a path that already exists can keep wider permissions.
#pragma once
#include <unistd.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace panal {

// Owns one file descriptor and closes it on destruction.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&& other) noexcept {
    if (this != &other) {
      reset();
      fd_ = std::exchange(other.fd_, -1);
    }
    return *this;
  }
  ~Fd() { reset(); }

  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }
  int release() { return std::exchange(fd_, -1); }
  void reset() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }

 private:
  int fd_ = -1;
};

// Creates a pipe and returns its read and write ends. Both are close-on-exec.
Result<std::pair<Fd, Fd>> make_pipe();

// Reads a whole file. Fails with kTooLarge if it exceeds `limit_bytes`.
Result<std::string> read_file(const std::string& path, size_t limit_bytes = 16 << 20);
// Reads from a descriptor until end of file.
Result<std::string> read_all(int fd, size_t limit_bytes = 16 << 20);
Result<> write_all(int fd, std::string_view data);
// Writes a temporary file, syncs it and renames it to `path`. After a crash, the file has either its old or
// its new content.
Result<> write_file_atomic(const std::string& path, std::string_view data, int mode = 0600);
// Writes a file in place, without syncing. Suits kernel files (sysctl, cgroup) and files that need not be
// durable.
Result<> write_file(const std::string& path, std::string_view data, int mode = 0600);
// Creates a directory and its missing parents, like mkdir -p.
Result<> make_dirs(const std::string& path, int mode = 0700);
// Restores the bits of `mode` that the umask removed from a newly created file or directory. Special bits
// that a directory inherited from its parent, such as setgid, are preserved.
Result<> restore_masked_mode(int fd, const std::string& path, int mode);
// Removes a tree of any depth, like rm -rf. It does not follow symlinks, and it fails at a mount point
// instead of entering it.
Result<> remove_tree(const std::string& path);
bool exists(const std::string& path);
// Returns the sorted names in a directory.
Result<std::vector<std::string>> list_dir(const std::string& path);
// Treats a directory that cannot be read as empty. Nothing may be deleted or overwritten because of that.
std::vector<std::string> list_dir_or_empty(const std::string& path);

}  // namespace panal
