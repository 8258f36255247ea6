#include "client/client.h"

#include <fmt/core.h>

#include <mutex>

#include "client/daemon_release.h"
#include "client/proxy.h"
#include "io/request_head.h"
#include "model/api_version.h"

namespace panal::client {

// Returns 43 for the API version "1.43", or 0 if the text is malformed. Every version has the major number 1.
static int64_t minor_number(std::string_view version) {
  return parse_int(version.substr(version.find('.') + 1)).value_or(0);
}

// The API version that requests use. It starts as the default one and is settled at most once: by the user,
// by a ping, or by a daemon that rejects it.
class Client::ApiVersion {
 public:
  explicit ApiVersion(const std::string& fixed)
      : value_(fixed.empty() ? kDefaultApiVersion : fixed),
        is_settled_(!fixed.empty()),
        is_fixed_(!fixed.empty()) {}

  bool is_fixed() const { return is_fixed_; }

  std::string value() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

  bool is_settled() const {
    const std::lock_guard lock(mutex_);
    return is_settled_;
  }

  // Lowers the version to the daemon's maximum, which may be empty.
  void settle(const std::string& daemon_version) {
    const std::lock_guard lock(mutex_);
    if (is_settled_) return;
    is_settled_ = true;
    if (!daemon_version.empty() && minor_number(daemon_version) < minor_number(value_))
      value_ = daemon_version;
  }

