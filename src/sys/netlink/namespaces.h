// Creates, enters and removes network namespaces, which are kept alive by a bind mount on a file, and sets
// their sysctls. The calls block.
#pragma once
#include <functional>
#include <string>

#include "base/fd.h"

namespace panal {

// Moves the calling thread into a network namespace until the guard is destroyed. Use it only on pool
// threads.
class NamespaceGuard {
 public:
  // With an empty `path`, the thread stays in its namespace.
  static Result<NamespaceGuard> enter(const std::string& path);
  NamespaceGuard(NamespaceGuard&& other) noexcept : original_(std::move(other.original_)) {}
  ~NamespaceGuard();

 private:
  explicit NamespaceGuard(Fd original) : original_(std::move(original)) {}
  Fd original_;  // Invalid if there is nothing to restore.
};

// Calls `open` in a namespace and returns its socket, which stays there. The event loop may call this,
// because a temporary thread enters the namespace.
Result<Fd> open_in_namespace(const std::string& path, const std::function<Result<Fd>()>& open);
// Like socket(2). The socket is non-blocking.
Result<Fd> socket_in_namespace(const std::string& path, int family, int type, int protocol);

// Returns whether a namespace is mounted on the file. After a reboot, only a plain file remains.
bool is_namespace(const std::string& path);
// Sets a key such as "net/ipv4/ip_forward" in the calling thread's namespace.
Result<> sysctl(const std::string& key, const std::string& value);
// Sets net.ipv6.conf.INTERFACE.KEY. Does nothing if the kernel or the interface has no IPv6.
Result<> ipv6_sysctl(const std::string& interface, const std::string& key, const std::string& value);
Result<> create_net_namespace(const std::string& path);
// Unmounts and deletes the file, and succeeds if it is missing. It works for any kind of namespace.
Result<> unpin_namespace(const std::string& path);

}  // namespace panal
