#include "sys/log/log_sink.h"

#include <netdb.h>
#include <sys/socket.h>

#include "base/text.h"
#include "sys/loop/async_fd.h"
#include "sys/tls/tls_stream.h"

namespace panal {

namespace {

constexpr size_t kMaxAckBytes = 4096;

class SocketSink final : public LogSink {
 public:
  // `terminator` follows each entry on a stream socket. It is unset for datagrams.
  SocketSink(AsioLoop& loop, Fd fd, std::optional<std::string> terminator, const LogAddress& address)
      : fd_(loop, std::move(fd)),
        terminator_(std::move(terminator)),
        write_timeout_(address.write_timeout),
        ack_timeout_(address.ack_timeout) {}

  Task<Result<>> send(std::string_view entry, std::string_view expected_ack) override {
    std::string data(entry);
    // On a stream, a write appears to succeed after the server has closed the connection, so peek for its end
    // first.
    if (char next; terminator_ && ::recv(fd_.get(), &next, 1, MSG_PEEK | MSG_DONTWAIT) == 0)
      co_return fail(Code::kUnavailable,
                     "send: the log server closed the connection");  // the entry would be lost
    data += terminator_.value_or("");
    for (std::string_view remaining = data; !remaining.empty();) {
      const ssize_t n = ::send(fd_.get(), remaining.data(), remaining.size(), MSG_NOSIGNAL);
      if (n >= 0) {
        remaining.remove_prefix(terminator_ ? static_cast<size_t>(n) : remaining.size());
        continue;
      }
      if (errno == EINTR) continue;
      if (errno == EMSGSIZE) co_return Result<>{};  // too long for a datagram; it stays in the local log
      if (errno != EAGAIN && errno != ENOBUFS) co_return fail(sys_error(errno, "send"));
      if (co_await fd_.writable(write_timeout_) != AsyncFd::Ready::kYes)
        co_return fail(Code::kTimeout, "send: the log server is not accepting data");
    }
    if (expected_ack.empty()) co_return Result<>{};
    co_return co_await read_ack(expected_ack);
  }

 private:
  // Reads from the server until the received data contains `expected_ack`.
  Task<Result<>> read_ack(std::string_view expected_ack) {
    for (std::string received; received.find(expected_ack) == std::string::npos;) {
      char block[512];
      const ssize_t n = ::recv(fd_.get(), block, sizeof block, MSG_DONTWAIT);
      if (n > 0) {
        received.append(block, static_cast<size_t>(n));
        if (received.size() > kMaxAckBytes)
          co_return fail(Code::kUnavailable, "the log server sent an unexpected response");
      } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
        co_return fail(Code::kUnavailable, "the log server closed the connection without responding");
      } else if (co_await fd_.readable(ack_timeout_) != AsyncFd::Ready::kYes) {
        co_return fail(Code::kTimeout, "the log server is not responding");
      }
    }
    co_return Result<>{};
  }

  AsyncFd fd_;
  const std::optional<std::string> terminator_;
  const Duration write_timeout_;
  const Duration ack_timeout_;
};

class TlsSink final : public LogSink {
 public:
  TlsSink(AsioLoop& loop, std::unique_ptr<TlsStream> stream, LogAddress address)
      : loop_(loop), stream_(std::move(stream)), address_(std::move(address)) {}
  Task<Result<>> send(std::string_view entry, std::string_view expected_ack) override {
    // A write to a closed connection appears to succeed. Without an acknowledgment, the loss would go
    // unnoticed.
    if (expected_ack.empty() && stream_->has_peer_closed())
      co_return fail(Code::kUnavailable, "send: the log server closed the connection");
    std::string data(entry);
    data += address_.delimiter;
    // With octet counting (RFC 5425), the length of the entry precedes it.
    if (address_.octet_counting) data.insert(0, std::to_string(data.size()) + " ");
    CO_TRYV(co_await stream_->write(data));
    // The timer closes the stream, which ends a read that is still waiting for the acknowledgment.
    const TimerId deadline = loop_.call_after(address_.ack_timeout, [this] { stream_->close(); });
    Result<> result;
    for (std::string received;
         result && !expected_ack.empty() && received.find(expected_ack) == std::string::npos;) {
      char block[512];
      const auto n = co_await stream_->read(block);
      if (!n || *n == 0 || received.size() > kMaxAckBytes)
        result = fail(Code::kUnavailable, "the log server has not responded");
      else
        received.append(block, *n);
    }
    loop_.cancel(deadline);
    co_return result;
  }

