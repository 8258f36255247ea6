#include "daemon/listeners.h"

#include <sys/socket.h>

#include "base/log.h"
#include "base/text.h"

namespace panal {
namespace {

struct BoundSocket {
  Fd fd;
  HttpServer::Origin from;
};

std::string insecure_warning(const std::string& host, bool is_encrypted) {
  return "[DEPRECATION NOTICE]: API is accessible on " + std::string(is_encrypted ? "https://" : "http://") +
         host + (is_encrypted ? " without TLS client verification.\n" : " without encryption.\n") +
         "         Access to the remote API is equivalent to root access on the host. Refer\n"
         "         to the 'Docker daemon attack surface' section in the documentation for\n"
         "         more information: https://docs.docker.com/go/attack-surface/";
}

// Takes the sockets that fd://SELECTOR names: all for "" or "*", or else those with that descriptor number or
// name. systemd numbers the descriptors from 3.
Result<std::vector<BoundSocket>> take_activated_sockets(const std::string& selector, Systemd& supervisor,
                                                        const DaemonOptions& options,
                                                        std::vector<std::string>& warnings) {
  auto& sockets = supervisor.sockets();
  if (sockets.empty())
    return fail(Code::kInvalid,
                "no sockets found via socket activation: make sure the service was started by systemd");
  const auto number = parse_int(selector);
  std::vector<BoundSocket> out;
  for (size_t i = 0; i < sockets.size(); ++i) {
    const bool matches = selector.empty() || selector == "*" ||
                         (number ? *number == static_cast<int64_t>(i) + 3 : sockets[i].name == selector);
    // A socket without a descriptor was taken by an earlier fd:// host.
    if (!matches || !sockets[i].fd) continue;
    int listening = 0;
    socklen_t size = sizeof listening;
    sockaddr_storage address{};
    socklen_t length = sizeof address;
    const int fd = sockets[i].fd.get();
    if (::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &size) != 0 || !listening ||
        ::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &length) != 0)
      return fail(Code::kInvalid, "failed to listen on systemd activated file: fd " + std::to_string(i + 3));
    const bool is_unix = address.ss_family == AF_UNIX;
    if (!is_unix && !options.tls && !options.allow_plain_tcp)
      return fail(Code::kInvalid,
                  "systemd passed a TCP socket, but listening without TLS is refused: use --tlsverify");
    if (!is_unix && !options.tlsverify)
      warnings.push_back(insecure_warning("fd " + std::to_string(i + 3), options.tls));
    out.push_back(
        {std::move(sockets[i].fd), is_unix ? HttpServer::Origin::kLocal : HttpServer::Origin::kRemote});
  }
  if (out.empty())
    return fail(Code::kInvalid,
                "no socket passed by systemd matches fd://" + selector + ": check the socket unit");
  return out;
}

// `host` is "ADDRESS:PORT" without a scheme. An IPv6 address is in brackets.
Result<BoundSocket> bind_tcp(const std::string& host) {
  const size_t colon = host.rfind(':');
  std::string address = host.substr(0, colon);
  if (address.starts_with('[')) address = address.substr(1, address.size() - 2);
  TRY(Fd fd, listen_tcp(address, static_cast<uint16_t>(parse_int(host.substr(colon + 1)).value_or(0))));
  return BoundSocket{std::move(fd), HttpServer::Origin::kRemote};
}

}  // namespace

Result<ApiListeners> open_api_listeners(const DaemonOptions& options, Systemd& supervisor,
                                        HttpServer& server) {
  ApiListeners out;
  TlsContext tls;
  if (options.tls) {
    TRY(tls, make_api_context(options.tlscert, options.tlskey, options.tlsverify ? options.tlscacert : ""));
  }
  std::vector<BoundSocket> bound;
  for (const auto& host : options.hosts) {
    if (host.starts_with("unix://")) {
      TRY(Fd fd, listen_unix(host.substr(7), 0660, options.group));
      out.socket_files.push_back(host.substr(7));
      bound.push_back({std::move(fd), HttpServer::Origin::kLocal});
    } else if (host.starts_with("fd://")) {
      TRY(auto sockets, take_activated_sockets(host.substr(5), supervisor, options, out.warnings));
      for (auto& socket : sockets) bound.push_back(std::move(socket));
    } else {
      // The only other scheme is "tcp://".
      auto opened = bind_tcp(host.substr(6));
      if (!opened) return fail(wrap("failed to load listeners", opened.error()));
      bound.push_back(std::move(*opened));
      if (!options.tlsverify) out.warnings.push_back(insecure_warning(host.substr(6), options.tls));
    }
  }
  // The log gets only the first line. `docker info` shows the whole text.
  for (const auto& warning : out.warnings) log::warn(warning.substr(0, warning.find('\n')));
  for (auto& socket : bound)
    server.listen(std::move(socket.fd), socket.from,
                  socket.from == HttpServer::Origin::kRemote ? tls : nullptr);
  return out;
}

}  // namespace panal
