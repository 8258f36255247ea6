// The engine's API as the command line uses it: one request at a time, each on a connection of its own.
#pragma once
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "client/dial.h"

namespace panal::cli {

using Headers = std::vector<std::pair<std::string, std::string>>;
/// Takes what comes; false: no more is wanted.
using BodySink = std::function<bool(std::string_view)>;

/// A connection that has left HTTP behind.
struct HijackedConnection {
  Fd fd;
  std::string buffered;     // what came with the answer's head
  bool multiplexed = true;  // frames for two streams; else one, of a terminal
};

/// An answer whose head is there and whose end may take as long as a container runs.
struct PendingResponse {
  Fd fd;
  std::string buffered;  // what has come of it
};

class Client {
 public:
  /// `version`: of the API; empty: the newest that both know.
  Client(Address address, Headers headers, std::string version);

  /// The whole answer. A status from 400 on is an error in the engine's words.
  Result<std::string> call(const std::string& method, const std::string& path, const std::string& body = {},
                           const Headers& headers = {});
  Result<Json> get(const std::string& path);
  Result<Json> post(const std::string& path, const Json& body = nullptr, const Headers& headers = {});
  Result<> remove(const std::string& path);
  /// The answer as it comes.
  Result<> stream(const std::string& method, const std::string& path, const BodySink& sink,
                  const std::string& body = {}, const Headers& headers = {});
  /// Sends what a descriptor has, to its end.
  Result<> upload(const std::string& method, const std::string& path, int input_fd, const BodySink& sink,
                  const Headers& headers = {});
  Result<HijackedConnection> upgrade(const std::string& path, const std::string& body);
  /// The same for another protocol.
  Result<HijackedConnection> upgrade_to(const std::string& path, const std::string& protocol,
                                        const Headers& headers);
  /// Asks, and goes on as soon as the engine has understood.
  Result<PendingResponse> begin_post(const std::string& path);
  /// What begin() asked for; waits for it.
  Result<Json> finish_post(PendingResponse pending);
  /// The answer's headers, names in lower case.
  Result<Headers> head(const std::string& path);
  /// A plain connection to it.
  Result<Fd> connect() const;

  const Address& address() const { return address_; }
  /// What both know; asks the engine.
  Result<std::string> negotiate_version();

 private:
  struct Request;
  struct Response;
  Result<Response> round_trip(const Request& request);
  Result<Response> round_trip_once(const Request& request);
  static Result<Response> read_response(Fd fd, const Request& request, Result<> sent, std::string buffer);
  std::string format_request_head(const Request& request) const;
  /// What the engine answered in place of what was asked for.
  std::string format_daemon_error(const std::string& message) const;

  Address address_;
  Headers headers_;
  std::string version_;
  bool is_version_fixed_ = false;
};

/// {"KEY": ["VALUE"]} as a part of a query.
std::string encode_filter(std::string_view key, std::string_view value);
/// A value inside of an answer as text; empty when there is none.
std::string string_at(const Json& json, std::initializer_list<std::string_view> path);
int64_t int_at(const Json& json, std::initializer_list<std::string_view> path);
/// Null when there is none.
const Json* find_at(const Json& json, std::initializer_list<std::string_view> path);
const JsonArray& array_at(const Json& json, std::initializer_list<std::string_view> path);
const JsonObject& object_at(const Json& json, std::initializer_list<std::string_view> path);

}  // namespace panal::cli
