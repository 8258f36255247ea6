#include "sys/network/dns_forwarder.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

#include "sys/loop/async_fd.h"
#include "sys/loop/socket_address.h"
#include "sys/netlink/namespaces.h"

namespace panal {

Task<Result<>> write_dns_message(Stream& stream, std::string message) {
  message.insert(0, {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())});
  co_return co_await stream.write(message);
}

Task<Result<std::string>> read_dns_message(Stream& stream, std::string& buffer) {
  std::array<char, 4096> chunk;
  for (;;) {
    const auto byte = [&buffer](size_t index) -> size_t { return static_cast<uint8_t>(buffer[index]); };
    const size_t size = buffer.size() < 2 ? 0 : byte(0) << 8 | byte(1);
    if (size > 0 && buffer.size() >= 2 + size) {
      std::string message = buffer.substr(2, size);
      buffer.erase(0, 2 + size);
      co_return message;
    }
    CO_TRY(const size_t n, co_await stream.read(chunk));
    if (n == 0) co_return fail(Code::kUnavailable, "the DNS connection was closed");
    buffer.append(chunk.data(), n);
  }
}

// Returns the socket address of port 53 at `server`, which may be an IPv6 address with a "%interface" zone.
static Result<SocketAddress> server_address(const std::string& server) {
  const size_t zone = server.contains(':') ? server.find('%') : std::string::npos;
  auto address = SocketAddress::parse({server.substr(0, zone), 53});
  if (!address || server.empty()) return fail(Code::kInvalid, "invalid DNS server address: " + server);
  if (zone != std::string::npos)
    reinterpret_cast<sockaddr_in6*>(address->get())->sin6_scope_id = ::if_nametoindex(&server[zone + 1]);
  return address;
}

// A DNS header has 12 bytes. It starts with the query's ID, and the next bit marks a response.
static bool is_response_to(std::string_view response, std::string_view query) {
  return response.size() >= 12 && response.substr(0, 2) == query.substr(0, 2) && (response[2] & 0x80);
}

// Opens a socket to the server in the namespace from which it is queried. For TCP, the connection may still
// be in progress: the first write waits for it.
static Task<Result<Fd>> connect_upstream(AsioLoop& loop, KernelNetwork::DnsUpstream server, int type) {
  auto open = [server, type]() -> Result<Fd> {
    TRY(auto ns, NamespaceGuard::enter(server.ns_path));
    TRY(const auto address, server_address(server.address));
    Fd fd(::socket(address.family(), type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!fd) return fail(sys_error(errno, "socket"));
    if (::connect(fd.get(), address.get(), address.size) != 0 && errno != EINPROGRESS)
      return fail(sys_error(errno, "connect", server.address));
    return fd;
  };
  // An empty path means the host's namespace. Only entering another one needs the thread pool.
  if (server.ns_path.empty()) co_return open();
  co_return co_await blocking(loop, open);
}

static Task<Result<std::string>> query_udp(AsioLoop& loop, std::string query,
                                           KernelNetwork::DnsUpstream upstream, Duration timeout) {
  const std::string server = upstream.address;
  CO_TRY(Fd fd, co_await connect_upstream(loop, upstream, SOCK_DGRAM));
  if (::send(fd.get(), query.data(), query.size(), 0) < 0) co_return fail(sys_error(errno, "send", server));
  AsyncFd socket(loop, std::move(fd));
  const MonoTime deadline = loop.now() + timeout;
  std::string response(65535, '\0');
  while (loop.now() < deadline) {
    if (co_await socket.readable(deadline - loop.now()) != AsyncFd::Ready::kYes) break;
    const ssize_t n = ::recv(socket.get(), response.data(), response.size(), MSG_DONTWAIT);
    if (n < 0 && errno != EAGAIN) co_return fail(sys_error(errno, "recv", server));
    // A datagram that is not the response to this query is ignored, and the wait continues.
    if (n > 0 && is_response_to({response.data(), static_cast<size_t>(n)}, query))
      co_return response.substr(0, static_cast<size_t>(n));
  }
  co_return fail(Code::kTimeout, "DNS server " + server + " did not respond");
}

static Task<Result<std::string>> query_tcp(AsioLoop& loop, std::string query,
                                           KernelNetwork::DnsUpstream upstream, Duration timeout) {
  const std::string server = upstream.address;
  CO_TRY(Fd fd, co_await connect_upstream(loop, upstream, SOCK_STREAM));
  FdStream stream(loop, std::move(fd));
  // Closing the stream makes the pending read or write fail, which implements the timeout.
  const TimerId deadline = loop.call_after(timeout, [&stream] { stream.close(); });
  std::string buffer;
  const auto exchange = [&]() -> Task<Result<std::string>> {
    CO_TRYV(co_await write_dns_message(stream, query));
    co_return co_await read_dns_message(stream, buffer);
  };
  auto response = co_await exchange();
  loop.cancel(deadline);
  if (response && !is_response_to(*response, query))
    co_return fail(Code::kUnavailable, "DNS server " + server + " sent an invalid response");
  co_return response;
}

Task<Result<std::string>> forward_dns_query(AsioLoop& loop, std::string query,
                                            std::vector<KernelNetwork::DnsUpstream> servers,
                                            KernelNetwork::DnsTransport transport) {
  constexpr int kServerFailure = 2;
  constexpr int kRefused = 5;
  std::optional<std::string> refusal;
  for (const auto& server : servers) {
    auto response = transport == KernelNetwork::DnsTransport::kTcp
                        ? co_await query_tcp(loop, query, server, 4s)
                        : co_await query_udp(loop, query, server, 2s);
    if (!response) continue;
    // The low four bits of the fourth byte are the response code.
    const int code = (*response)[3] & 15;
    if (code != kServerFailure && code != kRefused) co_return std::move(*response);
    if (!refusal) refusal = std::move(*response);
  }
  if (refusal) co_return std::move(*refusal);
  co_return fail(Code::kUnavailable, "no DNS server responded");
}

}  // namespace panal
