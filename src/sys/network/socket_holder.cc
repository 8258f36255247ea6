#include "sys/network/socket_holder.h"

#include <fmt/format.h>
#include <linux/sockios.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/text.h"
#include "sys/crun/exit_watcher.h"
#include "sys/process/spawn.h"

namespace panal {

// The start time tells the holder from a later process with the same PID.
static std::string holder_identity(int pid) {
  return fmt::format("{} {}", pid, ExitWatcher::process_start_time(pid));
}

Result<> hold_sockets(const std::string& holder_file, std::vector<int> sockets,
                      std::chrono::seconds lifetime) {
  TRY(const int pid, spawn({.argv = {"sleep", std::to_string(lifetime.count())},
                            .cwd = "/",
                            .new_process_group = true,
                            .inherited_fds = std::move(sockets)}));
  auto written = write_file(holder_file, holder_identity(pid));
  if (!written) ::kill(pid, SIGKILL);
  return written;
}

static Result<HeldSockets> copy_sockets_of(int pid, const Fd& pidfd) {
  HeldSockets out;
  for (const std::string& name : list_dir_or_empty(fmt::format("/proc/{}/fd", pid))) {
    const int64_t number = parse_int(name).value_or(0);
    if (number <= STDERR_FILENO) continue;
    Fd socket(static_cast<int>(::syscall(SYS_pidfd_getfd, pidfd.get(), number, 0)));
    if (!socket) return fail(sys_error(errno, "pidfd_getfd"));
    const Fd ns(::ioctl(socket.get(), SIOCGSKNS));
    struct stat status{};
    if (ns && ::fstat(ns.get(), &status) == 0) out[status.st_ino].push_back(std::move(socket));
  }
  return out;
}

Result<HeldSockets> take_held_sockets(const std::string& holder_file) {
  const std::string identity = read_file(holder_file, /*limit_bytes=*/64).value_or("");
  ::unlink(holder_file.c_str());
  const auto pid = static_cast<int>(parse_int(identity.substr(0, identity.find(' '))).value_or(0));
  // The identity is compared afterwards, so that the descriptor cannot refer to another process.
  const Fd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!pidfd || holder_identity(pid) != identity) return HeldSockets{};

  auto sockets = copy_sockets_of(pid, pidfd);
  ::syscall(SYS_pidfd_send_signal, pidfd.get(), SIGKILL, nullptr, 0);
  return sockets;
}

}  // namespace panal
