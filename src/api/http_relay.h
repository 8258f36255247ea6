// Carries one HTTP request to another node over an RPC stream, and its response back.
#pragma once
#include "api/api.h"
#include "io/rpc/transport.h"

namespace panal {

// Has the user for whom a manager forwards a request, as JSON in Base64.
constexpr const char* kForwardedUserHeader = "x-panal-user";

// Builds the request line and headers. `version` may be empty. The connection closes after the response,
// because the client's next request may be for another node.
std::string relayed_request_head(const HttpRequest& request, const std::string& version,
                                 const std::string& path, const ApiUser* user);
// Takes over the client's connection, and copies bytes in both directions until both have ended. If the node
// sends no response, the client gets the error that `explain` returns.
Task<void> relay_request(Loop& loop, Call& call, RpcStream& stream, std::string head,
                         std::function<Error(const Error&)> explain);

// Serves the first request on the stream. The other node has decided only on that one.
Task<void> serve_relayed_request(ApiDeps& deps, RpcStream& stream, std::string remote,
                                 std::function<Task<void>(HttpExchange&)> handler);

}  // namespace panal
