#include "lab/ui/terminal.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/json.h"
#include "io/websocket.h"
#include "sys/loop/async_fd.h"
#include "sys/process/spawn.h"

namespace panal {

static constexpr Duration kTerminalCloseTimeout = 2s;  // for the process to exit and the browser to close

static void set_terminal_size(int terminal, int64_t rows, int64_t columns) {
  if (rows <= 0 || columns <= 0) return;
  constexpr int64_t kMaxSize = 4096;
  const winsize size{.ws_row = static_cast<uint16_t>(std::min(rows, kMaxSize)),
                     .ws_col = static_cast<uint16_t>(std::min(columns, kMaxSize)),
                     .ws_xpixel = 0,
                     .ws_ypixel = 0};
  ::ioctl(terminal, TIOCSWINSZ, &size);
}

static int64_t int_member(const Json& json, std::string_view name) {
  const Json* found = json.is_object() ? json.get_object().if_contains(name) : nullptr;
  return found && found->is_int64() ? found->get_int64() : 0;
}

namespace {

struct TerminalProcess {
  Fd terminal;  // the master side
  int pid = 0;
};

// Opens a pseudo-terminal of the requested size, and starts the process on its slave side.
Result<TerminalProcess> run_on_terminal(TerminalOptions options) {
  TerminalProcess out;
  out.terminal = Fd(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  std::array<char, 64> name{};
  if (!out.terminal || ::grantpt(out.terminal.get()) != 0 || ::unlockpt(out.terminal.get()) != 0 ||
      ::ptsname_r(out.terminal.get(), name.data(), name.size()) != 0)
    return fail(sys_error(errno, "open", "/dev/ptmx"));
  const Fd slave(::open(name.data(), O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!slave) return fail(sys_error(errno, "open", name.data()));
  set_terminal_size(out.terminal.get(), options.rows, options.columns);

  SpawnOptions spec;
  // The process leads a new session, with the pseudo-terminal as its controlling terminal.
  spec.argv = {"setsid", "--ctty"};
  spec.argv.insert(spec.argv.end(), options.argv.begin(), options.argv.end());
  spec.env = std::move(options.env);
  spec.fds = {{slave.get(), 0}, {slave.get(), 1}, {slave.get(), 2}};
  TRY(out.pid, spawn(spec));
  return out;
}

}  // namespace

static Task<void> copy(Stream& from, Stream& to) {
  std::string chunk(16384, '\0');
  for (;;) {
    const auto n = co_await from.read(chunk);
    if (!n || *n == 0) co_return;
    if (!co_await to.write(std::string_view(chunk).substr(0, *n))) co_return;
  }
}

Task<void> serve_terminal(AsioLoop& loop, HttpExchange& http, TerminalOptions options) {
  if (!is_websocket_handshake(http.request()))
    co_return co_await http.reply(
        400, "{\"message\":\"the terminal endpoint requires a WebSocket connection\"}\n");
  const auto on_start = options.on_start;
  auto process = run_on_terminal(std::move(options));
  if (!process)
    co_return co_await http.reply(500, dump(JsonObject{{"message", process.error().message}}) + "\n");

  on_start(process->pid);
  FdStream terminal(loop, std::move(process->terminal));
  if (const auto transport = co_await accept_websocket(http)) {
    WebSocketStream browser(**transport, [&terminal](std::string_view text) {
      const auto size = parse_json(text);
      if (size) set_terminal_size(terminal.fd().get(), int_member(*size, "rows"), int_member(*size, "cols"));
    });
    const auto read_input = [&]() -> Task<void> {
      co_await copy(browser, terminal);
      // The browser has disconnected. Closing the terminal also ends the copy in the other direction.
      terminal.close();
    };
    Scope scope;
    scope.spawn(read_input());
    co_await copy(terminal, browser);
    co_await browser.send_close();
    // read_input() ends when the browser closes the connection. The timer ends it if the browser does not.
    const TimerId timeout = loop.call_after(kTerminalCloseTimeout, [&browser] { browser.close(); });
    co_await scope.join();
    loop.cancel(timeout);
  }
  terminal.close();
  // Closing the terminal has sent SIGHUP. This reaps the process, and kills it after the timeout.
  (void)co_await wait_status(loop, process->pid, kTerminalCloseTimeout);
}

}  // namespace panal
