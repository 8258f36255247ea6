#include "client/client.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "client/proxy.h"
#include "sys/http/parser.h"

namespace panal::cli {

namespace {

constexpr std::string_view kMaxClientApiVersion = "1.51";
constexpr size_t kMaxResponseBytes = 256 << 20;

std::string extract_error_message(const std::string& body) {
  const auto json = parse_json(body);
  const std::string message = json ? string_at(*json, {"message"}) : "";
  return message.empty() ? std::string(trim(body)) : message;
}

Code error_code_for_status(int status) {
  switch (status) {
    case 404:
      return Code::kNotFound;
    case 409:
      return Code::kConflict;
    case 501:
      return Code::kUnsupported;
    case 503:
      return Code::kUnavailable;
    default:
      return status >= 500 ? Code::kInternal : Code::kInvalid;
  }
}

// Extracts the version from "client version 1.51 is too new. Maximum supported API version is 1.43".
std::string parse_max_api_version(const std::string& message) {
  constexpr std::string_view kMarker = "Maximum supported API version is ";
  const size_t position = message.find(kMarker);
  return position == message.npos ? "" : std::string(trim(message.substr(position + kMarker.size())));
}

// The outer error means that the input could not be read, the inner one that the daemon stopped receiving.
Result<Result<>> send_chunked(int socket_fd, int input_fd) {
  std::string data(1 << 18, '\0');
  for (;;) {
    const ssize_t n = ::read(input_fd, data.data(), data.size());
    if (n < 0 && errno != EINTR && errno != EAGAIN) return fail(sys_error(errno, "read"));
    if (n < 0) {
      pollfd readable{input_fd, POLLIN, 0};
      ::poll(&readable, 1, -1);
      continue;
    }
    char size[24];
    std::snprintf(size, sizeof size, "%zx\r\n", static_cast<size_t>(n));
    Result<> sent = write_all(socket_fd, size + data.substr(0, static_cast<size_t>(n)) + "\r\n");
    if (!sent || n == 0) return Result<Result<>>(std::in_place, std::move(sent));
  }
}

// Without TLS, an ordinary request goes to the proxy with an absolute URL. Proxies do not forward upgrades,
// so those connect directly. With TLS, dial() opens a tunnel for both kinds.
Result<std::optional<Proxy>> forwarding_proxy(const Address& address, const std::string& upgrade) {
  if (address.tls || !upgrade.empty()) return std::nullopt;
  return find_proxy(address);
}

Result<Fd> connect_for_request(const Client& client, const std::string& upgrade) {
  TRY(const auto proxy, forwarding_proxy(client.address(), upgrade));
  if (!proxy) return client.connect();
  auto fd = connect_to_proxy(*proxy, client.address());
  if (!fd) return fail(wrap("cannot connect to the proxy for " + client.address().host, fd.error()));
  return fd;
}

}  // namespace

struct Client::Request {
  std::string method, path, body;
  const Headers& headers;
  const BodySink* sink = nullptr;
  int upload_fd = -1;
  std::string upgrade = {};  // the protocol to upgrade to, if any
};

struct Client::Response {
  int status = 0;
  std::string body;
  Headers headers;
  Fd fd;                 // set if the connection was upgraded
  std::string buffered;  // stream data that arrived with the header
};

Client::Client(Address address, Headers headers, std::string version)
    : address_(std::move(address)),
      headers_(std::move(headers)),
      version_(version.empty() ? kMaxClientApiVersion : version),
      is_version_fixed_(!version.empty()) {}

Result<Fd> Client::connect() const {
  auto fd = dial(address_);
  if (fd) return fd;
  const std::string& reason = fd.error().message;
  if (reason.contains("ermission denied") && address_.host.starts_with("unix"))
    return fail(Code::kForbidden,
                "permission denied while trying to connect to the Docker daemon socket at " + address_.host +
                    ": " + reason);
  if (fd.error().code == Code::kInvalid) return fd;
  const std::string detail = address_.host.starts_with("unix") ? "" : " (" + reason + ")";
  const bool use_docker_wording = address_.docker_wording;
  return fail(Code::kUnavailable, std::string("Cannot connect to the ") +
                                      (use_docker_wording ? "Docker" : "Panal") + " daemon at " +
                                      address_.host + ". Is the " + (use_docker_wording ? "docker " : "") +
                                      "daemon running?" + detail);
}

std::string Client::format_request_head(const Request& request) const {
  const auto endpoint = tcp_endpoint(address_);
  const std::string host = endpoint && !endpoint->host.empty() ? endpoint->text() : "docker";
  // connect_for_request() has already reported an invalid proxy setting.
  const auto proxy = forwarding_proxy(address_, request.upgrade).value_or(std::nullopt);
  const std::string target = (proxy ? "http://" + host : "") + "/v" + version_ + request.path;
  std::string out = request.method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n";
  if (proxy) out += proxy->authorization;
  out += "User-Agent: Docker-Client/28.5.2 (linux)\r\n";
  out += request.upgrade.empty() ? "Connection: close\r\n"
                                 : "Connection: Upgrade\r\nUpgrade: " + request.upgrade + "\r\n";
  const auto add = [&](const Headers& headers) {
    for (const auto& [name, value] : headers) out += name + ": " + value + "\r\n";
  };
  add(headers_);
  add(request.headers);
  if (request.upload_fd >= 0)
    out += "Transfer-Encoding: chunked\r\n";
  else if (!request.body.empty())
    out += "Content-Type: application/json\r\n";
  if (request.upload_fd < 0 && request.method != "GET" && request.method != "HEAD")
    out += "Content-Length: " + std::to_string(request.body.size()) + "\r\n";
  return out + "\r\n";
}

Result<Client::Response> Client::round_trip_once(const Request& request) {
  TRY(Fd fd, connect_for_request(*this, request.upgrade));
  auto sent = write_all(fd.get(), format_request_head(request) + request.body);
  // The daemon may reject a request during the upload. Its response then takes precedence over the write
  // error.
  if (sent && request.upload_fd >= 0) {
    TRY(sent, send_chunked(fd.get(), request.upload_fd));
  }
  return read_response(std::move(fd), request, std::move(sent), "");
}

Result<Client::Response> Client::read_response(Fd fd, const Request& request, Result<> sent,
                                               std::string buffer) {
  HttpParser parser(HttpParser::Kind::kResponse);
  Response response;
  bool wants_more = true;
  const std::function<void(std::string_view)> on_body = [&](std::string_view data) {
    if (request.sink && parser.head().status < 400)
      wants_more = wants_more && (*request.sink)(data);
    else
      response.body += data;
  };
  const auto is_hijacked = [&] {
    return parser.head().status == 101 || (request.upgrade == "tcp" && parser.head().status == 200);
  };
  std::string chunk(65536, '\0');
  if (!buffer.empty()) {
    TRY(const size_t consumed, parser.feed(buffer, on_body));
    buffer.erase(0, consumed);
  }
  while (!parser.done() && wants_more) {
    if (parser.header_done() && (is_hijacked() || request.method == "HEAD")) break;
    if (response.body.size() > kMaxResponseBytes)
      return fail(Code::kTooLarge, "the daemon's response exceeds the limit of 256 MiB");
    const ssize_t n = ::read(fd.get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) {
      // Only a response without a length and without chunks ends when its connection closes.
      if (parser.header_done() && (n < 0 || !parser.finish()))
        return fail(Code::kUnavailable, "unexpected EOF");
      break;
    }
    buffer.append(chunk.data(), static_cast<size_t>(n));
    TRY(const size_t consumed, parser.feed(buffer, on_body));
    buffer.erase(0, consumed);
  }
  if (!parser.header_done())
    return sent ? fail(Code::kUnavailable,
                       "the daemon closed the connection unexpectedly; check that it is still running")
                : std::unexpected(sent.error());
  response.status = parser.head().status;
  response.headers = std::move(parser.head().fields);
  if (is_hijacked()) {
    response.fd = std::move(fd);
    response.buffered = response.body + buffer;
  }
  return response;
}

// Error messages from the daemon suggest docker commands, but the Docker CLI may not be installed.
std::string Client::format_daemon_error(const std::string& message) const {
  std::string out = "Error response from daemon: " + message;
  if (address_.docker_wording) return out;
  for (const std::string_view command : {"docker swarm ", "docker login", "docker info"})
    for (size_t position = out.find(command); position != out.npos;
         position = out.find(command, position + 1))
      if (out[position - 1] == '"' || out[position - 1] == '\'') out.replace(position, 6, "panal");
  return out;
}

Result<Client::Response> Client::round_trip(const Request& request) {
  for (;;) {
    TRY(Response response, round_trip_once(request));
    if (response.status < 400) return response;
    const std::string message = extract_error_message(response.body);
    const std::string max_version =
        is_version_fixed_ || request.upload_fd >= 0 ? "" : parse_max_api_version(message);
    if (max_version.empty())
      return fail(error_code_for_status(response.status),
                  format_daemon_error(message.empty() ? "the daemon returned HTTP status " +
                                                            std::to_string(response.status)
                                                      : message));
    version_ = max_version;
    is_version_fixed_ = true;
  }
}

Result<std::string> Client::negotiate_version() {
  if (is_version_fixed_) return version_;
  TRY(const Headers headers, head("/_ping"));
  const auto found = std::ranges::find(headers, "api-version", &std::pair<std::string, std::string>::first);
  const auto minor = [](std::string_view version) {
    return parse_int(version.substr(std::min(version.find('.') + 1, version.size()))).value_or(0);
  };
  if (found != headers.end() && minor(found->second) < minor(version_)) version_ = found->second;
  is_version_fixed_ = true;
  return version_;
}

Result<std::string> Client::call(const std::string& method, const std::string& path, const std::string& body,
                                 const Headers& headers) {
  TRY(Response response, round_trip({method, path, body, headers}));
  return std::move(response.body);
}

Result<Json> Client::get(const std::string& path) {
  TRY(const std::string body, call("GET", path));
  return parse_json(body);
}

Result<Json> Client::post(const std::string& path, const Json& body, const Headers& headers) {
  TRY(const std::string text, call("POST", path, body.is_null() ? "" : dump(body), headers));
  if (trim(text).empty()) return Json();
  return parse_json(text);
}

Result<> Client::remove(const std::string& path) {
  TRYV(call("DELETE", path));
  return {};
}

Result<> Client::stream(const std::string& method, const std::string& path, const BodySink& sink,
                        const std::string& body, const Headers& headers) {
  TRYV(round_trip({method, path, body, headers, &sink}));
  return {};
}

Result<> Client::upload(const std::string& method, const std::string& path, int input_fd,
                        const BodySink& sink, const Headers& headers) {
  TRYV(negotiate_version());  // A body from a pipe cannot be sent a second time.
  TRYV(round_trip({method, path, "", headers, &sink, input_fd}));
  return {};
}

Result<HijackedConnection> Client::upgrade(const std::string& path, const std::string& body) {
  static const Headers kEmpty;
  TRY(Response response, round_trip({"POST", path, body, kEmpty, nullptr, -1, "tcp"}));
  if (!response.fd)
    return fail(Code::kInternal, "failed to attach: the daemon did not upgrade the connection to a stream");
  HijackedConnection out{std::move(response.fd), std::move(response.buffered), true};
  for (const auto& [name, value] : response.headers)
    if (name == "content-type") out.multiplexed = !value.contains("raw-stream");
  return out;
}

Result<HijackedConnection> Client::upgrade_to(const std::string& path, const std::string& protocol,
                                              const Headers& headers) {
  TRY(Response response, round_trip({"POST", path, "", headers, nullptr, -1, protocol}));
  if (!response.fd)
    return fail(Code::kUnsupported, "the daemon does not support " + protocol + " at " + path);
  return HijackedConnection{std::move(response.fd), std::move(response.buffered), false};
}

// The buffer keeps the header, because finish_post() parses the response from its start. An earlier request
// has always settled the API version.
Result<PendingResponse> Client::begin_post(const std::string& path) {
  static const Headers kEmpty;
  const Request request{"POST", path, "", kEmpty};
  TRY(Fd fd, connect_for_request(*this, request.upgrade));
  TRYV(write_all(fd.get(), format_request_head(request)));
  PendingResponse out;
  char data[4096];
  while (!out.buffered.contains("\r\n\r\n")) {
    const ssize_t n = ::read(fd.get(), data, sizeof data);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0)
      return fail(Code::kUnavailable,
                  "the daemon closed the connection unexpectedly; check that it is still running");
    out.buffered.append(data, static_cast<size_t>(n));
  }
  out.fd = std::move(fd);
  return out;
}

