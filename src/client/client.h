// A blocking client for the Engine API. Each request uses a new connection. If the daemon is older than the
// client, the client falls back to the daemon's API version.
#pragma once
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "client/dial.h"

namespace panal::cli {

using Headers = std::vector<std::pair<std::string, std::string>>;
// Receives a chunk of a response body. Returning false stops the transfer.
using BodySink = std::function<bool(std::string_view)>;

// A connection that has been upgraded from HTTP to a raw stream.
struct HijackedConnection {
  Fd fd;
  std::string buffered;     // stream data that arrived with the response header
  bool multiplexed = true;  // false for the raw stream of a TTY
};

// A response whose header has arrived. The body can take as long as a container runs.
struct PendingResponse {
  Fd fd;
  std::string buffered;  // the bytes received so far
};

class Client {
 public:
  // `version` fixes the API version. If it is empty, the client negotiates one.
  Client(Address address, Headers headers, std::string version);

  // Returns the response body. A status of 400 or higher is an error with the daemon's message.
  Result<std::string> call(const std::string& method, const std::string& path, const std::string& body = {},
                           const Headers& headers = {});
  Result<Json> get(const std::string& path);
  Result<Json> post(const std::string& path, const Json& body = nullptr, const Headers& headers = {});
  Result<> remove(const std::string& path);
  // Passes the response body to `sink` as it arrives.
  Result<> stream(const std::string& method, const std::string& path, const BodySink& sink,
                  const std::string& body = {}, const Headers& headers = {});
  // Sends the content of a descriptor as the request body.
  Result<> upload(const std::string& method, const std::string& path, int input_fd, const BodySink& sink,
                  const Headers& headers = {});
  Result<HijackedConnection> upgrade(const std::string& path, const std::string& body);
  // Upgrades a connection to another protocol, such as h2c.
  Result<HijackedConnection> upgrade_to(const std::string& path, const std::string& protocol,
                                        const Headers& headers);
  // Sends a POST request and returns as soon as the response header has arrived.
  Result<PendingResponse> begin_post(const std::string& path);
  // Waits for the body of a response from begin_post().
  Result<Json> finish_post(PendingResponse pending);
  // Returns the response headers, with names in lower case.
  Result<Headers> head(const std::string& path);
  // Opens a connection without sending a request.
  Result<Fd> connect() const;

  const Address& address() const { return address_; }
  // Returns the newest API version that both sides support, asking the daemon on the first call.
  Result<std::string> negotiate_version();

 private:
  struct Request;
  struct Response;
  Result<Response> round_trip(const Request& request);
  Result<Response> round_trip_once(const Request& request);
  static Result<Response> read_response(Fd fd, const Request& request, Result<> sent, std::string buffer);
  std::string format_request_head(const Request& request) const;
  // Formats an error message from the daemon for the user.
  std::string format_daemon_error(const std::string& message) const;

  Address address_;
  Headers headers_;
  std::string version_;
  bool is_version_fixed_ = false;
};

// Encodes {"KEY": ["VALUE"]} as the value of the "filters" query parameter.
std::string encode_filter(std::string_view key, std::string_view value);
// Returns the value at `path` as a string, or an empty string if it is absent.
std::string string_at(const Json& json, std::initializer_list<std::string_view> path);
int64_t int_at(const Json& json, std::initializer_list<std::string_view> path);
// Returns null if the path does not exist.
const Json* find_at(const Json& json, std::initializer_list<std::string_view> path);
const JsonArray& array_at(const Json& json, std::initializer_list<std::string_view> path);
const JsonObject& object_at(const Json& json, std::initializer_list<std::string_view> path);

}  // namespace panal::cli
