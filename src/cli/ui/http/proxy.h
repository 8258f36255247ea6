// Proxies browser requests to a daemon, including streams, upgrades and WebSockets. The proxy removes the
// session headers from requests and adds security headers to responses.
#pragma once
#include <functional>
#include <string>

#include "client/client.h"
#include "client/dial.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

// Returns the path and query for the daemon, without the `prefix` under which the UI server exposes it.
std::string daemon_target(const HttpRequest& request, std::string_view prefix);

// Connects the exchange to a new daemon connection until either side closes. `extra_headers` are added to the
// request. If the daemon is unreachable, the client gets an error response.
Task<void> proxy_request(AsioLoop& loop, HttpExchange& http, client::Address daemon, std::string target,
                         client::Headers extra_headers = {});

// Transforms each chunk of a response body.
using ChunkFilter = std::function<std::string(std::string)>;
// Sends GET `target` to the daemon and streams the filtered response to the client. No part of the client's
// request reaches the daemon.
Task<void> relay_stream(AsioLoop& loop, HttpExchange& http, client::Address daemon, std::string target,
                        ChunkFilter filter);

// Sends an error response in the format of the Docker API.
Task<void> reply_error(HttpExchange& http, Error error);

}  // namespace panal::cli
