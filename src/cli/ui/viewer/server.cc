#include "cli/ui/viewer/server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/fd.h"
#include "base/host_port.h"
#include "base/text.h"
#include "cli/ui/http/listen.h"
#include "cli/ui/http/proxy.h"
#include "cli/ui/http/request_guard.h"
#include "cli/ui/viewer/filter.h"
#include "io/ui_files.h"
#include "web/websocket_exchange.h"

namespace panal::cli {

// Returns this machine's external IPv4 addresses, such as "192.168.1.5, 10.0.0.2".
static std::string local_addresses() {
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return "";
  std::string out;
  for (const ifaddrs* entry = interfaces; entry; entry = entry->ifa_next) {
    const bool is_external = (entry->ifa_flags & IFF_UP) && !(entry->ifa_flags & IFF_LOOPBACK);
    if (!is_external || !entry->ifa_addr || entry->ifa_addr->sa_family != AF_INET) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(entry->ifa_addr)->sin_addr, text.data(),
                text.size());
    out += (out.empty() ? "" : ", ") + std::string(text.data());
  }
  ::freeifaddrs(interfaces);
  return out;
}

// Parses the value of --show. It must be a specific IP address, because the server checks the Host header
// against it.
static Result<HostPort> parse_viewer_address(const std::string& text) {
  const auto address = parse_host_port(text, ViewerServer::kDefaultPort);
  if (address && is_ip(address->host) && !is_unspecified_ip(address->host)) return *address;
  return fail(
      Code::kInvalid,
      "invalid --show " + text +
          ": use the IP address that viewers will connect to, with an optional :PORT; this machine has " +
          local_addresses());
}

static constexpr size_t kKeyLength = 16;  // 80 bits

// Returns the viewer key in the --show-key file. If the file does not exist, it is created with mode 0600 and
// a new key.
static Result<std::string> load_or_create_key(const std::string& path) {
  Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file) {
    std::string key = random_typable_key(kKeyLength);
    TRYV(write_all(file.get(), key + "\n"));
    return key;
  }
  if (errno != EEXIST) return fail(sys_error(errno, "create", path));
  TRY(const std::string text, read_file(path, 4096));
  std::string key(trim(text));
  if (is_typable_key(key, kKeyLength)) return key;
  return fail(Code::kInvalid, "invalid --show-key " + path +
                                  ": the file does not contain a key; name a new file to generate one");
}

// Returns index.html with the marker that puts the web UI into its read-only mode.
static Result<std::string> read_only_index() {
  TRY(std::string html, read_ui_file("index.html"));
  constexpr std::string_view kViewerMarker = "<meta name=\"viewer\" content=\"";
  const size_t pos = html.find(kViewerMarker);
  if (pos == html.npos) return fail(Code::kInternal, "this build of the web UI has no read-only view");
  return html.insert(pos + kViewerMarker.size(), "yes");
}

Result<std::unique_ptr<ViewerServer>> ViewerServer::open(AsioLoop& loop, const client::Client& daemon,
                                                         const Options& options) {
  TRY(const HostPort endpoint, parse_viewer_address(options.address));
  TRY(std::string index, read_only_index());
  auto listening = listen_on(endpoint.host, endpoint.port);
  if (!listening) return fail(wrap("--show", listening.error()));
  TRY(std::string key,
      options.key_file.empty() ? random_typable_key(kKeyLength) : load_or_create_key(options.key_file));
  const std::string host = endpoint.host.contains(':') ? "[" + endpoint.host + "]" : endpoint.host;
  ViewerAccess access{host_header_values(host, listening->port), std::move(key)};
  std::unique_ptr<ViewerServer> out(
      new ViewerServer(loop, daemon.address(), std::move(access), std::move(index)));
  out->http_.listen(std::move(listening->socket), HttpServer::Origin::kRemote);
  return out;
}

ViewerServer::ViewerServer(AsioLoop& loop, client::Address daemon, ViewerAccess access, std::string index)
    : loop_(loop),
      daemon_(std::move(daemon)),
      access_(std::move(access)),
      index_(std::move(index)),
      http_(loop, [this](HttpExchange& http) { return handle(http); }) {}

Task<void> ViewerServer::send_file(HttpExchange& http, const std::string& name) {
  if (name == "index.html") co_return co_await http.reply(200, index_, "text/html; charset=utf-8");
  if (const auto sent = co_await send_ui_file(http, name); !sent) co_await reply_error(http, sent.error());
}

Task<void> ViewerServer::handle(HttpExchange& http) {
  const HttpRequest& request = http.request();
  for (const auto& [name, value] : web::kSecurityHeaders) http.add_header(name, value);
  const auto allowed = authorize_viewer(request, access_);
  // A script cannot see why a WebSocket handshake failed. To report a wrong key, the server accepts the
  // handshake and sends the error in the close frame.
  const bool lacks_key =
      !allowed && allowed.error().code == Code::kUnauthorized && web::is_websocket(request);
  if (!allowed && !lacks_key) co_return co_await reply_error(http, allowed.error());
  if (allowed && !allowed->file.empty()) co_return co_await send_file(http, allowed->file);
  if (!web::is_websocket(request)) co_return co_await stream(http, *allowed);
  // A WebSocket sends the key as a subprotocol next to "panal".
  http.add_header("Sec-WebSocket-Protocol", "panal");
  web::WebSocketExchange socket(loop_, http);
  if (lacks_key)
    co_await reply_error(socket, allowed.error());
  else
    co_await stream(socket, *allowed);
  co_await socket.close();
}

// Relays the daemon's stream that authorize_viewer() has allowed, through a ViewerFilter if it needs one.
Task<void> ViewerServer::stream(HttpExchange& http, const ViewerRequest& allowed) {
  if (streams_ >= kMaxStreams)
    co_return co_await reply_error(http,
                                   {Code::kUnavailable, "too many viewers are connected; try again later"});
  ViewerFilter filter;
  bool has_chunks = false;  // An error response is sent whole.
  const ChunkFilter apply_filter = [&filter, &has_chunks,
                                    needs_filter = allowed.needs_filter](std::string chunk) {
    has_chunks = true;
    return needs_filter ? filter.feed(chunk) : chunk;
  };
  ++streams_;
  co_await relay_stream(loop_, http, daemon_, allowed.target, apply_filter);
  if (has_chunks) {
    // These fail only if the viewer has left.
    (void)co_await http.write(filter.finish());
    (void)co_await http.end_chunked();
  }
  --streams_;
}

}  // namespace panal::cli
