#include "sys/netlink/namespaces.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/statfs.h>

#include <cstdlib>
#include <thread>

namespace panal {

Result<NamespaceGuard> NamespaceGuard::enter(const std::string& path) {
  if (path.empty()) return NamespaceGuard(Fd());
  Fd original(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!original) return fail(sys_error(errno, "open", "/proc/thread-self/ns/net"));
  Fd target(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!target) return fail(sys_error(errno, "open", path));
  if (::setns(target.get(), CLONE_NEWNET) != 0) return fail(sys_error(errno, "setns", path));
  return NamespaceGuard(std::move(original));
}

NamespaceGuard::~NamespaceGuard() {
  if (original_ && ::setns(original_.get(), CLONE_NEWNET) != 0)
    std::abort();  // A pool thread must not continue in the wrong namespace.
}

Result<Fd> open_in_namespace(const std::string& path, const std::function<Result<Fd>()>& open) {
  const auto enter_and_open = [&]() -> Result<Fd> {
    TRY(auto ns, NamespaceGuard::enter(path));
    return open();
  };
  Result<Fd> socket;
  std::thread([&] { socket = enter_and_open(); }).join();
  return socket;
}

Result<Fd> socket_in_namespace(const std::string& path, int family, int type, int protocol) {
  return open_in_namespace(path, [&]() -> Result<Fd> {
    Fd socket(::socket(family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
    if (!socket) return fail(sys_error(errno, "open a socket in", path));
    return socket;
  });
}

bool is_namespace(const std::string& path) {
  struct statfs info{};
  return ::statfs(path.c_str(), &info) == 0 && info.f_type == NSFS_MAGIC;
}

Result<> sysctl(const std::string& key, const std::string& value) {
  return write_file("/proc/sys/" + key, value);
}

Result<> ipv6_sysctl(const std::string& interface, const std::string& key, const std::string& value) {
  const std::string directory = "net/ipv6/conf/" + interface;
  return exists("/proc/sys/" + directory) ? sysctl(directory + "/" + key, value) : Result<>{};
}

Result<> create_net_namespace(const std::string& path) {
  Fd file(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0444));
  if (!file) return fail(sys_error(errno, "open", path));
  Fd original(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!original) return fail(sys_error(errno, "open", "/proc/thread-self/ns/net"));
  // The thread moves into a new namespace, pins it with a bind mount and returns to the original one. If it
  // cannot return, the process aborts, because the thread must not continue in the wrong namespace.
  if (::unshare(CLONE_NEWNET) != 0) return fail(sys_error(errno, "unshare"));
  const int mounted = ::mount("/proc/thread-self/ns/net", path.c_str(), "", MS_BIND, nullptr);
  const int error = errno;
  if (::setns(original.get(), CLONE_NEWNET) != 0) std::abort();
  if (mounted != 0) return fail(sys_error(error, "mount", path));
  return {};
}

Result<> unpin_namespace(const std::string& path) {
  // EINVAL means that nothing is mounted on the file.
  if (::umount2(path.c_str(), MNT_DETACH) != 0 && errno != EINVAL && errno != ENOENT)
    return fail(sys_error(errno, "umount", path));
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return fail(sys_error(errno, "unlink", path));
  return {};
}

}  // namespace panal
