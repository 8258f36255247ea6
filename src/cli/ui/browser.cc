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

bool BrowserFile::may_open() {
  return !environment("BROWSER").empty() || !environment("DISPLAY").empty() ||
         !environment("WAYLAND_DISPLAY").empty();
}

static std::string page_text(const std::string& address, const std::string& key) {
  return "<!doctype html>\n<meta charset=\"utf-8\">\n<title>Panal</title>\n<form method=\"post\" action=\"" +
         address + "/session\">\n<input type=\"hidden\" name=\"code\" value=\"" + key +
         "\">\n<button>Panal</button>\n</form>\n<script>document.forms[0].submit()</script>\n";
}

/// Whose browser it is: under sudo that of the user who typed it, since browsers refuse to run as root.
struct Owner {
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
};
static std::optional<Owner> owner_behind_sudo() {
  const auto uid = parse_int(environment("SUDO_UID"));
  const passwd* user = ::geteuid() == 0 && uid && *uid > 0 ? ::getpwuid(static_cast<uid_t>(*uid)) : nullptr;
  if (!user) return std::nullopt;
  return Owner{user->pw_uid, user->pw_gid, user->pw_dir};
}

static bool become(const Owner& owner) {
  ::setenv("HOME", owner.home.c_str(), 1);
  ::setenv("XDG_RUNTIME_DIR", ("/run/user/" + std::to_string(owner.uid)).c_str(), 1);
  return ::setgroups(0, nullptr) == 0 && ::setgid(owner.gid) == 0 && ::setuid(owner.uid) == 0;
}

/// Runs the first of these that there is, apart from this terminal, and as nobody's child.
static Result<> run_opener(const std::string& file, const std::optional<Owner>& owner) {
  std::vector<std::string> openers = {"xdg-open", "sensible-browser", "x-www-browser"};
  const std::string wanted = environment("BROWSER");
  if (!wanted.empty()) openers.insert(openers.begin(), wanted.substr(0, wanted.find(':')));
  const pid_t child = ::fork();
  if (child < 0) return fail(sys_error(errno, "fork"));
  if (child > 0) {
    (void)::waitpid(child, nullptr, 0);
    return {};
  }
  if (::fork() != 0) ::_exit(0);
  ::setsid();
  const int nothing = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(nothing, fd);
  if (owner && !become(*owner)) ::_exit(126);
  for (auto& opener : openers) {
    const std::array argv = {opener.data(), const_cast<char*>(file.c_str()), static_cast<char*>(nullptr)};
    ::execvp(argv[0], argv.data());
  }
  ::_exit(127);
}

Result<> BrowserFile::open(const std::string& address, const std::string& key) {
  const auto owner = owner_behind_sudo();
  const std::string runtime = owner ? "" : environment("XDG_RUNTIME_DIR");
  std::string path = (runtime.empty() ? "/tmp" : runtime) + "/panal-ui-XXXXXX.html";
  const Fd file(::mkostemps(path.data(), 5, O_CLOEXEC));  // readable by its owner alone
  if (!file) return fail(sys_error(errno, "create", path));
  path_ = path;
  TRYV(write_all(file.get(), page_text(address, key)));
  if (owner && ::fchown(file.get(), owner->uid, owner->gid) != 0)
    return fail(sys_error(errno, "chown", path));
  return run_opener(path_, owner);
}

void BrowserFile::remove() {
  if (!path_.empty()) ::unlink(path_.c_str());
  path_.clear();
}

}  // namespace panal::cli
