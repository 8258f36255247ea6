#include "client/http.h"

#include <fmt/core.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "sys/http/parser.h"

namespace panal::client {

static constexpr size_t kMaxResponseBytes = 256 << 20;

static Error closed_connection_error() {
  return {Code::kUnavailable,
          "the daemon closed the connection unexpectedly; check that it is still running"};
}

std::string HttpResult::header(std::string_view name) const {
  for (const auto& [key, value] : headers)
    if (key == name) return value;
  return "";
}

Result<> set_socket_timeout(const Fd& socket, Duration timeout) {
  const timeval limit{.tv_sec = timeout / 1s, .tv_usec = timeout % 1s / 1us};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    if (::setsockopt(socket.get(), SOL_SOCKET, option, &limit, sizeof limit) != 0)
      return fail(sys_error(errno, "setsockopt"));
  return {};
}

Result<> send_chunked(OpenRequest& connection, int input_fd) {
  std::string data(1 << 18, '\0');
  while (connection.sent) {
    const ssize_t n = ::read(input_fd, data.data(), data.size());
    if (n < 0 && errno != EINTR && errno != EAGAIN) return fail(sys_error(errno, "read"));
    if (n < 0) {
      // The input may be non-blocking, so wait for more data.
      pollfd readable{input_fd, POLLIN, 0};
      ::poll(&readable, 1, -1);
      continue;
    }
    std::string chunk = fmt::format("{:x}\r\n", n);
    chunk.reserve(chunk.size() + static_cast<size_t>(n) + 2);
    chunk.append(data, 0, static_cast<size_t>(n)).append("\r\n");
    connection.sent = write_all(connection.fd.get(), chunk);
    // The empty chunk that was just sent ends the body.
    if (n == 0) break;
  }
  return {};
}

Result<PendingResponse> read_response_header(Fd fd) {
  PendingResponse pending{std::move(fd), ""};
  char data[4096];
  while (!pending.buffered.contains("\r\n\r\n")) {
    const ssize_t n = ::read(pending.fd.get(), data, sizeof data);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return fail(closed_connection_error());
    pending.buffered.append(data, static_cast<size_t>(n));
  }
  return pending;
}

Result<HttpResult> read_response(OpenRequest connection, const HttpCall& request, std::string buffered) {
  HttpParser parser(HttpParser::Kind::kResponse);
  HttpResult response;
  bool wants_more = true;
  const std::function<void(std::string_view)> on_body = [&](std::string_view data) {
    // The body of an error response holds the message, so it never goes to the sink.
    if (request.sink && parser.head().status < 400)
      wants_more = wants_more && request.sink(data);
    else
      response.body += data;
  };
  // Old daemons answer an attach request with 200 instead of 101.
  const auto is_upgraded = [&] {
    return parser.head().status == 101 || (request.upgrade == "tcp" && parser.head().status == 200);
  };
  const auto parse_buffered = [&]() -> Result<> {
    TRY(const size_t consumed, parser.feed(buffered, on_body));
    buffered.erase(0, consumed);
    return {};
  };

  if (!buffered.empty()) TRYV(parse_buffered());
  std::string chunk(65536, '\0');
  while (!parser.done() && wants_more) {
    // No HTTP body follows the header of an upgrade or of a response to HEAD.
    if (parser.header_done() && (is_upgraded() || request.method == "HEAD")) break;
    if (response.body.size() > kMaxResponseBytes)
      return fail(Code::kTooLarge, "the daemon's response exceeds the limit of 256 MiB");
    const ssize_t n = ::read(connection.fd.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN)
      return fail(Code::kTimeout,
                  fmt::format("the daemon has not responded to {} {} in time", request.method, request.path));
    if (n <= 0) {
      // Only a response without a length and without chunks ends when its connection closes.
      if (parser.header_done() && (n < 0 || !parser.finish()))
        return fail(Code::kUnavailable, "unexpected EOF");
      break;
    }
    buffered.append(chunk.data(), static_cast<size_t>(n));
    TRYV(parse_buffered());
  }
  // Without a response, a failure to send the request is the better explanation.
  if (!parser.header_done())
    return fail(connection.sent ? closed_connection_error() : connection.sent.error());

  response.status = parser.head().status;
  response.headers = std::move(parser.head().fields);
  if (is_upgraded()) {
    response.upgraded = std::move(connection.fd);
    response.body += buffered;
  }
  return response;
}

}  // namespace panal::client
