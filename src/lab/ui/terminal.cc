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

static constexpr Duration kParting = 2s;  // for a program that was told to end, and for a page to hear of it

static void set_size(int terminal, int64_t rows, int64_t columns) {
  if (rows <= 0 || columns <= 0) return;
  constexpr int64_t kLargest = 4096;
  const winsize size{.ws_row = static_cast<uint16_t>(std::min(rows, kLargest)),
                     .ws_col = static_cast<uint16_t>(std::min(columns, kLargest)),
                     .ws_xpixel = 0,
                     .ws_ypixel = 0};
  ::ioctl(terminal, TIOCSWINSZ, &size);
}

static int64_t number_in(const Json& json, std::string_view name) {
  const Json* found = json.is_object() ? json.get_object().if_contains(name) : nullptr;
  return found && found->is_int64() ? found->get_int64() : 0;
}

namespace {

struct Running {
  Fd terminal;  // our side
  int pid = 0;
};

Result<Running> run_on_terminal(TerminalWish wish) {
  Running out;
  out.terminal = Fd(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  std::array<char, 64> name{};
  if (!out.terminal || ::grantpt(out.terminal.get()) != 0 || ::unlockpt(out.terminal.get()) != 0 ||
      ::ptsname_r(out.terminal.get(), name.data(), name.size()) != 0)
    return fail(sys_error(errno, "open", "/dev/ptmx"));
  const Fd theirs(::open(name.data(), O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!theirs) return fail(sys_error(errno, "open", name.data()));
  set_size(out.terminal.get(), wish.rows, wish.columns);

  Spawn what;
  what.argv = {"setsid", "--ctty"};
  what.argv.insert(what.argv.end(), wish.argv.begin(), wish.argv.end());
  what.env = std::move(wish.env);
  what.fds = {{theirs.get(), 0}, {theirs.get(), 1}, {theirs.get(), 2}};
  TRY(out.pid, spawn(what));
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

Task<void> serve_terminal(AsioLoop& loop, HttpExchange& http, TerminalWish wish) {
  if (!asks_for_websocket(http.request()))
    co_return co_await http.reply(
        400, "{\"message\":\"the terminal endpoint requires a WebSocket connection\"}\n");
  const auto on_start = wish.on_start;
  auto running = run_on_terminal(std::move(wish));
  if (!running)
    co_return co_await http.reply(500, dump(JsonObject{{"message", running.error().message}}) + "\n");

  on_start(running->pid);
  FdStream terminal(loop, std::move(running->terminal));
  if (const auto bare = co_await accept_websocket(http)) {
    WebSocketStream page(**bare, [&terminal](std::string_view text) {
      const auto size = parse_json(text);
      if (size) set_size(terminal.fd().get(), number_in(*size, "rows"), number_in(*size, "cols"));
    });
    const auto read_page = [&]() -> Task<void> {
      co_await copy(page, terminal);
      terminal.close();
    };
    Scope typing;
    typing.spawn(read_page());
    co_await copy(terminal, page);
    co_await page.finish();
    const TimerId patience = loop.call_after(kParting, [&page] { page.close(); });
    co_await typing.join();
    loop.cancel(patience);
  }
  terminal.close();
  (void)co_await wait_status(loop, running->pid, kParting);
}

}  // namespace panal
