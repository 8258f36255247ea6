// Fuzzes a node's response to a request that a manager relays for a browser. The exchange must finish, and
// the node must not set a header that acts on the web UI's origin. The first byte selects the request and the
// chunk size.
#include "base/text.h"
#include "daemon/web/relay_stream.h"
#include "fuzz_stream.h"
#include "sys/http/server.h"

using namespace panal;

namespace {

constexpr auto kRequests = std::to_array<const char*>({
    "GET /a HTTP/1.1\r\nHost: a\r\n\r\n",
    "HEAD /a HTTP/1.1\r\nHost: a\r\n\r\n",
    "POST /a HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n",
    ("GET /a HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: "
     "13\r\n"
     "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"),
});

Task<void> respond(web::RelayStream& relay, std::string_view response, size_t chunk_size) {
  for (size_t at = 0; at < response.size(); at += chunk_size)
    if (!co_await relay.write(response.substr(at, chunk_size))) break;
  co_await relay.finish();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const uint8_t mode = data[0];
  run_on_loop([&](AsioLoop& loop) -> Task<void> {
    FuzzStream browser(loop, kRequests[mode % kRequests.size()], 16384);
    std::optional<web::RelayStream> relay;
    const std::function<Task<void>(HttpExchange&)> handler = [&](HttpExchange& http) {
      return respond(relay.emplace(loop, http), as_text(data + 1, size - 1), mode & 128 ? 5 : 16384);
    };
    co_await serve_http(browser, "fuzz", handler);
    MUST(relay.has_value());
    const std::string head = lower(browser.output().substr(0, browser.output().find("\r\n\r\n")));
    MUST(head.empty() || head.starts_with("http/1.1 "));
    MUST(!head.contains("\nset-cookie") && !head.contains("\nlocation"));
  });
  return 0;
}
