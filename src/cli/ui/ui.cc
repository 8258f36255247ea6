// Implements `panal ui`, which serves the web UI and opens it in a browser.
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include "base/fd.h"
#include "base/text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/terminal/signals.h"
#include "cli/ui/http/listen.h"
#include "cli/ui/lab_handler.h"
#include "cli/ui/server.h"
#include "cli/ui/viewer/server.h"
#include "client/config.h"
#include "client/daemon_release.h"

namespace panal::cli {

namespace {

// Opens a browser that logs in to the web UI automatically. The login key is in a private HTML file that
// posts it, because a URL would appear in the browser history and the process list.
class BrowserLauncher {
 public:
  BrowserLauncher() = default;
  ~BrowserLauncher() { remove_login_file(); }
  BrowserLauncher(const BrowserLauncher&) = delete;

  // Whether a graphical session or $BROWSER is available.
  static bool can_open();
  // Writes the login file for the UI server at `address`, and opens it. It does not check that a browser
  // starts.
  Result<> open(const std::string& address, const std::string& key);
  // Call this once the key has been used or has expired.
  void remove_login_file();

 private:
  std::string path_;
};

bool BrowserLauncher::can_open() {
  return !client::get_env("BROWSER").empty() || !client::get_env("DISPLAY").empty() ||
         !client::get_env("WAYLAND_DISPLAY").empty();
}

std::string login_form_html(const std::string& address, const std::string& key) {
  return "<!doctype html>\n<meta charset=\"utf-8\">\n<title>Panal</title>\n<form method=\"post\" action=\"" +
         address + "/session\">\n<input type=\"hidden\" name=\"code\" value=\"" + key +
         "\">\n<button>Panal</button>\n</form>\n<script>document.forms[0].submit()</script>\n";
}

// The user who runs the browser. Under sudo it is the invoking user, because browsers refuse to run as root.
struct BrowserUser {
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
};
std::optional<BrowserUser> sudo_user() {
  const auto uid = parse_int(client::get_env("SUDO_UID"));
  const passwd* entry = ::geteuid() == 0 && uid && *uid > 0 ? ::getpwuid(static_cast<uid_t>(*uid)) : nullptr;
  if (!entry) return std::nullopt;
  return BrowserUser{entry->pw_uid, entry->pw_gid, entry->pw_dir};
}

bool switch_to_user(const BrowserUser& user) {
  ::setenv("HOME", user.home.c_str(), 1);
  ::setenv("XDG_RUNTIME_DIR", ("/run/user/" + std::to_string(user.uid)).c_str(), 1);
  return ::setgroups(0, nullptr) == 0 && ::setgid(user.gid) == 0 && ::setuid(user.uid) == 0;
}

// Runs the first opener that exists. The double fork and setsid() detach it from this process and its
// terminal.
Result<> run_opener(const std::string& file, const std::optional<BrowserUser>& user) {
  std::vector<std::string> openers = {"xdg-open", "sensible-browser", "x-www-browser"};
  const std::string preferred = client::get_env("BROWSER");
  // BROWSER is a colon-separated list, of which only the first entry is used.
  if (!preferred.empty()) openers.insert(openers.begin(), preferred.substr(0, preferred.find(':')));
  const pid_t child = ::fork();
  if (child < 0) return fail(sys_error(errno, "fork"));
  if (child > 0) {
    (void)::waitpid(child, nullptr, 0);
    return {};
  }
  if (::fork() != 0) ::_exit(0);
  ::setsid();
  const int dev_null = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(dev_null, fd);
  if (user && !switch_to_user(*user)) ::_exit(126);
  for (auto& opener : openers) {
    const std::array argv = {opener.data(), const_cast<char*>(file.c_str()), static_cast<char*>(nullptr)};
    ::execvp(argv[0], argv.data());
  }
  ::_exit(127);
}

Result<> BrowserLauncher::open(const std::string& address, const std::string& key) {
  const auto user = sudo_user();
  const std::string runtime = user ? "" : client::get_env("XDG_RUNTIME_DIR");
  std::string path = (runtime.empty() ? "/tmp" : runtime) + "/panal-ui-XXXXXX.html";
  // The argument 5 is the length of the suffix ".html".
  const Fd file(::mkostemps(path.data(), 5, O_CLOEXEC));  // mode 0600
  if (!file) return fail(sys_error(errno, "create", path));
  path_ = path;
  TRYV(write_all(file.get(), login_form_html(address, key)));
  if (user && ::fchown(file.get(), user->uid, user->gid) != 0) return fail(sys_error(errno, "chown", path));
  return run_opener(path_, user);
}

void BrowserLauncher::remove_login_file() {
  if (!path_.empty()) ::unlink(path_.c_str());
  path_.clear();
}

LabHandlerFactory lab_handler_factory = nullptr;  // NOLINT: set once, before anything runs
LabHostFinder lab_host_finder = nullptr;          // NOLINT: set once, before anything runs

constexpr Duration kBrowserStartTimeout = 60s;  // for the browser to read its login file

void print_status(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

// Checks that the daemon is reachable, and is Panal.
Result<> check_daemon(const client::Client& daemon) { return client::require_panal(daemon, "the web UI"); }

// Checks the session's daemon. If the user selected none and the default one is not running, it switches the
// session to a daemon of the lab, which is the test cluster that `panal lab up` creates on this machine.
Result<> select_daemon(Session& session) {
  auto found = check_daemon(session.client);
  const bool is_explicit = !session.connection.host.empty() || !client::get_env("DOCKER_HOST").empty() ||
                           client::current_context(session.config, session.connection) != "default";
  if (found || found.error().code != Code::kUnavailable || is_explicit || !lab_host_finder) return found;
  const std::string host = lab_host_finder(session.args.get("lab"));
  if (host.empty())
    return fail(
        Code::kUnavailable,
        found.error().message + " To try the web UI without a daemon, create a lab with `panal lab up`.");
  print_status("No daemon is running on this machine, so the web UI shows the lab.");
  session.connection.host = host;
  session.client = client::Client({.host = host}, session.config.headers(), "");
  return check_daemon(session.client);
}

// Owns the server and the browser launcher from startup until Ctrl+C.
class UiSession {
 public:
  UiSession(AsioLoop& loop, const Session& session, uint16_t port, std::unique_ptr<LabHandler> lab)
      : loop_(loop),
        address_("http://127.0.0.1:" + std::to_string(port)),
        server_({loop, session.client.address(), port, std::move(lab),
                 std::make_unique<StackHandler>(loop, session), session.config.dir(), print_status,
                 [this] { launcher_.remove_login_file(); }}) {}

  UiServer& server() { return server_; }

  // Prints the URL and the access code, and optionally opens a browser. `viewer_url` is empty without --show.
  void announce(const std::string& viewer_url, bool with_browser) {
    print_status("Web UI:  " + address_);
    show_code();
    print_status(
        "\nThe access code is valid for one login. Press Enter to get a new one.\n"
        "Press Ctrl+C to stop the web UI.");
    if (!viewer_url.empty())
      print_status(
          "\nRead-only view:  " + viewer_url +
          "\nThe view is not encrypted. Anyone who has this URL can see the cluster, except for logs and "
          "settings.");
    if (!with_browser) return;
    if (const auto opened = launcher_.open(address_, server_.authenticator().new_key()); !opened)
      print_error(opened.error().message);
    // The login file holds the key with which the browser logs in. It is removed even if no browser reads it.
    loop_.call_after(kBrowserStartTimeout, [this] { launcher_.remove_login_file(); });
  }

  void show_code() { print_status("Code:    " + server_.authenticator().new_code()); }

  // Removes the login file and closes the lab's streams and terminals. The event loop may stop afterwards.
  Task<void> shut_down() {
    launcher_.remove_login_file();
    if (server_.lab()) co_await server_.lab()->shut_down();
  }

 private:
  AsioLoop& loop_;
  const std::string address_;
  UiServer server_;
  BrowserLauncher launcher_;
};

// Calls `on_line` on the loop for each line of input. SIGTTIN is ignored, so that a background process is not
// stopped by the read.
void watch_stdin_lines(AsioLoop& loop, const std::function<void()>& on_line) {
  ::signal(SIGTTIN, SIG_IGN);
  std::thread([&loop, on_line] {
    char byte = 0;
    for (;;) {
      const ssize_t n = ::read(0, &byte, 1);
      if (n == 0 || (n < 0 && errno != EINTR && errno != EIO)) return;
      // The read fails with EIO while the process is in the background, and it may return to the foreground.
      if (n < 0) std::this_thread::sleep_for(1s);
      if (n == 1 && byte == '\n') loop.post(on_line);
    }
  }).detach();
}

constexpr Duration kShutdownTimeout = 5s;  // for the lab's open streams and terminals

Task<void> shut_down_on_signal(AsioLoop& loop, UiSession& ui, SignalPipe& signals) {
  AsyncFd signal_fd(loop, Fd(::dup(signals.fd())));
  (void)co_await signal_fd.readable();
  // The timer stops the loop even if the shutdown hangs.
  loop.call_after(kShutdownTimeout, [&loop] { loop.stop(); });
  co_await ui.shut_down();
  loop.stop();
}

Result<int> run_ui(Session& session) {
  const int64_t port = session.args.get_int("port");
  if (port > 65535)
    return fail(Code::kInvalid, "invalid --port " + std::to_string(port) + ": the maximum is 65535");
  TRYV(select_daemon(session));
  TRY(ListeningSocket listener, listen_on("127.0.0.1", static_cast<uint16_t>(port)));

  AsioLoop loop;
  std::unique_ptr<ViewerServer> viewer_server;
  if (session.args.has("show")) {
    TRY(viewer_server,
        ViewerServer::open(loop, session.client, {session.args.get("show"), session.args.get("show-key")}));
  } else if (session.args.has("show-key")) {
    return fail(Code::kInvalid, "--show-key requires --show");
  }
  const LabHandlerOptions options{session.args.get("lab"), session.bin_dir, session.client.address().host};
  auto lab = lab_handler_factory ? lab_handler_factory(loop, options) : nullptr;
  UiSession ui(loop, session, listener.port, std::move(lab));
  HttpServer server(loop, [&ui](HttpExchange& http) { return ui.server().handle(http); });
  server.listen(std::move(listener.socket), HttpServer::Origin::kLocal);
  SignalPipe signals(SignalPipe::Set::kInterrupts);
  Scope scope;
  scope.spawn(shut_down_on_signal(loop, ui, signals));
  ui.announce(viewer_server ? viewer_server->url() : "",
              !session.args.get_bool("no-browser") && BrowserLauncher::can_open());
  watch_stdin_lines(loop, [&ui] { ui.show_code(); });
  loop.run();
  print_status("\nThe web UI has stopped.");
  ::_exit(0);  // The input thread and open connections are not awaited.
}

constexpr Flag kUiFlags[] = {
    {"lab", 0, FlagType::kString, "Name of the lab that the web UI shows", "lab"},
    {"no-browser", 0, FlagType::kBool, "Print the URL and the access code instead of opening a browser"},
    {"port", 0, FlagType::kUint, "Local port to listen on, or 0 for any free port", "0"},
    {"show", 0, FlagType::kString,
     "Also serve a read-only view for other people on this address (IP[:PORT], default port 7262)"},
    {"show-key", 0, FlagType::kString,
     "Store the key of the read-only view in this file, so that its URL survives restarts"},
};

}  // namespace

void register_lab(LabHandlerFactory factory, LabHostFinder finder) {
  lab_handler_factory = factory;
  lab_host_finder = finder;
}

CommandTable ui_commands() {
  static const Command kAll[] = {
      {"ui", "", "", "Open the web UI in a browser", {kUiFlags}, run_ui},
  };
  return kAll;
}

}  // namespace panal::cli
