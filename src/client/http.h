// Blocking HTTP/1.1 on a connected socket: the request and response types of the client, chunked uploads, and
// reading a response. A response that ends early is an error, never a short body.
#pragma once
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "base/time.h"

namespace panal::client {

using Headers = std::vector<std::pair<std::string, std::string>>;
// Receives a chunk of a response body. Returning false stops the transfer.
using BodySink = std::function<bool(std::string_view)>;

struct HttpCall {
  std::string method;
  std::string path;
  std::string body = {};
  Headers headers = {};
  BodySink sink = {};        // If set, it receives the body of a successful response.
  int upload_fd = -1;        // If set, its content is sent instead of `body`.
  std::string upgrade = {};  // the protocol to upgrade to, if any
};

struct HttpResult {
  int status = 0;
  Headers headers = {};  // The names are in lower case.
  std::string body = {};
  Fd upgraded = {};  // If the connection was upgraded, `body` holds the first bytes of the stream.

  // Returns an empty string if the header is absent.
  std::string header(std::string_view name) const;
};

// A connection on which a request has been written.
struct OpenRequest {
  Fd fd;
  // A server can reject a request before it has read all of it. Its response then takes precedence over this
  // error.
  Result<> sent = {};
};

// A connection that has been upgraded from HTTP to a raw stream.
struct HijackedConnection {
  Fd fd;
  std::string buffered;     // stream data that arrived with the response header
  bool multiplexed = true;  // false for the raw stream of a TTY
};

// A response whose header has arrived. The body can take as long as a container runs.
struct PendingResponse {
  Fd fd;
  std::string buffered;  // all bytes received so far, including the header
};

// Sends the content of `input_fd` with chunked encoding. It fails only if the input cannot be read; a write
// error is stored in `connection.sent`.
Result<> send_chunked(OpenRequest& connection, int input_fd);
// Reads at least the complete header of a response.
Result<PendingResponse> read_response_header(Fd fd);
// Reads the response to `request`. `buffered` holds the bytes that were already read from the connection.
Result<HttpResult> read_response(OpenRequest connection, const HttpCall& request, std::string buffered = {});
// Limits the wait of each read and write. read_response() then fails with kTimeout.
Result<> set_socket_timeout(const Fd& socket, Duration timeout);

}  // namespace panal::client
