// Byte streams such as sockets, TLS sessions and FIFOs, and the server side of an HTTP exchange as API
// handlers see it. sys/ implements them.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

class Stream {
 public:
  virtual ~Stream() = default;
  // Returns the number of bytes read, or 0 at EOF.
  virtual Task<Result<size_t>> read(std::span<char> buffer) = 0;
  // Writes all of `data`, or fails. On a connection, writes that overlap in time are sent whole and in order.
  virtual Task<Result<>> write(std::string_view data) = 0;
  virtual void close_write() = 0;
  // Returns once the peer has closed both directions, or after close(). A half-close only makes read() return
  // EOF.
  virtual Task<void> wait_for_hangup() = 0;
  // Fails all pending reads and writes. It is idempotent.
  virtual void close() = 0;
};

// A listening Unix socket that calls `serve` for each connection. shutdown() closes all connections and waits
// for their handlers.
class LocalListener {
 public:
  virtual ~LocalListener() = default;
  virtual Task<void> shutdown() = 0;
};
using ListenLocal = std::function<Result<std::unique_ptr<LocalListener>>(
    const std::string& path, std::function<Task<void>(Stream&)> serve)>;

// Returns the next chunk of an upload, or an empty string at EOF.
using Source = std::function<Task<Result<std::string>>()>;
// Receives one chunk of a download.
using Sink = std::function<Task<Result<>>(std::string_view)>;

struct HttpRequest {
  std::string method;
  std::string path;         // Decoded, without the version prefix and the query.
  std::string api_version;  // Such as "1.43"; empty if the path has no version.
  std::multimap<std::string, std::string> query;
  std::map<std::string, std::string> headers;  // Names are lowercase.
  // The client's address, for the request log.
  std::string remote;
  // The common name and the organization in the client's verified certificate, if it has one.
  std::string certificate_name, certificate_organization;
  bool has_body = false;

  std::string param(const std::string& name, std::string fallback = {}) const {
    auto it = query.find(name);
    return it == query.end() ? fallback : it->second;
  }
  // Reads a boolean query parameter. Every value is true except "", "0", "no", "false" and "none", in any
  // case.
  bool flag(const std::string& name, bool fallback = false) const {
    auto it = query.find(name);
    if (it == query.end()) return fallback;
    std::string value;
    for (const char c : it->second) value += static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    return !(value.empty() || value == "0" || value == "no" || value == "false" || value == "none");
  }
  std::string header(const std::string& name) const {
    auto it = headers.find(name);
    return it == headers.end() ? std::string() : it->second;
  }
};

// One request and its response. A handler reads the body and then does one of three things: it calls reply(),
// it streams from begin_chunked() to end_chunked(), or it takes over the connection.
class HttpExchange {
 public:
  virtual ~HttpExchange() = default;
  virtual const HttpRequest& request() const = 0;
  // Returns the next chunk of the body, or an empty string at EOF.
  virtual Task<Result<std::string>> read_body() = 0;
  // Reads the whole body, and fails if it exceeds `limit_bytes`.
  virtual Task<Result<std::string>> body(size_t limit_bytes) = 0;
  virtual Task<void> reply(int status, std::string body, std::string content_type = "application/json") = 0;
  virtual void add_header(std::string name, std::string value) = 0;
  virtual Task<Result<>> begin_chunked(int status, std::string content_type) = 0;
  virtual Task<Result<>> write(std::string_view data) = 0;
  virtual Task<Result<>> end_chunked() = 0;
  // Responds with 101 if the client requested an upgrade, or else with 200, and returns the raw connection.
  // The stream is valid until the handler returns.
  virtual Task<Result<Stream*>> hijack(std::string content_type) = 0;
  // Like hijack(), but switches to `protocol` and sends the headers that were added before.
  virtual Task<Result<Stream*>> upgrade(std::string protocol) = 0;
  // Returns the raw connection without responding, so that a proxy can relay another server's response.
  // reply() still works until the first write.
  virtual Stream* take_connection() = 0;
  // Returns true once any part of a response has been sent.
  virtual bool has_started() const = 0;
  // Calls `fn` once if the client disconnects before the handler returns. Call it after reading the body and
  // before starting the response, whose header then announces that the connection will close.
  virtual void on_close(std::function<void()> fn) = 0;
  virtual bool is_closed() const = 0;
  // Closes the connection, which fails the handler's reads and writes.
  virtual void abort() {}
};

}  // namespace panal
