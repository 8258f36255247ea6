#include "daemon/root_directories.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <functional>

#include "base/fd.h"
#include "base/log.h"

namespace panal {

std::string resolve_data_root(const std::string& configured) {
  std::string subdirectory = configured + "/panal";
  const bool has_docker_data = exists(configured + "/image") || exists(configured + "/volumes/metadata.db");
  // node.db marks a directory that Panal already uses. Panal creates "image" too, so that directory indicates
  // Docker's data only where node.db is absent.
  if (!exists(subdirectory + "/node.db") && (!has_docker_data || exists(configured + "/node.db")))
    return configured;
  log::info("the data root contains Docker's data; using a subdirectory", {{"directory", subdirectory}});
  return subdirectory;
}

// Also corrects a directory that an older release or an administrator created.
static Result<> set_mode(const std::string& path, mode_t mode) {
  if (::chmod(path.c_str(), mode) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

Result<> make_root_directories(const std::string& data_root, const std::string& exec_root) {
  // Parent directories are searchable by all.
  for (const auto& path : {data_root, exec_root}) TRYV(make_dirs(path, 0711));
  TRYV(set_mode(data_root, 0700));
  return set_mode(exec_root, 0711);
}

Result<> mount_secrets_tmpfs(const std::string& dir) {
  TRYV(make_dirs(dir, 0700));
  // The mount is not noexec, because a config may be a script.
  const auto mount_with = [&dir](unsigned long flags) {
    return ::mount("tmpfs", dir.c_str(), "tmpfs", flags, "mode=700,size=50%") == 0;
  };
  struct statfs stats{};
  const bool is_on_tmpfs = ::statfs(dir.c_str(), &stats) == 0 && stats.f_type == TMPFS_MAGIC;
  if (!is_on_tmpfs) return mount_with(0) ? Result<>{} : fail(sys_error(errno, "mount tmpfs", dir));

  // An existing mount may have the smaller limit of an earlier release.
  if (mount_with(MS_REMOUNT)) return {};
  // This is a plain directory in a tmpfs such as /run, which is often small and noexec. It remains in use if
  // the mount fails, or if the mount would hide files that an earlier release has stored there.
  if (list_dir_or_empty(dir).empty()) (void)mount_with(0);
  return {};
}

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

static Result<Fd> lock_root(const std::string& description, const std::string& path) {
  return lock_file(path + "/panald.lock", 0600, [&](const std::string& holder) {
    return "failed to start daemon: the " + description + " " + path + " is in use by " + holder;
  });
}

Result<Fd> lock_data_root(const std::string& data_root) { return lock_root("data root", data_root); }

Result<InstanceLocks> acquire_instance_locks(const DaemonOptions& options) {
  InstanceLocks out;
  TRY(out.data_root, lock_data_root(options.data_root));
  TRY(out.exec_root, lock_root("exec root", options.exec_root));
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
