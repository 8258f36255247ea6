// Handlers for POST /grpc and POST /session. Both upgrade the connection to HTTP/2 and pass it to
// BuildKitServer.
#include "api/api.h"
#include "builder/buildkit/server.h"

namespace panal {

static Task<Result<Stream*>> upgrade_to_http2(Call& call) {
  if (call.request().header("upgrade") != "h2c")
    co_return fail(Code::kInvalid, "invalid request: the \"Upgrade: h2c\" header is missing");
  // dockerode sends an empty chunked body, which is not part of the HTTP/2 connection.
  CO_TRYV(co_await call.http.body(kMaxJsonBody));
  co_return co_await call.http.upgrade("h2c");
}

static Task<Result<>> serve_buildkit_grpc(Api& api, Call& call) {
  CO_TRY(Stream* const stream, co_await upgrade_to_http2(call));
  co_await api.deps().buildkit.serve(*stream);
  co_return Result<>{};
}

static Task<Result<>> attach_buildkit_session(Api& api, Call& call) {
  const std::string id = call.request().header("x-docker-expose-session-uuid");
  if (id.empty()) co_return fail(Code::kInvalid, "invalid build session: the session ID is missing");
  CO_TRY(Stream* const stream, co_await upgrade_to_http2(call));
  co_await api.deps().buildkit.attach_session(*stream, id,
                                              call.request().header("x-docker-expose-session-sharedkey"));
  co_return Result<>{};
}

void add_buildkit_routes(Api& api) {
  api.route("POST", "/grpc", [&api](Call& c) { return serve_buildkit_grpc(api, c); });
  api.route("POST", "/session", [&api](Call& c) { return attach_buildkit_session(api, c); });
}

}  // namespace panal