 private:
  AsioLoop& loop_;
  std::unique_ptr<TlsStream> stream_;
  const LogAddress address_;
};

// Connects a UDP socket to the first address of `host`. The name lookup blocks.
Result<Fd> connect_udp(const std::string& host, const std::string& port) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_DGRAM;
  if (const int error = ::getaddrinfo(host.c_str(), port.c_str(), &hints, &found); error != 0)
    return fail(Code::kUnavailable, "lookup " + host + ": " + ::gai_strerror(error));
  Fd fd(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool connected = fd && ::connect(fd.get(), found->ai_addr, found->ai_addrlen) == 0;
  const int error = errno;
  ::freeaddrinfo(found);
  if (!connected) return fail(sys_error(error, "connect", host + ":" + port));
  return fd;
}

// Resolves `host`, and opens a TCP connection to the first of its addresses that accepts one.
Task<Result<Fd>> connect_by_name(AsioLoop& loop, std::string host, uint16_t port, Duration timeout) {
  const auto work = [&host] { return resolve_host(host); };
  CO_TRY(const auto addresses, co_await blocking(loop, work, Lane::kRemote));
  Result<Fd> fd = fail(Code::kUnavailable, "lookup " + host + ": no addresses found");
  for (const auto& address : addresses) {
    fd = co_await connect_tcp(loop, address, port, timeout);
    if (fd) break;
  }
  co_return fd;
}

}  // namespace

Task<Result<std::unique_ptr<LogSink>>> open_log_sink(AsioLoop& loop, LogAddress address) {
  const std::string &scheme = address.scheme, &target = address.target;
  if (scheme == "unix" || scheme == "unixgram") {
    // A socket such as /dev/log may be of either type, so "unix" tries datagrams and then a stream.
    bool stream = false;
    auto fd = connect_unix(target, SOCK_DGRAM | SOCK_NONBLOCK);
    if (!fd && scheme == "unix") {
      fd = connect_unix(target, SOCK_STREAM | SOCK_NONBLOCK);
      stream = true;
    }
    if (!fd) co_return std::unexpected(fd.error());
    co_return std::make_unique<SocketSink>(loop, std::move(*fd),
                                           stream ? std::optional(address.delimiter) : std::nullopt, address);
  }
  // For the remaining schemes, the target is "HOST:PORT", with an IPv6 address in brackets.
  const size_t colon = target.rfind(':');
  std::string host = target.substr(0, colon), port = target.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (scheme == "udp") {
    const auto work = [&host, &port] { return connect_udp(host, port); };
    CO_TRY(Fd fd, co_await blocking(loop, work, Lane::kRemote));
    co_return std::make_unique<SocketSink>(loop, std::move(fd), std::nullopt, address);
  }
  TlsContext context;
  if (scheme == "tcp+tls") {
    CO_TRY(context, make_client_context(address.ca_file, address.certificate_file, address.key_file,
                                        address.skip_verify));
  }
  // 514 is the default port of syslog.
  const auto number = static_cast<uint16_t>(parse_int(port).value_or(514));
  CO_TRY(Fd fd, co_await connect_by_name(loop, host, number, address.write_timeout));
  if (!context) co_return std::make_unique<SocketSink>(loop, std::move(fd), address.delimiter, address);
  auto stream = std::make_unique<TlsStream>(loop, std::move(fd), context, TlsStream::Side::kClient);
  stream->expect_host(host);
  CO_TRYV(co_await stream->handshake(address.write_timeout));
  co_return std::make_unique<TlsSink>(loop, std::move(stream), std::move(address));
}

}  // namespace panal
