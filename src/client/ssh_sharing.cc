#include "client/ssh_sharing.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <random>

#include "client/process.h"

namespace panal::client {

// A user who can open a control socket is logged in, and one who can replace it receives the requests.
static bool make_private_directory(const std::string& path) {
  ::mkdir(path.c_str(), 0700);
  struct stat status = {};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == ::geteuid() &&
         (status.st_mode & 077) == 0;
}

static bool can_share_login(std::vector<std::string> command) {
  command.insert(command.begin(), {"ssh", "-G"});
  const auto settings = capture_output({.argv = std::move(command), .stderr_fd = kNullStream});
  return settings && settings->output.contains("\ncontrolmaster ") &&
         !settings->output.contains("\ncontrolpath ");
}

// Returns an empty string if the login cannot be shared.
static std::string control_socket_name(const std::vector<std::string>& arguments) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, std::string> names;
  const std::lock_guard lock(mutex);
  const auto [entry, is_new] = names.try_emplace(arguments);
  if (is_new && can_share_login(arguments))
    entry->second = fmt::format("{}-{:x}", ::getpid(), std::random_device()());
  return entry->second;
}

std::vector<std::string> ssh_sharing_options(const std::vector<std::string>& arguments) {
  // TMPDIR may be too long for the address of a socket.
  const std::string directory = fmt::format("/tmp/panal-ssh-{}", ::geteuid());
  const std::string name = control_socket_name(arguments);
  if (name.empty() || !make_private_directory(directory)) return {};
  const std::string path = directory + "/" + name;
  // The master ends by itself once it is idle or its server is gone, even if this process is killed.
  std::vector<std::string> options = {"-oControlMaster=auto", "-oControlPath=" + path, "-oControlPersist=10",
                                      "-oServerAliveInterval=15"};
  // Beyond the server's MaxSessions, ssh prints an error, although it then succeeds with a login of its own.
  if (::access(path.c_str(), F_OK) == 0) options.emplace_back("-oLogLevel=FATAL");
  return options;
}

}  // namespace panal::client
