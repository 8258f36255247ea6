#include "api/http_relay.h"

#include "base/text.h"
#include "io/request_head.h"
#include "io/rpc/rpc_byte_stream.h"

namespace panal {

std::string relayed_request_head(const HttpRequest& request, const std::string& version,
                                 const std::string& path, const ApiUser* user) {
  std::string query;
  for (const auto& [name, value] : request.query)
    query += (query.empty() ? "?" : "&") + url_encode(name) + "=" + url_encode(value);
  RequestHead head(request.method, (version.empty() ? "" : "/v" + version) + path + query);
  // The node's checks need only the name, the role and whether there are stacks.
  if (user)
    head.add(kForwardedUserHeader,
             base64_encode(encode_json(ApiUser{user->name, user->role, {.stacks = user->grants.stacks}})));
  for (const auto& [name, value] : request.headers)
    if (name != "connection" && name != kForwardedUserHeader) head.add(name, value);
  return head.add("connection", request.headers.contains("upgrade") ? "close, upgrade" : "close").text();
}

namespace {

// Copies bytes in both directions between the client's connection and the RPC to the node, until both have
// ended.
class ProxyPipe {
 public:
  ProxyPipe(Loop& loop, Stream& client, RpcStream& call) : client_(client), call_(call), node_(loop, call) {}

  int status() const { return status_; }
  // Sends `head`, the request line and headers, and then copies both directions. Calls `on_failure` if the
  // node sends no response at all.
  Task<void> run(std::string head, std::function<Task<void>(Error)> on_failure) {
    Scope pumps;
    pumps.spawn(pump_request(std::move(head)));
    pumps.spawn(watch_client());
    const auto responded = co_await pump_response();
    if (responded) {
      client_.close_write();
      co_await call_.wait_closed();
    } else {
      co_await on_failure(responded.error());
    }
    client_.close();
    call_.cancel();
    co_await pumps.join();
    co_await node_.join();
  }

 private:
  Task<void> pump_request(std::string head) {
    auto sent = co_await node_.write(head);
    std::string chunk(kChunkBytes, '\0');
    while (sent) {
      const auto size = co_await client_.read(chunk);
      if (!size || *size == 0) break;
      sent = co_await node_.write(std::string_view(chunk).substr(0, *size));
    }
    node_.close_write();
  }
  // Copies the node's response to the client. It fails only if the node sends nothing. After that, the client
  // has part of a response and cannot be sent an error.
  Task<Result<>> pump_response() {
    std::string chunk(kChunkBytes, '\0');
    for (bool first = true;; first = false) {
      const auto size = co_await node_.read(chunk);
      if (first && !size) co_return std::unexpected(size.error());
      if (first && *size == 0) co_return fail(Code::kUnavailable, "no response");
      if (!size || *size == 0) co_return Result<>{};
      constexpr size_t kStatusOffset = std::string_view("HTTP/1.1 ").size();
      if (first) status_ = static_cast<int>(parse_int(chunk.substr(kStatusOffset, 3)).value_or(0));
      if (!co_await client_.write(std::string_view(chunk).substr(0, *size))) co_return Result<>{};
    }
  }
  Task<void> watch_client() {
    co_await client_.wait_for_hangup();
    call_.cancel();
  }

  static constexpr size_t kChunkBytes = 32 << 10;
  Stream& client_;
  RpcStream& call_;
  RpcByteStream node_;
  int status_ = 503;
};

}  // namespace

Task<void> relay_request(Loop& loop, Call& call, RpcStream& stream, std::string head,
                         std::function<Error(const Error&)> explain) {
  ProxyPipe pipe(loop, *call.http.take_connection(), stream);
  const auto send_failure = [&](Error cause) -> Task<void> {
    const Error error = explain(cause);
    co_await call.http.reply(http_status(error.code), error_json(error.message));
  };
  co_await pipe.run(std::move(head), send_failure);
  call.relayed_status = pipe.status();
}

Task<void> serve_relayed_request(ApiDeps& deps, RpcStream& stream, std::string remote,
                                 std::function<Task<void>(HttpExchange&)> handler) {
  RpcByteStream bytes(deps.loop, stream);
  bool is_first = true;
  const std::function<Task<void>(HttpExchange&)> handle_first = [&](HttpExchange& http) {
    if (std::exchange(is_first, false)) return handler(http);
    return http.reply(400, error_json("a forwarded connection carries only one request"));
  };
  co_await deps.serve_http(bytes, std::move(remote), handle_first);
  bytes.close_write();
  bytes.close();
  co_await bytes.join();
}

}  // namespace panal
