#include "daemon/instance_locks.h"

#include <fcntl.h>

#include <functional>

#include "base/fd.h"

namespace panal {

// Creates and locks a file without waiting. The lock lasts until the returned descriptor is closed. If
// another process has the lock, `conflict_message` builds the error from a description of that process.
static Result<Fd> lock_file(const std::string& path, int mode,
                            const std::function<std::string(const std::string& holder)>& conflict_message) {
  Fd fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, mode));
  if (!fd) return fail(sys_error(errno, "open", path));
  // The daemon's umask has removed the permissions of other users from `mode`.
  TRYV(restore_masked_mode(fd.get(), path, mode));
  struct flock exclusive{.l_type = F_WRLCK, .l_whence = SEEK_SET};
  if (::fcntl(fd.get(), F_SETLK, &exclusive) == 0) return fd;
  // The lock is taken. F_GETLK finds the holder's PID, unless it has just exited or is in another PID
  // namespace.
  struct flock holder{.l_type = F_WRLCK, .l_whence = SEEK_SET};
  const bool is_holder_known =
      ::fcntl(fd.get(), F_GETLK, &holder) == 0 && holder.l_type != F_UNLCK && holder.l_pid > 0;
  return fail(Code::kConflict,
              conflict_message(is_holder_known ? "process with PID " + std::to_string(holder.l_pid)
                                               : "another panald"));
}

Result<Fd> lock_exec_root(const std::string& exec_root) {
  return lock_file(exec_root + "/panald.lock", 0600, [&exec_root](const std::string& holder) {
    return "the exec root " + exec_root + " is in use by " + holder + ": stop the daemon first";
  });
}

Result<InstanceLocks> acquire_instance_locks(const DaemonOptions& options) {
  InstanceLocks out;
  const auto in_use = [](const std::string& description, const std::string& path) {
    return [description, path](const std::string& holder) {
      return "failed to start daemon: the " + description + " " + path + " is in use by " + holder;
    };
  };
  TRY(out.data_root,
      lock_file(options.data_root + "/panald.lock", 0600, in_use("data root", options.data_root)));
  TRY(out.exec_root,
      lock_file(options.exec_root + "/panald.lock", 0600, in_use("exec root", options.exec_root)));
  TRY(out.pidfile, lock_file(options.pidfile, 0644, [&options](const std::string& holder) {
        return "failed to start daemon, ensure panald is not running or delete " + options.pidfile + ": " +
               holder + " is still running";
      }));
  const std::string pid = std::to_string(::getpid());
  if (::ftruncate(out.pidfile.get(), 0) != 0 ||
      ::pwrite(out.pidfile.get(), pid.data(), pid.size(), 0) != static_cast<ssize_t>(pid.size()))
    return fail(sys_error(errno, "write", options.pidfile));
  return out;
}

}  // namespace panal