 private:
  mutable std::mutex mutex_;
  std::string value_;
  bool is_settled_;
  const bool is_fixed_;
};

// Returns the proxy to which the request is sent with an absolute URL, if any. This applies only to an
// ordinary request without TLS. Proxies do not forward upgrades, so those connect directly. With TLS, dial()
// opens a tunnel for both kinds.
static Result<std::optional<Proxy>> find_forwarding_proxy(const Address& address, const HttpCall& request) {
  if (address.tls || !request.upgrade.empty()) return std::nullopt;
  return find_proxy(address);
}

static Result<Fd> connect_through(const Proxy& proxy, const Address& address) {
  auto fd = connect_to_proxy(proxy, address);
  if (!fd) return fail(wrap("cannot connect to the proxy for " + address.host, fd.error()));
  return fd;
}

static void add_body_headers(RequestHead& head, const HttpCall& request) {
  if (request.upload_fd >= 0) {
    head.add("Transfer-Encoding", "chunked");
    return;
  }
  if (!request.body.empty()) head.add("Content-Type", "application/json");
  if (request.method != "GET" && request.method != "HEAD")
    head.add("Content-Length", std::to_string(request.body.size()));
}

Client::Client(Address address, Headers headers, std::string version)
    : address_(std::move(address)),
      headers_(std::move(headers)),
      version_(std::make_shared<ApiVersion>(version)) {}

Client Client::intercepted(Interceptor interceptor) const {
  Client copy = *this;
  copy.interceptor_ = std::move(interceptor);
  return copy;
}

Client Client::with_header(std::string name, std::string value) const {
  Client copy = *this;
  copy.headers_.emplace_back(std::move(name), std::move(value));
  return copy;
}

Client Client::with_timeout(Duration timeout) const {
  Client copy = *this;
  copy.timeout_ = timeout;
  return copy;
}

Result<Client> Client::with_api_version(const std::string& version, const std::string& feature) const {
  // A version that the user has fixed is the limit. Otherwise, a ping returns the daemon's newest version.
  std::string available = version_->value();
  if (!version_->is_fixed()) {
    TRY(const HttpResult response, intercepted(nullptr).send({"HEAD", "/_ping"}));
    available = response.header("api-version");
  }
  if (minor_number(available) < minor_number(version))
    return fail(Code::kUnsupported,
                fmt::format("{} requires API version {}, but the daemon's API version is {}", feature,
                            version, available));
  Client copy = *this;
  // The copy gets a version object of its own, so that the original keeps its version. A fixed version has
  // passed the check above and stays.
  if (!version_->is_fixed()) copy.version_ = std::make_shared<ApiVersion>(version);
  return copy;
}

// Scripts look for these messages, so they are those of the Docker CLI.
Result<Fd> Client::connect() const {
  auto fd = dial(address_);
  // kInvalid is a mistake in the address or the TLS files, and its message is more useful than those below.
  if (fd || fd.error().code == Code::kInvalid) return fd;
  const std::string& cause = fd.error().message;
  if (fd.error().code == Code::kForbidden)
    return fail(Code::kForbidden,
                "permission denied while trying to connect to the Docker daemon socket at " + address_.host +
                    ": " + cause);
  const bool is_docker = address_.docker_wording;
  const std::string detail = address_.host.starts_with("unix") ? "" : " (" + cause + ")";
  return fail(Code::kUnavailable,
              fmt::format("Cannot connect to the {} daemon at {}. Is the {}daemon running?{}",
                          is_docker ? "Docker" : "Panal", address_.host, is_docker ? "docker " : "", detail));
}

Result<OpenRequest> Client::open_request(const HttpCall& request) const {
  TRY(const std::optional<Proxy> proxy, find_forwarding_proxy(address_, request));
  TRY(Fd fd, proxy ? connect_through(*proxy, address_) : connect());
  if (timeout_) TRYV(set_socket_timeout(fd, *timeout_));

  const auto endpoint = tcp_endpoint(address_);
  // HTTP/1.1 requires a Host header, so an address without a host name gets a placeholder.
  const std::string host = endpoint && !endpoint->host.empty() ? endpoint->text() : "docker";
  const bool is_forwarded = !address_.node.empty() && request.path != "/_ping";
  const std::string path =
      (is_forwarded ? "/panal/nodes/" + url_encode(address_.node) + "/engine" : "") + request.path;
  RequestHead head(request.method, (proxy ? "http://" + host : "") + "/v" + version_->value() + path);
  head.add("Host", host);
  if (proxy && !proxy->authorization.empty()) head.add("Proxy-Authorization", proxy->authorization);
  head.add("User-Agent", fmt::format("Docker-Client/{} (linux)", kDockerCliRelease));
  head.add("Connection", request.upgrade.empty() ? "close" : "Upgrade");
  if (!request.upgrade.empty()) head.add("Upgrade", request.upgrade);
  for (const auto& [name, value] : headers_) head.add(name, value);
  for (const auto& [name, value] : request.headers) head.add(name, value);
  add_body_headers(head, request);

  // A write error is not returned here. The daemon may have rejected the request early, and its response then
  // explains more.
  Result<> sent = write_all(fd.get(), head.text() + request.body);
  return OpenRequest{std::move(fd), std::move(sent)};
}

static Error daemon_error(const HttpResult& response, const Address& address) {
  return make_daemon_error(response.status, extract_error_message(response.body), address.docker_wording);
}

// Fails only if the daemon reports a release that is too old. `daemon` must not forward to another node.
static Result<> check_daemon_release(const Client& daemon) {
  const Result<bool> is_panal = is_panal_daemon(daemon);
  if (!is_panal && is_panal.error().code == Code::kUnsupported) return fail(is_panal.error());
  return {};
}

// Says why one of Panal's own routes is missing, if the daemon's release shows that.
static Error explain_unknown_route(const Client& daemon, Error error) {
  const Result<bool> is_panal = is_panal_daemon(daemon);
  if (!is_panal && is_panal.error().code == Code::kUnsupported) return is_panal.error();
  if (is_panal == false) error.message = "the daemon is not Panal, and does not support this command";
  return error;
}

// Asking for the version first would cost every command a request. Instead, the client assumes the default
// version, and sends the request again if the daemon rejects it.
Result<HttpResult> Client::send(const HttpCall& request) const {
  // In a dry run, the interceptor responds to the requests that would change something.
  if (interceptor_ && request.upload_fd < 0 && request.upgrade.empty()) {
    if (auto response = interceptor_(request.method, request.path, request.body)) {
      TRY(std::string body, std::move(*response));
      if (request.sink) request.sink(std::exchange(body, ""));
      return HttpResult{.status = 200, .body = std::move(body)};
    }
  }
  const bool is_extension = request.path.starts_with("/panal/") || !address_.node.empty();
  const auto without_node = [this] {
    Client copy = *this;
    copy.address_.node.clear();
    return copy;
  };
  // An old daemon would ignore the members of a change that it does not know.
  if (is_extension && request.method != "GET" && request.method != "HEAD" && !*is_release_checked_) {
    TRYV(check_daemon_release(without_node()));
    *is_release_checked_ = true;
  }

  for (;;) {
    // An upload has consumed its input, so it cannot be sent again.
    const bool can_retry = !version_->is_settled() && request.upload_fd < 0;
    TRY(OpenRequest connection, open_request(request));
    if (request.upload_fd >= 0) TRYV(send_chunked(connection, request.upload_fd));
    TRY(HttpResult response, read_response(std::move(connection), request));
    if (response.status < 400) return response;

    // The result is empty unless the daemon has rejected the API version as too new.
    const std::string max_version = parse_max_api_version(extract_error_message(response.body));
    if (can_retry && !max_version.empty()) {
      version_->settle(max_version);
      continue;
    }
    const Error error = daemon_error(response, address_);
    return fail(is_extension && error.is(kUnknownRoute) ? explain_unknown_route(without_node(), error)
                                                        : error);
  }
}

Result<std::string> Client::negotiate_version() const {
  if (!version_->is_settled()) {
    // Only the daemon knows its version, so the ping bypasses an interceptor.
    TRY(const HttpResult response, intercepted(nullptr).send({"HEAD", "/_ping"}));
    version_->settle(response.header("api-version"));
  }
  return version_->value();
}

Result<std::string> Client::call(const std::string& method, const std::string& path, const std::string& body,
                                 const Headers& headers) const {
  TRY(HttpResult response, send({method, path, body, headers}));
  return std::move(response.body);
}

Result<Json> Client::get(const std::string& path) const {
  TRY(const std::string body, call("GET", path));
  return parse_json(body);
}

Result<Json> Client::post(const std::string& path, const Json& body, const Headers& headers) const {
  TRY(const std::string text, call("POST", path, body.is_null() ? "" : dump(body), headers));
  if (trim(text).empty()) return Json();
  return parse_json(text);
}

Result<> Client::remove(const std::string& path) const {
  TRYV(call("DELETE", path));
  return {};
}

Result<> Client::stream(const std::string& method, const std::string& path, const BodySink& sink,
                        const std::string& body, const Headers& headers) const {
  TRYV(send({method, path, body, headers, sink}));
  return {};
}

Result<> Client::upload(const std::string& method, const std::string& path, int input_fd,
                        const BodySink& sink, const Headers& headers) const {
  TRYV(negotiate_version());  // A body from a pipe cannot be sent a second time.
  TRYV(send({.method = method, .path = path, .headers = headers, .sink = sink, .upload_fd = input_fd}));
  return {};
}

Result<HijackedConnection> Client::upgrade(const std::string& path, const std::string& protocol,
                                           const std::string& body, const Headers& headers) const {
  TRY(HttpResult response,
      send({.method = "POST", .path = path, .body = body, .headers = headers, .upgrade = protocol}));
  const bool is_attach = protocol == "tcp";
  if (!response.upgraded && is_attach)
    return fail(Code::kInternal, "failed to attach: the daemon did not upgrade the connection to a stream");
  if (!response.upgraded)
    return fail(Code::kUnsupported, "the daemon does not support " + protocol + " at " + path);
  // The daemon marks the output of a TTY as a raw stream. Any other output has frames for stdout and stderr.
  const bool multiplexed = is_attach && !response.header("content-type").contains("raw-stream");
  return HijackedConnection{std::move(response.upgraded), std::move(response.body), multiplexed};
}

// This request is not sent again for an older daemon, so an earlier one must have settled the version.
Result<PendingResponse> Client::begin_post(const std::string& path) const {
  TRY(OpenRequest connection, open_request({"POST", path}));
  TRYV(connection.sent);
  return read_response_header(std::move(connection.fd));
}

Result<Json> Client::finish_post(PendingResponse pending) const {
  TRY(const HttpResult response,
      read_response({std::move(pending.fd)}, {"POST", ""}, std::move(pending.buffered)));
  if (response.status >= 400) return fail(daemon_error(response, address_));
  return parse_json(response.body);
}

}  // namespace panal::client
