#include "cli/ui/ui.h"

#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <thread>

#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/terminal/signals.h"
#include "cli/ui/browser.h"
#include "cli/ui/listen.h"
#include "cli/ui/server.h"
#include "cli/ui/viewer/server.h"

namespace panal::cli {

namespace {

OpenPlayground open_playground = nullptr;  // NOLINT: set once, before anything runs
FindPlayground find_playground = nullptr;  // NOLINT: with it

constexpr Duration kBrowserTime = 60s;  // in which a browser starts and reads its file

void say(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

/// A daemon that has this route also has the other routes that the web UI needs.
Result<> check_engine(Engine& engine) {
  const auto page = engine.call("GET", "/panal/page/index.html");
  if (page) return {};
  if (page.error().code != Code::kNotFound) return std::unexpected(page.error());
  return fail(Code::kUnsupported, "the daemon at " + engine.address().host +
                                      " does not support the web UI, which requires Panal 0.5.0 or later");
}

/// Who names no engine, and has none on this machine, sees the playground's cluster.
Result<> find_engine(Session& s) {
  auto found = check_engine(s.engine);
  const bool is_named = !s.choice.host.empty() || !environment("DOCKER_HOST").empty() ||
                        current_context(s.config, s.choice) != "default";
  if (found || found.error().code != Code::kUnavailable || is_named || !find_playground) return found;
  const std::string host = find_playground(s.args.get("lab"), s.folder);
  if (host.empty())
    return fail(
        Code::kUnavailable,
        found.error().message + " To try the web UI without a daemon, create a lab with `panal lab up`.");
  say("No daemon is running on this machine, so the web UI shows the lab.");
  s.choice.host = host;
  s.engine = Engine({.host = host}, s.config.headers(), "");
  return check_engine(s.engine);
}

/// One server from its start to Ctrl-C.
class Opening {
 public:
  Opening(AsioLoop& loop, const Session& session, uint16_t port, std::unique_ptr<Playground> playground)
      : loop_(loop),
        address_("http://127.0.0.1:" + std::to_string(port)),
        server_({loop, session.engine.address(), port, std::move(playground),
                 std::make_unique<Stacks>(loop, session), session.config.folder(), say,
                 [this] { file_.remove(); }}) {}

  PageServer& server() { return server_; }

  /// `viewers`: the address for those who may only look; empty: there is none.
  void introduce(const std::string& viewers, bool with_browser) {
    say("Web UI:  " + address_);
    show_code();
    say("\nThe access code is valid for one login. Press Enter to get a new one.\n"
        "Press Ctrl+C to stop the web UI.");
    if (!viewers.empty())
      say("\nRead-only view:  " + viewers +
          "\nThe view is not encrypted. Anyone who has this URL can see the cluster, except for logs and "
          "settings.");
    if (!with_browser) return;
    if (const auto opened = file_.open(address_, server_.entrance().new_key()); !opened)
      complain(opened.error().message);
    loop_.call_after(kBrowserTime, [this] { file_.remove(); });
  }

  void show_code() { say("Code:    " + server_.entrance().new_code()); }

  /// Returns when the loop may end.
  Task<void> end() {
    file_.remove();
    if (server_.playground()) co_await server_.playground()->end();
  }

 private:
  AsioLoop& loop_;
  const std::string address_;
  PageServer server_;
  BrowserFile file_;
};

/// Each line that is typed. In the background a terminal gives none, and reading would stop this program.
void watch_keys(AsioLoop& loop, const std::function<void()>& on_line) {
  ::signal(SIGTTIN, SIG_IGN);
  std::thread([&loop, on_line] {
    char byte = 0;
    for (;;) {
      const ssize_t n = ::read(0, &byte, 1);
      if (n == 0 || (n < 0 && errno != EINTR && errno != EIO)) return;
      if (n < 0) std::this_thread::sleep_for(1s);
      if (n == 1 && byte == '\n') loop.post(on_line);
    }
  }).detach();
}

constexpr Duration kEndTime = 5s;  // for what the playground has open

Task<void> end_by_signal(AsioLoop& loop, Opening& opening, Signals& signals) {
  AsyncFd waiting(loop, Fd(::dup(signals.fd())));
  for (int number = SIGWINCH; number == SIGWINCH || number == 0; number = signals.next())
    (void)co_await waiting.readable();
  loop.call_after(kEndTime, [&loop] { loop.stop(); });
  co_await opening.end();
  loop.stop();
}

Result<int> show_page(Session& s) {
  const int64_t port = s.args.number("port");
  if (port > 65535)
    return fail(Code::kInvalid, "invalid --port " + std::to_string(port) + ": the maximum is 65535");
  TRYV(find_engine(s));
  TRY(Listening own, listen_at("127.0.0.1", static_cast<uint16_t>(port)));

  AsioLoop loop;
  std::unique_ptr<Viewers> viewers;
  if (s.args.has("show")) {
    TRY(viewers, Viewers::open(loop, s.engine, {s.args.get("show"), s.args.get("show-key")}));
  } else if (s.args.has("show-key")) {
    return fail(Code::kInvalid, "--show-key requires --show");
  }
  const PlaygroundWish wish{s.args.get("lab"), s.folder, s.engine.address().host};
  auto playground = open_playground ? open_playground(loop, wish) : nullptr;
  Opening opening(loop, s, own.port, std::move(playground));
  HttpServer server(loop, [&opening](HttpExchange& http) { return opening.server().answer(http); });
  server.listen(std::move(own.socket), HttpServer::From::kHere);
  Signals signals(Signals::Which::kEnds);
  Scope scope;
  scope.spawn(end_by_signal(loop, opening, signals));
  opening.introduce(viewers ? viewers->address() : "", !s.args.on("no-browser") && BrowserFile::may_open());
  watch_keys(loop, [&opening] { opening.show_code(); });
  loop.run();
  say("\nThe web UI has stopped.");
  ::_exit(0);  // nobody waits for what is still open
}

constexpr Flag kPage[] = {
    {"lab", 0, Kind::kText, "Name of the lab that the web UI shows", "lab"},
    {"no-browser", 0, Kind::kSwitch, "Print the URL and the access code instead of opening a browser"},
    {"port", 0, Kind::kCount, "Local port to listen on, or 0 for any free port", "0"},
    {"show", 0, Kind::kText,
     "Also serve a read-only view for other people on this address (IP[:PORT], default port 7262)"},
    {"show-key", 0, Kind::kText,
     "Store the key of the read-only view in this file, so that its URL survives restarts"},
};

}  // namespace

void offer_playground(OpenPlayground open, FindPlayground find) {
  open_playground = open;
  find_playground = find;
}

Table page_commands() {
  static const Command kAll[] = {
      {"ui", "", "", "Open the web UI in a browser", {kPage}, show_page},
  };
  return kAll;
}

}  // namespace panal::cli
