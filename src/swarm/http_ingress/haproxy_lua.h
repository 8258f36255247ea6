// The Lua actions for what HAProxy's rules cannot do. A configuration loads them only if it uses them.
#pragma once
#include <string_view>

namespace panal {

// The frontend through which the action forward_auth reaches its backend. Only the proxy's own network
// namespace has this abstract socket.
extern const std::string_view kAuthFrontend;

// check_password HASH sets txn.password to "right" if the request's password has this $apr1$ or {SHA} hash.
//
// forward_auth BACKEND METHOD AUTHORITY TARGET SENT COPIED SIGN_IN asks a service about the request, and
// either sets txn.authorized or responds. SENT and COPIED are lists of headers. A "-" stands for an empty
// argument.
//
// The filter keep_etag sets the response's ETag to res.etag.
extern const std::string_view kIngressLua;

}  // namespace panal
