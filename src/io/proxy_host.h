// What the HTTP ingress needs from the host besides the container engine: the HAProxy program, its control
// socket and the packet filter in its network namespace. sys/network implements it.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

inline constexpr ErrorReason kServerHandshakeFailed{"the TLS handshake with a server failed"};

struct ProxyTarget {
  std::string address;  // IPv4
  uint16_t port = 0;    // TCP
  auto operator<=>(const ProxyTarget&) const = default;
};

class ProxyHost {
 public:
  virtual ~ProxyHost() = default;
  // Returns the path of haproxy without symlinks, or an empty string if it is not installed.
  virtual std::string find_haproxy() = 0;
  // Returns the host's trusted CAs as PEM, or an empty string if it has none.
  virtual std::string read_trusted_cas() = 0;
  // Sends `request` to a Unix socket, and returns everything that arrives until the server closes the
  // connection. The proxy owns the socket's directory, so a symlink at `path` is not followed.
  virtual Task<Result<std::string>> exchange(std::string path, std::string request, Duration timeout) = 0;
  // Installs the filter that keeps a namespace from opening connections, unless it is installed already.
  virtual Task<Result<>> install_filter(std::string ns_path) = 0;
  // Atomically replaces the exceptions to that filter. Established connections are not affected.
  virtual Task<Result<>> allow_targets(std::string ns_path, std::set<ProxyTarget> targets) = 0;
  // Opens a TCP connection from the namespace, and closes it. Unless `tls_name` is empty, the server must
  // have a certificate for that name from a trusted CA, or the error has the reason kServerHandshakeFailed.
  virtual Task<Result<>> probe(std::string ns_path, ProxyTarget target, std::string tls_name,
                               Duration timeout) = 0;
  // Returns the IP addresses that the host's resolver has for a name.
  virtual Task<Result<std::vector<std::string>>> resolve(std::string name) = 0;
};

}  // namespace panal
