// A terminal on a page: a program on a pseudo terminal of its own, joined to a WebSocket.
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
  std::function<void(int)> on_start = [](int) {};  // with the process that leads the terminal
};

/// Returns when the program has ended or the page has gone; then the program is told as by a terminal that
/// was closed. Binary frames are bytes, text frames {"rows": 24, "cols": 80}.
Task<void> serve_terminal(AsioLoop& loop, HttpExchange& http, TerminalOptions options);

}  // namespace panal
