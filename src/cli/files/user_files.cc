#include "cli/files/user_files.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>

#include "base/fd.h"
#include "base/in_root.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

Result<Fd> open_input(const std::string& file) {
  Fd fd(file.empty() || file == "-" ? ::dup(0) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", file));
  return fd;
}

Result<Fd> make_input_file(const std::string& text) {
  Fd file(::memfd_create("input", MFD_CLOEXEC));
  if (!file) return fail(sys_error(errno, "memfd_create"));
  TRYV(write_all(file.get(), text));
  if (::lseek(file.get(), 0, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
  return file;
}

namespace {

std::string_view file_type(mode_t mode) {
  if (S_ISDIR(mode)) return "a directory";
  if (S_ISCHR(mode)) return "a character device file";
  if (S_ISBLK(mode)) return "a block device file";
  return S_ISFIFO(mode) ? "a named pipe (FIFO)" : "a socket";
}

// Returns the path that the temporary file will replace.
Result<std::string> resolve_destination(const std::string& path) {
  const auto invalid = [&](std::string_view what) {
    return fail(Code::kInvalid, "invalid output path \"" + path + "\": cannot write to " + std::string(what));
  };
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) {
    if (errno == ENOENT) return path;
    return fail(sys_error(errno, "invalid output path: stat", path));
  }
  if (S_ISREG(info.st_mode)) return path;
  if (::stat(path.c_str(), &info) != 0) return invalid("a dangling symbolic link");
  if (!S_ISREG(info.st_mode)) return invalid(file_type(info.st_mode));
  // /dev/stdout can lead to a regular file, which the shell holds open and may be appending to.
  if (!open_resolved(AT_FDCWD, path.c_str(), O_PATH, RESOLVE_NO_MAGICLINKS) && errno == ELOOP)
    return invalid("a file descriptor");
  std::error_code error;
  std::string target = std::filesystem::canonical(path, error);
  if (error) return fail(sys_error(error.value(), "invalid output path: resolve", path));
  return target;
}

// Removes a file when the scope ends, or when a signal terminates the process before that.
class TempFileGuard {
 public:
  explicit TempFileGuard(const std::string& path) {
    path_ = path.c_str();
    for (const int signal_number : kSignals) replace_handler(signal_number, SIG_DFL, on_signal);
  }
  ~TempFileGuard() {
    for (const int signal_number : kSignals) replace_handler(signal_number, on_signal, SIG_DFL);
    ::unlink(path_);
  }
  TempFileGuard(const TempFileGuard&) = delete;

 private:
  // Installs `handler` only if the current one is `expected`, so an ignored or handled signal stays so.
  static void replace_handler(int signal_number, sighandler_t expected, sighandler_t handler) {
    struct sigaction current{};
    if (::sigaction(signal_number, nullptr, &current) == 0 && current.sa_handler == expected)
      ::signal(signal_number, handler);
  }
  static void on_signal(int signal_number) {
    ::unlink(path_);
    ::signal(signal_number, SIG_DFL);
    ::raise(signal_number);
  }

  static constexpr int kSignals[] = {SIGINT, SIGTERM, SIGHUP};
  static inline std::atomic<const char*> path_ = nullptr;
};

}  // namespace

Result<> write_output_file(const std::string& path, int mode, const std::function<Result<>(int fd)>& write) {
  TRY(const std::string target, resolve_destination(path));
  std::string temporary = std::filesystem::path(target).replace_filename(".panal-output-XXXXXX");
  const Fd file(::mkostemp(temporary.data(), O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "invalid output path: create", path));
  const TempFileGuard guard(temporary);
  TRYV(restore_masked_mode(file.get(), path, mode));
  TRYV(write(file.get()));
  if (::fsync(file.get()) != 0) return fail(sys_error(errno, "fsync", path));
  if (::rename(temporary.c_str(), target.c_str()) != 0) return fail(sys_error(errno, "rename", path));
  return {};
}

Result<> download_to_stdout(const ArchiveSource& source) {
  return source([](std::string_view data) {
    write_or_exit(1, data);
    return true;
  });
}

Result<> download(const ArchiveSource& source, const std::string& file) {
  if (file.empty() && ::isatty(1))
    return fail(Code::kInvalid, "cowardly refusing to save to a terminal. Use the -o flag or redirect");
  if (file.empty()) return download_to_stdout(source);
  return write_output_file(file, 0600, [&](int fd) -> Result<> {
    Result<> written;
    TRYV(source([&](std::string_view data) {
      written = write_all(fd, data);
      return written.has_value();
    }));
    return written;
  });
}

}  // namespace panal::cli
