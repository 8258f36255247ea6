// Requests that go on to an engine as they are: streams, upgrades and WebSockets included.
#pragma once
#include <functional>
#include <string>

#include "client/client.h"
#include "client/dial.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

/// Path and query for the engine, without the `prefix` under which it is reached here.
std::string daemon_target(const HttpRequest& request, std::string_view prefix);

/// Joins the exchange to a new connection to `engine` until either side ends. `more`: headers that the engine
/// gets besides the client's. Answers get those that protect the page. Where the engine does not answer, the
/// answer says why.
Task<void> proxy_request(AsioLoop& loop, HttpExchange& http, Address daemon, std::string target,
                         Headers extra_headers = {});

/// What becomes of each piece of an answer.
using ChunkFilter = std::function<std::string(std::string)>;
/// GETs `target` and gives the answer on as it comes. Nothing of the client's own request reaches the engine.
Task<void> relay_stream(AsioLoop& loop, HttpExchange& http, Address daemon, std::string target,
                        ChunkFilter filter);

/// Answers with an error, in the engine's form.
Task<void> reply_error(HttpExchange& http, Error error);

}  // namespace panal::cli
