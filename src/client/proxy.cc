#include "client/proxy.h"

#include "base/text.h"
#include "client/config.h"
#include "io/request_head.h"
#include "sys/proxy/proxy_settings.h"

namespace panal::client {

std::optional<HostPort> tcp_endpoint(const Address& address) {
  constexpr std::string_view kScheme = "tcp://";
  if (!address.host.starts_with(kScheme)) return std::nullopt;
  // A path after the host is ignored. Port 2375 is Docker's default.
  return parse_host_port(address.host.substr(0, address.host.find('/', kScheme.size())), 2375);
}

Result<std::optional<Proxy>> find_proxy(const Address& address) {
  const auto target = tcp_endpoint(address);
  if (!target) return std::nullopt;
  const auto settings = proxy_settings([](const std::string& name) { return get_env(name.c_str()); });
  TRY(const auto server,
      select_proxy(settings, address.tls ? TargetScheme::kHttps : TargetScheme::kHttp, *target));
  if (!server) return std::nullopt;
  if (server->scheme != "http" && server->scheme != "https")
    return fail(Code::kInvalid, std::string(address.tls ? "HTTPS_PROXY" : "HTTP_PROXY") +
                                    " must be an http:// or https:// URL; to connect directly, add " +
                                    target->host + " to NO_PROXY");
  Proxy proxy{.address = server->address, .tls = server->scheme == "https"};
  if (server->has_credentials())
    proxy.authorization = "Basic " + base64_encode(server->username + ":" + server->password);
  return proxy;
}

Result<Fd> connect_to_proxy(const Proxy& proxy, const Address& daemon) {
  // This address has no TLS, so dial() connects to it directly and does not look for another proxy.
  TRY(Fd fd, dial({.host = "tcp://" + proxy.address.text()}));
  if (!proxy.tls) return fd;
  return start_tls(std::move(fd), daemon.tls ? daemon : Address{}, proxy.address.host);
}

Result<> open_tunnel(int fd, const Proxy& proxy, const HostPort& target) {
  const std::string host_port = target.text();
  RequestHead head("CONNECT", host_port);
  head.add("Host", host_port);
  if (!proxy.authorization.empty()) head.add("Proxy-Authorization", proxy.authorization);
  TRYV(write_all(fd, head.text()));
  // Bytes after the header belong to the tunnel, so the header is read one byte at a time.
  std::string header;
  char byte = 0;
  while (!header.ends_with("\r\n\r\n") && header.size() < 65536 && ::read(fd, &byte, 1) == 1) header += byte;
  const std::string status = header.substr(0, header.find('\r'));
  const std::vector<std::string> fields = split(status, ' ');
  if (header.ends_with("\r\n\r\n") && fields.size() > 1 && fields[1] == "200") return {};
  return fail(Code::kUnavailable, "proxy " + proxy.address.text() + " refused the connection: " + status);
}

}  // namespace panal::client
