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
#include "cli/ui/listen.h"
#include "cli/ui/proxy.h"
#include "cli/ui/request_guard.h"
#include "cli/ui/viewer/filter.h"
#include "cli/ui/websocket_exchange.h"
#include "io/ui_files.h"

namespace panal::cli {

/// Where others may reach this machine: "192.168.1.5, 10.0.0.2".
static std::string own_addresses() {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return "";
  std::string out;
  for (const ifaddrs* one = all; one; one = one->ifa_next) {
    const bool is_outside = (one->ifa_flags & IFF_UP) && !(one->ifa_flags & IFF_LOOPBACK);
    if (!is_outside || !one->ifa_addr || one->ifa_addr->sa_family != AF_INET) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr, text.data(),
                text.size());
    out += (out.empty() ? "" : ", ") + std::string(text.data());
  }
  ::freeifaddrs(all);
  return out;
}

/// Browsers name the server as its address does, so that one must be a single address.
static Result<HostPort> place_of(const std::string& text) {
  const auto place = parse_host_port(text, Viewers::kPort);
  if (place && is_ip(place->host) && !is_any_ip(place->host)) return *place;
  return fail(
      Code::kInvalid,
      "invalid --show " + text +
          ": use the IP address that viewers will connect to, with an optional :PORT; this machine has " +
          own_addresses());
}

static constexpr size_t kKeyLength = 16;  // of 80 bits, which nobody finds by asking

/// The file is made where there is none, for its user alone.
static Result<std::string> key_in(const std::string& path) {
  Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file) {
    const std::string key = typed_key(kKeyLength);
    TRYV(write_all(file.get(), key + "\n"));
    return key;
  }
  if (errno != EEXIST) return fail(sys_error(errno, "create", path));
  TRY(const std::string text, read_file(path, 4096));
  const std::string key(trim(text));
  if (is_typed_key(key, kKeyLength)) return key;
  return fail(Code::kInvalid, "invalid --show-key " + path +
                                  ": the file does not contain a key; name a new file to generate one");
}

static Result<std::string> read_only_index() {
  TRY(std::string page, read_page_file("index.html"));
  constexpr std::string_view kPlace = "<meta name=\"viewer\" content=\"";
  const size_t at = page.find(kPlace);
  if (at == page.npos) return fail(Code::kInternal, "this build of the web UI has no read-only view");
  return page.insert(at + kPlace.size(), "yes");
}

Result<std::unique_ptr<Viewers>> Viewers::open(AsioLoop& loop, Engine& engine, const Wish& wish) {
  TRY(const HostPort at, place_of(wish.place));
  TRY(std::string index, read_only_index());
  auto listening = listen_at(at.host, at.port);
  if (!listening) return fail(wrap("--show", listening.error()));
  TRY(std::string key, wish.key_file.empty() ? typed_key(kKeyLength) : key_in(wish.key_file));
  const std::string host = at.host.contains(':') ? "[" + at.host + "]" : at.host;
  ViewersDoor door{hosts_of(host, listening->port), std::move(key)};
  std::unique_ptr<Viewers> out(new Viewers(loop, engine.address(), std::move(door), std::move(index)));
  out->http_.listen(std::move(listening->socket), HttpServer::From::kAnywhere);
  return out;
}

Viewers::Viewers(AsioLoop& loop, Address engine, ViewersDoor door, std::string index)
    : loop_(loop),
      engine_(std::move(engine)),
      door_(std::move(door)),
      index_(std::move(index)),
      http_(loop, [this](HttpExchange& http) { return answer(http); }) {}

Task<void> Viewers::send_file(HttpExchange& http, const std::string& name) {
  if (name == "index.html") co_return co_await http.reply(200, index_, "text/html; charset=utf-8");
  if (const auto sent = co_await send_page_file(http, name); !sent) co_await refuse(http, sent.error());
}

// ---- requests

Task<void> Viewers::answer(HttpExchange& http) {
  const HttpRequest& r = http.request();
  for (const auto& [name, value] : kProtection) http.add_header(name, value);
  const auto wish = viewers_wish(r, door_);
  // A page sees nothing of a refused handshake. That its key has ended it must see.
  const bool lacks_key = !wish && wish.error().code == Code::kUnauthorized;
  if (!wish && !lacks_key) co_return co_await refuse(http, wish.error());
  if (wish && !wish->file.empty()) co_return co_await send_file(http, wish->file);
  http.add_header("Sec-WebSocket-Protocol", "panal");
  SocketExchange socket(loop_, http);
  if (lacks_key)
    co_await refuse(socket, wish.error());
  else if (streams_ >= kMostStreams)
    co_await refuse(socket, {Code::kUnavailable, "too many viewers are connected; try again later"});
  else
    co_await stream(socket, *wish);
  co_await socket.leave();
}

Task<void> Viewers::stream(HttpExchange& http, const ViewersWish& wish) {
  ViewersRows rows;
  const Change keep = [&rows, has_rows = wish.has_rows](std::string piece) {
    return has_rows ? rows.take(piece) : piece;
  };
  ++streams_;
  co_await relay(loop_, http, engine_, wish.target, keep);
  --streams_;
}

}  // namespace panal::cli
