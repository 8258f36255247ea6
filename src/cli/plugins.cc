#include "cli/plugins.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "base/path.h"
#include "cli/command/session.h"
#include "cli/terminal/signals.h"
#include "client/process.h"

namespace panal::cli {

namespace {

constexpr int kMaxInterrupts = 3;

// Returns the first executable of that name in the plugin directories, or an empty string.
std::string find_plugin(const std::string& name, const client::Config& config) {
  std::vector<std::string> directories;
  for (const auto& directory : array_at(config.values(), {"cliPluginsExtraDirs"}))
    directories.push_back(str(directory));
  directories.push_back(config.dir() + "/cli-plugins");
  for (const char* base : {"/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec"})
    directories.push_back(std::string(base) + "/docker/cli-plugins");
  for (const auto& directory : directories)
    if (const std::string path = directory + "/docker-" + name; ::access(path.c_str(), X_OK) == 0)
      return path;
  return "";
}

// Runs the plugin's metadata command, with which a Docker CLI plugin identifies itself.
Result<> check_metadata(const std::string& program) {
  const auto run = client::capture_output(
      {.argv = {program, "docker-cli-plugin-metadata"}, .stderr_fd = client::kNullStream});
  if (!run || run->exit.code != 0) return fail(Code::kInvalid, "failed to fetch metadata");
  const auto metadata = parse_json(run->output);
  if (!metadata || !metadata->is_object()) return fail(Code::kInvalid, "invalid metadata");
  const auto read_field = [&](std::string_view name) {
    const Json* value = find_field(metadata->get_object(), name);
    return value ? str(*value) : "";
  };
  const std::string schema = read_field("SchemaVersion");
  if (!schema.starts_with("0.") && !schema.starts_with("1."))
    return fail(Code::kInvalid, "unsupported SchemaVersion \"" + schema + "\"");
  if (read_field("Vendor").empty()) return fail(Code::kInvalid, "the plugin's metadata has no Vendor field");
  return {};
}

// A plugin connects to this socket and cancels its work when the connection closes. Closing the listener
// would reset a connection that was never accepted, which plugins do not take as a cancellation.
class CancelSocket {
 public:
  CancelSocket() : listener_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
    sockaddr_un address{.sun_family = AF_UNIX};
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    // Binding without a name makes the kernel choose an abstract one.
    if (::bind(listener_.get(), generic, sizeof address.sun_family) == 0 &&
        ::listen(listener_.get(), 16) == 0 && ::getsockname(listener_.get(), generic, &size) == 0)
      ::setenv("DOCKER_CLI_PLUGIN_SOCKET", ("@" + std::string(address.sun_path + 1)).c_str(), 1);
  }

  void cancel() {
    // Each temporary Fd closes the connection that it has just accepted.
    while (Fd(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC))) continue;
    listener_.reset();
  }

 private:
  Fd listener_;
};

// Runs the plugin and returns its exit code. On a terminal, the kernel sends Ctrl-C to the plugin too. Any
// other SIGINT or SIGTERM for the client cancels the plugin through the socket, and the third one kills it.
Result<int> run_until_exit(const std::string& program, std::vector<std::string> arguments) {
  CancelSocket socket;
  SignalPipe signals(SignalPipe::Set::kInterrupts);
  // The handler only has to interrupt poll(); the timeout covers an exit just before that call.
  ::signal(SIGCHLD, [](int) {});
  arguments.insert(arguments.begin(), program);
  TRY(const pid_t pid, client::start_process({.argv = std::move(arguments)}));
  int interrupts = 0;
  int status = 0;
  while (::waitpid(pid, &status, WNOHANG) == 0) {
    pollfd readable{signals.fd(), POLLIN, 0};
    ::poll(&readable, 1, 200);
    const int signal_number = signals.next();
    if (signal_number == 0) continue;
    if (::isatty(1) && signal_number == SIGINT) continue;
    socket.cancel();
    if (++interrupts < kMaxInterrupts) continue;
    ::kill(pid, SIGKILL);
    return fail(Code::kCancelled, "got 3 SIGTERM/SIGINTs, forcefully exiting");
  }
  return client::ProcessExit::from_wait_status(status).code;
}

}  // namespace

void run_plugin(const std::string& name, std::vector<std::string> args, const client::Config& config) {
  // The name becomes part of a path, so it must be a plain file name of at least one character.
  const std::string program = is_valid_name(name, /*min_length=*/1) ? find_plugin(name, config) : "";
  if (program.empty()) return;
  std::error_code error;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", error);
  // The plugin runs the executable in this variable when it needs the CLI.
  if (!error) ::setenv("DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND", self.c_str(), 1);
  if (const auto valid = check_metadata(program); !valid) {
    print_error("WARNING: ignoring plugin " + program + ": " + valid.error().message);
    return;
  }
  const auto exit_code = run_until_exit(program, std::move(args));
  if (!exit_code) print_error(exit_code.error().message);
  std::_Exit(exit_code.value_or(1));
}

}  // namespace panal::cli
