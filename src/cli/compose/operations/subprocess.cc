#include "cli/compose/operations/subprocess.h"

#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>

#include "base/fd.h"
#include "base/text.h"
#include "cli/compose/log_printer.h"

extern char** environ;

namespace panal::compose {
namespace {

// Returns an in-memory file with the text, positioned at its start.
Result<Fd> make_input_file(const std::string& text) {
  Fd file(::memfd_create("input", MFD_CLOEXEC));
  if (!file) return fail(sys_error(errno, "memfd_create"));
  TRYV(write_all(file.get(), text));
  if (::lseek(file.get(), 0, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
  return file;
}

std::atomic<pid_t> child_pid = 0;
void forward_signal(int number) {
  if (const pid_t pid = child_pid) ::kill(pid, number);
}

// While a child runs, this process ignores SIGINT and SIGQUIT, as system(3) does, so that it can clean up
// afterwards. It forwards SIGTERM to the child. A signal that already has a handler is left alone.
class ChildSignalGuard {
 public:
  ChildSignalGuard() {
    sigset_t changed;
    ::sigemptyset(&changed);
    for (const int number : kSignals) {
      struct sigaction current = {};
      ::sigaction(number, nullptr, &current);
      if (current.sa_handler != SIG_DFL) continue;
      ::signal(number, number == SIGTERM ? forward_signal : SIG_IGN);
      ::sigaddset(&changed, number);
      changed_.push_back(number);
    }
    ::posix_spawnattr_init(&attributes_);
    ::posix_spawnattr_setsigdefault(&attributes_, &changed);
    ::posix_spawnattr_setflags(&attributes_, POSIX_SPAWN_SETSIGDEF);
  }
  ~ChildSignalGuard() {
    child_pid = 0;
    for (const int number : changed_) ::signal(number, SIG_DFL);
    ::posix_spawnattr_destroy(&attributes_);
  }
  ChildSignalGuard(const ChildSignalGuard&) = delete;
  ChildSignalGuard& operator=(const ChildSignalGuard&) = delete;
  const posix_spawnattr_t* attributes() const { return &attributes_; }

 private:
  static constexpr int kSignals[] = {SIGINT, SIGQUIT, SIGTERM};
  posix_spawnattr_t attributes_;
  std::vector<int> changed_;
};

}  // namespace

Result<int> run_cli(const CommandContext& ctx, const std::vector<std::string>& args,
                    const std::string* input) {
  std::vector<std::string> command_line = {ctx.parent_cli.program};
  command_line.insert(command_line.end(), ctx.parent_cli.connection_flags.begin(),
                      ctx.parent_cli.connection_flags.end());
  command_line.insert(command_line.end(), args.begin(), args.end());
  std::vector<char*> argv;
  for (std::string& arg : command_line) argv.push_back(arg.data());
  argv.push_back(nullptr);
  Fd input_fd;
  if (input) {
    TRY(input_fd, make_input_file(*input));
  }
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  if (input_fd) ::posix_spawn_file_actions_adddup2(&actions, input_fd.get(), 0);
  pid_t pid = 0;
  const ChildSignalGuard signals;
  const std::string status_line = set_status_line("");  // The child may draw on the terminal.
  const int error = ::posix_spawnp(&pid, argv[0], &actions, signals.attributes(), argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error) return fail(sys_error(error, "start", command_line[0]));
  child_pid = pid;
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return fail(sys_error(errno, "wait for", command_line[0]));
  }
  if (!status_line.empty()) set_status_line(status_line);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

Result<> pull_image(const CommandContext& ctx, const Project& project, const std::string& service,
                    bool is_quiet) {
  std::vector<std::string> args = {"pull"};
  if (is_quiet || global_options().json_progress) args.emplace_back("--quiet");
  const std::string platform = project.section("services").find(service)->text_of("platform");
  if (!platform.empty()) args.insert(args.end(), {"--platform", platform});
  const std::string image = service_image(project, service);
  args.push_back(image);
  if (global_options().dry_run) {
    report_progress("Image", image, "Pulled");
    return {};
  }
  TRY(const int code, run_cli(ctx, args));
  if (code) return fail(Code::kNotFound, "failed to pull image " + image + " of service \"" + service + "\"");
  return {};
}

Result<std::map<std::string, std::string>> list_anonymous_volumes(const Api& api, const std::string& id) {
  TRY(const Json found, get(api, "/containers/" + id + "/json"));
  std::map<std::string, std::string> out;
  const Json* mounts = found.is_object() ? found.get_object().if_contains("Mounts") : nullptr;
  if (!mounts || !mounts->is_array()) return out;
  for (const Json& mount : mounts->get_array()) {
    const std::string name = str(mount.get_object().contains("Name") ? mount.at("Name") : Json());
    const bool is_anonymous =
        name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (str(mount.at("Type")) == "volume" && is_anonymous) out[str(mount.at("Destination"))] = name;
  }
  return out;
}

}  // namespace panal::compose
