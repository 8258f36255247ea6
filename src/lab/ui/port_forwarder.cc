#include "lab/ui/port_forwarder.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/text.h"
#include "sys/loop/unix_listener.h"
#include "sys/netlink/rtnl.h"

namespace panal {

Result<Fd> connect_inside(const std::string& network, const std::string& address, uint16_t port) {
  TRY(const auto inside, InNamespace::enter(network));
  Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket) return fail(sys_error(errno, "socket"));
  const timeval patience{.tv_sec = 2, .tv_usec = 0};  // connect() keeps it, too
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  ::inet_pton(AF_INET, address.c_str(), &to.sin_addr);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0)
    return fail(sys_error(errno, "connect", address + ":" + std::to_string(port)));
  return socket;
}

Greeting ask_inside(const std::string& network, const std::string& address, uint16_t port) {
  const auto socket = connect_inside(network, address, port);
  if (!socket) return {false, socket.error().message};
  const auto asked = write_all(socket->get(), "GET / HTTP/1.0\r\nHost: " + address + "\r\n\r\n");
  const auto answer = read_all(socket->get(), 1 << 20);
  if (!asked || !answer || !answer->starts_with("HTTP/"))
    return {false, !answer ? answer.error().message : address + " did not return an HTTP response"};
  const size_t head = answer->find("\r\n\r\n");
  const std::string body = head == answer->npos ? "" : answer->substr(head + 4, 200);
  return {true, std::string(trim(body.substr(0, body.find('\n'))))};
}

static uint16_t port_of(const Fd& listener) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin_port);
}

Result<uint16_t> OpenPorts::open(uint16_t port, std::vector<std::string> addresses) {
  Way& way = ways_[port];
  way.addresses = std::move(addresses);
  if (way.listener) return way.here;
  auto listener = listen_tcp("127.0.0.1", port);
  if (!listener) listener = listen_tcp("127.0.0.1", 0);
  if (!listener) return std::unexpected(listener.error());
  way.here = port_of(*listener);
  way.listener = std::make_unique<UnixListener>(loop_, std::move(*listener),
                                                [this, port](Stream& client) { return join(port, client); });
  return way.here;
}

static Task<void> copy(Stream& from, Stream& to) {
  std::string chunk(16384, '\0');
  for (;;) {
    const auto n = co_await from.read(chunk);
    if (!n || *n == 0) break;
    if (!co_await to.write(std::string_view(chunk).substr(0, *n))) break;
  }
  to.close_write();
}

Task<void> OpenPorts::join(uint16_t port, Stream& client) {
  const std::function<Result<Fd>()> connect = [network = network_, addresses = ways_[port].addresses, port] {
    Result<Fd> last = fail(Code::kUnavailable, "no lab node is running");
    for (const auto& address : addresses) {
      last = connect_inside(network, address, port);
      if (last) break;
    }
    return last;
  };
  auto connected = co_await blocking(loop_, connect, Lane::kRemote);
  if (!connected) co_return;
  FdStream service(loop_, std::move(*connected));
  const auto end_with_client = [&]() -> Task<void> {
    co_await client.hung_up();
    service.close();
  };
  Scope asking;
  asking.spawn(copy(client, service));
  asking.spawn(end_with_client());
  co_await copy(service, client);
  client.close();
  co_await asking.join();
}

Task<void> OpenPorts::end() {
  for (auto& [port, way] : ways_)
    if (way.listener) co_await way.listener->end();
  ways_.clear();
}

}  // namespace panal
