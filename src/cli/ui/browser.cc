#include "cli/ui/browser.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <vector>

#include "base/fd.h"
#include "base/text.h"
#include "client/config.h"

namespace panal::cli {

bool BrowserLauncher::can_open() {
  return !client::get_env("BROWSER").empty() || !client::get_env("DISPLAY").empty() ||
         !client::get_env("WAYLAND_DISPLAY").empty();
}

static std::string login_form_html(const std::string& address, const std::string& key) {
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
static std::optional<BrowserUser> sudo_user() {
  const auto uid = parse_int(client::get_env("SUDO_UID"));
  const passwd* entry = ::geteuid() == 0 && uid && *uid > 0 ? ::getpwuid(static_cast<uid_t>(*uid)) : nullptr;
  if (!entry) return std::nullopt;
  return BrowserUser{entry->pw_uid, entry->pw_gid, entry->pw_dir};
}

static bool switch_to_user(const BrowserUser& user) {
  ::setenv("HOME", user.home.c_str(), 1);
  ::setenv("XDG_RUNTIME_DIR", ("/run/user/" + std::to_string(user.uid)).c_str(), 1);
  return ::setgroups(0, nullptr) == 0 && ::setgid(user.gid) == 0 && ::setuid(user.uid) == 0;
}

// Runs the first opener that exists. The double fork and setsid() detach it from this process and its
// terminal.
static Result<> run_opener(const std::string& file, const std::optional<BrowserUser>& user) {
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

}  // namespace panal::cli
