#include "client/client.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "client/proxy.h"
#include "sys/http/parser.h"

namespace panal::cli {

namespace {

constexpr std::string_view kNewest = "1.51";
constexpr size_t kLongestAnswer = 256 << 20;

std::string message_of(const std::string& body) {
  const auto json = parse_json(body);
  const std::string message = json ? text_at(*json, {"message"}) : "";
  return message.empty() ? std::string(trim(body)) : message;
}

Code code_of(int status) {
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

// "client version 1.51 is too new. Maximum supported API version is 1.43"
std::string older_version(const std::string& message) {
  constexpr std::string_view kMark = "Maximum supported API version is ";
  const size_t at = message.find(kMark);
  return at == message.npos ? "" : std::string(trim(message.substr(at + kMark.size())));
}

// The outer error means that the input could not be read, the inner one that the daemon stopped receiving.
Result<Result<>> send_chunked(int to, int from) {
  std::string data(1 << 18, '\0');
  for (;;) {
    const ssize_t n = ::read(from, data.data(), data.size());
    if (n < 0 && errno != EINTR && errno != EAGAIN) return fail(sys_error(errno, "read"));
    if (n < 0) {
      pollfd readable{from, POLLIN, 0};
      ::poll(&readable, 1, -1);
      continue;
    }
    char size[24];
    std::snprintf(size, sizeof size, "%zx\r\n", static_cast<size_t>(n));
    Result<> sent = write_all(to, size + data.substr(0, static_cast<size_t>(n)) + "\r\n");
    if (!sent || n == 0) return Result<Result<>>(std::in_place, std::move(sent));
  }
}

// Without TLS, an ordinary request goes to the proxy with an absolute URL. Proxies do not forward upgrades,
// so those connect directly. With TLS, dial() opens a tunnel for both kinds.
Result<std::optional<Proxy>> forwarding_proxy(const Address& address, const std::string& upgrade) {
  if (address.tls || !upgrade.empty()) return std::nullopt;
  return proxy_for(address);
}

Result<Fd> connect_for_request(const Engine& engine, const std::string& upgrade) {
  TRY(const auto proxy, forwarding_proxy(engine.address(), upgrade));
  if (!proxy) return engine.connect();
  auto fd = connect_to_proxy(*proxy, engine.address());
  if (!fd) return fail(wrap("cannot connect to the proxy for " + engine.address().host, fd.error()));
  return fd;
}

}  // namespace

struct Engine::Request {
  std::string method, path, body;
  const Headers& headers;
  const Sink* sink = nullptr;
  int upload = -1;
  std::string upgrade = {};  // the protocol that is wanted
};

struct Engine::Answer {
  int status = 0;
  std::string body;
  Headers headers;
  Fd fd;              // of an upgrade
  std::string early;  // and what came with it
};

Engine::Engine(Address address, Headers headers, std::string version)
    : address_(std::move(address)),
      headers_(std::move(headers)),
      version_(version.empty() ? kNewest : version),
      is_fixed_(!version.empty()) {}

Result<Fd> Engine::connect() const {
  auto fd = dial(address_);
  if (fd) return fd;
  const std::string& why = fd.error().message;
  if (why.contains("ermission denied") && address_.host.starts_with("unix"))
    return fail(Code::kForbidden,
                "permission denied while trying to connect to the Docker daemon socket at " + address_.host +
                    ": " + why);
  if (fd.error().code == Code::kInvalid) return fd;
  const std::string more = address_.host.starts_with("unix") ? "" : " (" + why + ")";
  const bool docker = address_.as_docker;
  return fail(Code::kUnavailable, std::string("Cannot connect to the ") + (docker ? "Docker" : "Panal") +
                                      " daemon at " + address_.host + ". Is the " +
                                      (docker ? "docker " : "") + "daemon running?" + more);
}

std::string Engine::head_of(const Request& r) const {
  const auto endpoint = tcp_endpoint(address_);
  const std::string host = endpoint && !endpoint->host.empty() ? endpoint->text() : "docker";
  // connect_for_request() has already reported an invalid proxy setting.
  const auto proxy = forwarding_proxy(address_, r.upgrade).value_or(std::nullopt);
  const std::string target = (proxy ? "http://" + host : "") + "/v" + version_ + r.path;
  std::string out = r.method + " " + target + " HTTP/1.1\r\nHost: " + host + "\r\n";
  if (proxy) out += proxy->authorization;
  out += "User-Agent: Docker-Client/28.5.2 (linux)\r\n";
  out +=
      r.upgrade.empty() ? "Connection: close\r\n" : "Connection: Upgrade\r\nUpgrade: " + r.upgrade + "\r\n";
  const auto add = [&](const Headers& headers) {
    for (const auto& [name, value] : headers) out += name + ": " + value + "\r\n";
  };
  add(headers_);
  add(r.headers);
  if (r.upload >= 0)
    out += "Transfer-Encoding: chunked\r\n";
  else if (!r.body.empty())
    out += "Content-Type: application/json\r\n";
  if (r.upload < 0 && r.method != "GET" && r.method != "HEAD")
    out += "Content-Length: " + std::to_string(r.body.size()) + "\r\n";
  return out + "\r\n";
}

Result<Engine::Answer> Engine::try_exchange(const Request& request) {
  TRY(Fd fd, connect_for_request(*this, request.upgrade));
  auto sent = write_all(fd.get(), head_of(request) + request.body);
  // The engine may refuse in the middle of an upload: what it says counts, not the broken pipe.
  if (sent && request.upload >= 0) {
    TRY(sent, send_chunked(fd.get(), request.upload));
  }
  return receive(std::move(fd), request, std::move(sent), "");
}

Result<Engine::Answer> Engine::receive(Fd fd, const Request& request, Result<> sent, std::string buffer) {
  HttpParser parser(HttpParser::Kind::kResponse);
  Answer answer;
  bool wanted = true;
  const std::function<void(std::string_view)> on_body = [&](std::string_view data) {
    if (request.sink && parser.head().status < 400)
      wanted = wanted && (*request.sink)(data);
    else
      answer.body += data;
  };
  const auto is_hijacked = [&] {
    return parser.head().status == 101 || (request.upgrade == "tcp" && parser.head().status == 200);
  };
  std::string chunk(65536, '\0');
  if (!buffer.empty()) {
    TRY(const size_t taken, parser.feed(buffer, on_body));
    buffer.erase(0, taken);
  }
  while (!parser.done() && wanted) {
    if (parser.header_done() && (is_hijacked() || request.method == "HEAD")) break;
    if (answer.body.size() > kLongestAnswer)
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
    TRY(const size_t taken, parser.feed(buffer, on_body));
    buffer.erase(0, taken);
  }
  if (!parser.header_done())
    return sent ? fail(Code::kUnavailable,
                       "the daemon closed the connection unexpectedly; check that it is still running")
                : std::unexpected(sent.error());
  answer.status = parser.head().status;
  answer.headers = std::move(parser.head().fields);
  if (is_hijacked()) {
    answer.fd = std::move(fd);
    answer.early = answer.body + buffer;
  }
  return answer;
}

// Engines name the commands that help as Docker's, which may not be here.
std::string Engine::refusal(const std::string& message) const {
  std::string out = "Error response from daemon: " + message;
  if (address_.as_docker) return out;
  for (const std::string_view command : {"docker swarm ", "docker login", "docker info"})
    for (size_t at = out.find(command); at != out.npos; at = out.find(command, at + 1))
      if (out[at - 1] == '"' || out[at - 1] == '\'') out.replace(at, 6, "panal");
  return out;
}

Result<Engine::Answer> Engine::exchange(const Request& request) {
  for (;;) {
    TRY(Answer answer, try_exchange(request));
    if (answer.status < 400) return answer;
    const std::string message = message_of(answer.body);
    const std::string older = is_fixed_ || request.upload >= 0 ? "" : older_version(message);
    if (older.empty())
      return fail(code_of(answer.status),
                  refusal(message.empty() ? "the daemon returned HTTP status " + std::to_string(answer.status)
                                          : message));
    version_ = older;
    is_fixed_ = true;
  }
}

Result<std::string> Engine::settle_version() {
  if (is_fixed_) return version_;
  TRY(const Headers headers, head("/_ping"));
  const auto found = std::ranges::find(headers, "api-version", &std::pair<std::string, std::string>::first);
  const auto minor = [](std::string_view version) {
    return parse_int(version.substr(std::min(version.find('.') + 1, version.size()))).value_or(0);
  };
  if (found != headers.end() && minor(found->second) < minor(version_)) version_ = found->second;
  is_fixed_ = true;
  return version_;
}

Result<std::string> Engine::call(const std::string& method, const std::string& path, const std::string& body,
                                 const Headers& headers) {
  TRY(Answer answer, exchange({method, path, body, headers}));
  return std::move(answer.body);
}

Result<Json> Engine::get(const std::string& path) {
  TRY(const std::string body, call("GET", path));
  return parse_json(body);
}

Result<Json> Engine::post(const std::string& path, const Json& body, const Headers& headers) {
  TRY(const std::string answer, call("POST", path, body.is_null() ? "" : dump(body), headers));
  if (trim(answer).empty()) return Json();
  return parse_json(answer);
}

Result<> Engine::remove(const std::string& path) {
  TRYV(call("DELETE", path));
  return {};
}

Result<> Engine::stream(const std::string& method, const std::string& path, const Sink& sink,
                        const std::string& body, const Headers& headers) {
  TRYV(exchange({method, path, body, headers, &sink}));
  return {};
}

Result<> Engine::upload(const std::string& method, const std::string& path, int from, const Sink& sink,
                        const Headers& headers) {
  TRYV(settle_version());  // what is sent from a pipe cannot be sent again
  TRYV(exchange({method, path, "", headers, &sink, from}));
  return {};
}

Result<Stream> Engine::upgrade(const std::string& path, const std::string& body) {
  static const Headers kNone;
  TRY(Answer answer, exchange({"POST", path, body, kNone, nullptr, -1, "tcp"}));
  if (!answer.fd)
    return fail(Code::kInternal, "failed to attach: the daemon did not upgrade the connection to a stream");
  Stream out{std::move(answer.fd), std::move(answer.early), true};
  for (const auto& [name, value] : answer.headers)
    if (name == "content-type") out.multiplexed = !value.contains("raw-stream");
  return out;
}

Result<Stream> Engine::upgrade_to(const std::string& path, const std::string& protocol,
                                  const Headers& headers) {
  TRY(Answer answer, exchange({"POST", path, "", headers, nullptr, -1, protocol}));
  if (!answer.fd) return fail(Code::kUnsupported, "the daemon does not support " + protocol + " at " + path);
  return Stream{std::move(answer.fd), std::move(answer.early), false};
}

// What came with the head is kept whole: finish() reads the answer from its begin. The version is settled by
// then: nobody waits for something that was not asked for before.
Result<Pending> Engine::begin(const std::string& path) {
  static const Headers kNone;
  const Request request{"POST", path, "", kNone};
  TRY(Fd fd, connect_for_request(*this, request.upgrade));
  TRYV(write_all(fd.get(), head_of(request)));
  Pending out;
  char data[4096];
  while (!out.early.contains("\r\n\r\n")) {
    const ssize_t n = ::read(fd.get(), data, sizeof data);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0)
      return fail(Code::kUnavailable,
                  "the daemon closed the connection unexpectedly; check that it is still running");
    out.early.append(data, static_cast<size_t>(n));
  }
  out.fd = std::move(fd);
  return out;
}

Result<Json> Engine::finish(Pending pending) {
  static const Headers kNone;
  TRY(const Answer answer,
      receive(std::move(pending.fd), {"POST", "", "", kNone}, {}, std::move(pending.early)));
  if (answer.status >= 400) return fail(code_of(answer.status), refusal(message_of(answer.body)));
  return parse_json(answer.body);
}

Result<Headers> Engine::head(const std::string& path) {
  static const Headers kNone;
  TRY(Answer answer, exchange({"HEAD", path, "", kNone}));
  return std::move(answer.headers);
}

std::string filter_query(std::string_view key, std::string_view value) {
  return url_encode(dump(JsonObject{{key, JsonArray{Json(value)}}}));
}

const Json* find_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* at = &json;
  for (const auto key : path) {
    at = at->is_object() ? at->get_object().if_contains(key) : nullptr;
    if (!at) return nullptr;
  }
  return at;
}

std::string text_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* found = find_at(json, path);
  if (!found || found->is_null()) return "";
  return found->is_string() ? str(*found) : dump(*found);
}

int64_t number_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json* found = find_at(json, path);
  if (!found) return 0;
  if (found->is_double()) return static_cast<int64_t>(found->get_double());
  if (found->is_uint64()) return static_cast<int64_t>(found->get_uint64());
  return found->is_int64() ? found->get_int64() : 0;
}

const JsonArray& array_at(const Json& json, std::initializer_list<std::string_view> path) {
  static const JsonArray kNone;
  const Json* found = find_at(json, path);
  return found && found->is_array() ? found->get_array() : kNone;
}

const JsonObject& object_at(const Json& json, std::initializer_list<std::string_view> path) {
  static const JsonObject kNone;
  const Json* found = find_at(json, path);
  return found && found->is_object() ? found->get_object() : kNone;
}

}  // namespace panal::cli
