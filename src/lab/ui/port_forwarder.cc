#include "lab/ui/port_forwarder.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/text.h"
#include "lab/rootless_holder.h"
#include "sys/loop/unix_listener.h"

namespace panal {

namespace {

// Lets a browser reach any host of a lab's HTTP ingress without a DNS entry. Browsers resolve every name
// below "localhost" to the loopback address, so "shop.example.org.lab.localhost" stands for
// "shop.example.org".
//
// `start` holds the first bytes of a connection. If they contain a complete request head whose Host header
// ends in ".lab.localhost", this returns them with that suffix and the port removed from the header. Except
// for an upgrade, it also asks the server to close the connection, because later requests on it would keep
// the alias. Anything else is returned unchanged.
std::string resolve_host_alias(std::string start) {
  constexpr std::string_view kAliasSuffix = ".lab.localhost";
  constexpr std::string_view kHostHeader = "\r\nhost:";
  const size_t head_size = start.find("\r\n\r\n");
  if (head_size == std::string::npos) return start;
  const std::string head = lower(start.substr(0, head_size)) + "\r\n";
  const size_t header = head.find(kHostHeader);
  if (header == std::string::npos) return start;

  const size_t value = header + kHostHeader.size();
  const size_t value_size = head.find("\r\n", value) - value;
  const std::string authority(trim(head.substr(value, value_size)));
  const std::string name = authority.substr(0, authority.find(':'));
  if (!name.ends_with(kAliasSuffix)) return start;
  // A WebSocket keeps its connection, but sends no further requests on it.
  const std::string close = head.contains("\r\nupgrade:") ? "" : "\r\nConnection: close";
  return start.replace(value, value_size, " " + name.substr(0, name.size() - kAliasSuffix.size()) + close);
}

}  // namespace

// Opens a TCP connection from the target's network namespace. This blocks for up to 2 seconds, and so does
// each read or write on the socket.
static Result<Fd> connect_to_target(const NodeTarget& target, uint16_t port) {
  const std::string& address = target.address;
  TRY(Fd socket, open_lab_socket(target.netns));
  const timeval timeout{.tv_sec = 2, .tv_usec = 0};  // also applies to connect()
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  sockaddr_in peer{};
  peer.sin_family = AF_INET;
  peer.sin_port = htons(port);
  ::inet_pton(AF_INET, address.c_str(), &peer.sin_addr);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&peer), sizeof peer) != 0)
    return fail(sys_error(errno, "connect", address + ":" + std::to_string(port)));
  return socket;
}

ProbeResult probe_http(const NodeTarget& target, uint16_t port) {
  const std::string& address = target.address;
  const auto socket = connect_to_target(target, port);
  if (!socket) return {false, socket.error().message};
  const auto sent = write_all(socket->get(), "GET / HTTP/1.0\r\nHost: " + address + "\r\n\r\n");
  const auto response = read_all(socket->get(), 1 << 20);
  if (!sent || !response || !response->starts_with("HTTP/"))
    return {false, !response ? response.error().message : address + " did not return an HTTP response"};
  const size_t head = response->find("\r\n\r\n");
  const std::string body = head == response->npos ? "" : response->substr(head + 4, 200);
  return {true, std::string(trim(body.substr(0, body.find('\n'))))};
}

static uint16_t listener_port(const Fd& listener) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin_port);
}

Result<uint16_t> PortForwarder::open(uint16_t port) {
  Forward& forward = forwards_[port];
  if (forward.listener) return forward.local_port;
  auto listener = listen_tcp("127.0.0.1", port);
  // Port 0 makes the kernel choose a free port.
  if (!listener) listener = listen_tcp("127.0.0.1", 0);
  if (!listener) return std::unexpected(listener.error());
  forward.local_port = listener_port(*listener);
  forward.listener = std::make_unique<UnixListener>(
      loop_, std::move(*listener), [this, port](Stream& client) { return forward_connection(port, client); });
  return forward.local_port;
}

static constexpr size_t kForwardChunkBytes = 16384;
static constexpr uint16_t kIngressHttpPort = 80;

static Task<void> copy(Stream& from, Stream& to) {
  std::string chunk(kForwardChunkBytes, '\0');
  for (;;) {
    const auto n = co_await from.read(chunk);
    if (!n || *n == 0) break;
    if (!co_await to.write(std::string_view(chunk).substr(0, *n))) break;
  }
  to.close_write();
}

// Like copy(), but resolves a host alias in the first request; see host_alias.h. A browser writes the head of
// its request at once, so the first chunk has all of it.
static Task<void> copy_http_request(Stream& from, Stream& to) {
  std::string start(kForwardChunkBytes, '\0');
  const auto size = co_await from.read(start);
  start.resize(size.value_or(0));
  start = resolve_host_alias(std::move(start));
  if (!start.empty() && co_await to.write(start)) co_await copy(from, to);
  to.close_write();
}

// Connects to `port` on the first target that accepts, and copies in both directions until the service has
// finished or the client hangs up.
Task<void> PortForwarder::forward_connection(uint16_t port, Stream& client) {
  const std::function<Result<Fd>()> connect = [targets = find_targets_(), port] {
    Result<Fd> last = fail(Code::kUnavailable, "no lab node is running");
    for (const NodeTarget& target : targets) {
      last = connect_to_target(target, port);
      if (last) break;
    }
    return last;
  };
  auto connected = co_await blocking(loop_, connect, Lane::kRemote);
  if (!connected) co_return;
  FdStream service(loop_, std::move(*connected));
  const auto close_on_hangup = [&]() -> Task<void> {
    co_await client.wait_for_hangup();
    service.close();
  };
  Scope scope;
  // A request to the HTTP ingress may name its host by an alias, "HOST.lab.localhost", which must be
  // rewritten to HOST.
  scope.spawn(port == kIngressHttpPort ? copy_http_request(client, service) : copy(client, service));
  scope.spawn(close_on_hangup());
  co_await copy(service, client);
  client.close();
  co_await scope.join();
}

Task<void> PortForwarder::shut_down() {
  for (auto& [port, forward] : forwards_)
    if (forward.listener) co_await forward.listener->shutdown();
  forwards_.clear();
}

}  // namespace panal
