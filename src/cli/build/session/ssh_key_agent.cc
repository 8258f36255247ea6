#include "cli/build/session/ssh_key_agent.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

extern char** environ;

namespace panal::cli {

// ssh-agent exits together with the command that it runs. This command ends when its stdin closes, which also
// happens if the client is killed.
constexpr const char* kExitOnStdinClose = "cat > /dev/null; kill $SSH_AGENT_PID";
constexpr int kMaxSocketPolls = 500;  // 10 ms apart

// If `input` is negative, the child inherits stdin and stdout.
static Result<pid_t> spawn(std::vector<std::string> command, int input) {
  std::vector<char*> argv;
  for (auto& arg : command) argv.push_back(arg.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  if (input >= 0) {
    ::posix_spawn_file_actions_adddup2(&actions, input, 0);
    ::posix_spawn_file_actions_addopen(&actions, 1, "/dev/null", O_WRONLY, 0);
  }
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, argv[0], &actions, nullptr, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error) return fail(sys_error(error, "start", command[0] + " (install the package openssh-client)"));
  return pid;
}

static int wait_for_exit(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

SshKeyAgent::SshKeyAgent(SshKeyAgent&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)), keepalive_(std::move(other.keepalive_)) {}

SshKeyAgent::~SshKeyAgent() {
  if (pid_ == 0) return;
  keepalive_.reset();
  wait_for_exit(pid_);
}

Result<SshKeyAgent> SshKeyAgent::start(const std::string& socket, const std::vector<std::string>& keys) {
  TRY(auto pipe, make_pipe());
  TRY(const pid_t pid, spawn({"ssh-agent", "-a", socket, "sh", "-c", kExitOnStdinClose}, pipe.first.get()));
  SshKeyAgent agent(pid, std::move(pipe.second));
  for (int attempt = 0; attempt < kMaxSocketPolls && !exists(socket); ++attempt) ::usleep(10'000);
  std::vector<std::string> command = {"env", "SSH_AUTH_SOCK=" + socket, "ssh-add", "-q", "--"};
  command.insert(command.end(), keys.begin(), keys.end());
  TRY(const pid_t ssh_add_pid, spawn(std::move(command), -1));
  if (wait_for_exit(ssh_add_pid) != 0)
    return fail(Code::kInvalid,
                "failed to load the keys given with --ssh: check that each file is a private key without a "
                "passphrase");
  return agent;
}

}  // namespace panal::cli
