#include "client/dial.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <vector>

#include "base/text.h"
#include "client/process.h"
#include "client/proxy.h"
#include "client/ssh_sharing.h"
#include "sys/loop/async_fd.h"

namespace panal::client {

static Result<Fd> dial_tcp(const std::string& name, const std::string& port) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(name.c_str(), port.c_str(), &hints, &found))
    return fail(Code::kUnavailable, "dial tcp: lookup " + name + ": " + ::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  int last_errno = ECONNREFUSED;
  for (const addrinfo* candidate = found; candidate; candidate = candidate->ai_next) {
    Fd fd(::socket(candidate->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (fd && ::connect(fd.get(), candidate->ai_addr, candidate->ai_addrlen) == 0) return fd;
    last_errno = errno;
  }
  return fail(sys_error(last_errno, "dial tcp", name + ":" + port));
}

static Result<Fd> dial_unix(const std::string& path) {
  auto fd = connect_unix(path, SOCK_STREAM);
  // The caller has a separate message for a socket that the user may not write to.
  if (!fd && ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) != 0 && errno == EACCES)
    fd.error().code = Code::kForbidden;
  return fd;
}

struct HostUrl {
  std::string user, host, port, path;
};

// Parses "USER@HOST:PORT/PATH". An IPv6 host is enclosed in brackets.
static HostUrl parse_host_url(std::string text) {
  HostUrl out;
  if (const size_t slash = text.find('/'); slash != text.npos) {
    out.path = text.substr(slash);
    text.resize(slash);
  }
  if (const size_t at = text.rfind('@'); at != text.npos) {
    out.user = text.substr(0, at);
    text.erase(0, at + 1);
  }
  const size_t colon = text.rfind(':');
  const bool has_port = colon != text.npos && text.find(']', colon) == text.npos;
  out.host = text.substr(0, has_port ? colon : text.npos);
  if (has_port) out.port = text.substr(colon + 1);
  if (out.host.starts_with('[') && out.host.ends_with(']'))
    out.host = out.host.substr(1, out.host.size() - 2);
  return out;
}

// Returns the command with which ssh connects to the remote daemon, whose socket is `path` if that is set.
// The remote host may have the Docker CLI or only Panal. The command runs under sh, because the login shell
// is unknown.
static std::string remote_command(const std::string& path) {
  const std::string host = path.empty() || path == "/" ? "" : "--host=unix://" + path + " ";
  const std::string arguments = host + "system dial-stdio";
  return "sh -c 'command -v docker > /dev/null && exec docker " + arguments + "; exec panal " + arguments +
         "'";
}

// Starts ssh with one end of a socket pair as its standard input and output, and returns the other end. `url`
// is the address without "ssh://".
static Result<Fd> dial_ssh(const std::string& url) {
  const HostUrl target = parse_host_url(url);
  if (target.user.contains(':'))
    return fail(Code::kInvalid,
                "a plain-text password is not supported in an ssh:// address; use an SSH key");
  // ssh could mistake a host that starts with a dash for an option.
  if (target.host.empty() || target.host[0] == '-') return fail(Code::kInvalid, "no host specified");
  std::vector<std::string> command;
  if (!target.user.empty()) command.insert(command.end(), {"-l", target.user});
  if (!target.port.empty()) command.insert(command.end(), {"-p", target.port});
  command.insert(command.end(), {"-o", "ConnectTimeout=30", "-T", "--", target.host});
  command.push_back(remote_command(target.path));
  const std::vector<std::string> sharing = ssh_sharing_options(command);
  command.insert(command.begin(), sharing.begin(), sharing.end());
  command.insert(command.begin(), "ssh");
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(sys_error(errno, "socketpair"));
  Fd local_end(ends[0]);
  const Fd ssh_end(ends[1]);
  // If ssh fails, it prints the reason and the connection closes.
  TRYV(start_detached({.argv = std::move(command), .stdin_fd = ssh_end.get(), .stdout_fd = ssh_end.get()}));
  return local_end;
}

Result<Fd> dial(const Address& address) {
  if (address.host.starts_with("unix://")) return dial_unix(address.host.substr(7));
  if (address.host.starts_with("ssh://")) return dial_ssh(address.host.substr(6));
  // The remaining scheme is tcp://. Port 2375 is Docker's default.
  const HostUrl target = parse_host_url(address.host.substr(6));
  const std::string name = target.host.empty() ? "127.0.0.1" : target.host;
  const std::string port = target.port.empty() ? "2375" : target.port;
  // Without TLS, a proxy takes each request with an absolute URL instead of opening a tunnel.
  // Client::open_request() therefore connects to the proxy itself, and calls this only for direct
  // connections.
  if (!address.tls) return dial_tcp(name, port);
  // With TLS, the proxy opens a CONNECT tunnel, in which the handshake reaches the daemon.
  TRY(const auto proxy, find_proxy(address));
  TRY(Fd fd, proxy ? connect_to_proxy(*proxy, address) : dial_tcp(name, port));
  if (proxy) TRYV(open_tunnel(fd.get(), *proxy, *tcp_endpoint(address)));
  return start_tls(std::move(fd), address, name);
}

}  // namespace panal::client