Result<Json> Client::finish_post(PendingResponse pending) {
  static const Headers kEmpty;
  TRY(const Response response,
      read_response(std::move(pending.fd), {"POST", "", "", kEmpty}, {}, std::move(pending.buffered)));
  if (response.status >= 400)
    return fail(error_code_for_status(response.status),
                format_daemon_error(extract_error_message(response.body)));
  return parse_json(response.body);
}

Result<Headers> Client::head(const std::string& path) {
  static const Headers kEmpty;
  TRY(Response response, round_trip({"HEAD", path, "", kEmpty}));
  return std::move(response.headers);
}

std::string encode_filter(std::string_view key, std::string_view value) {
  return url_encode(dump(JsonObject{{key, JsonArray{Json(value)}}}));
}

const Json* find_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* current = &json;
  for (const auto key : path) {
    current = current->is_object() ? current->get_object().if_contains(key) : nullptr;
    if (!current) return nullptr;
  }
  return current;
}

std::string string_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* found = find_at(json, path);
  if (!found || found->is_null()) return "";
  return found->is_string() ? str(*found) : dump(*found);
}

int64_t int_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* found = find_at(json, path);
  if (!found) return 0;
  if (found->is_double()) return static_cast<int64_t>(found->get_double());
  if (found->is_uint64()) return static_cast<int64_t>(found->get_uint64());
  return found->is_int64() ? found->get_int64() : 0;
}

const JsonArray& array_at(const Json& json, std::initializer_list<std::string_view> path) {
  static const JsonArray kEmpty;
  const Json* found = find_at(json, path);
  return found && found->is_array() ? found->get_array() : kEmpty;
}

const JsonObject& object_at(const Json& json, std::initializer_list<std::string_view> path) {
  static const JsonObject kEmpty;
  const Json* found = find_at(json, path);
  return found && found->is_object() ? found->get_object() : kEmpty;
}

}  // namespace panal::cli
