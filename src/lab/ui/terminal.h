// Runs a process on a pseudo-terminal and connects it to a WebSocket, for the terminals of the web UI.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

struct TerminalOptions {
  std::vector<std::string> argv, env;
  int rows = 0, columns = 0;
  std::function<void(int)> on_start = [](int) {};  // receives the session leader's PID
};

// Returns when the process exits or the browser disconnects, in which case the process gets SIGHUP. Binary
// frames carry terminal data, and text frames carry a size such as {"rows": 24, "cols": 80}.
Task<void> serve_terminal(AsioLoop& loop, HttpExchange& http, TerminalOptions options);

}  // namespace panal
