#include "cli/build/session/ssh_key_agent.h"

#include <unistd.h>

#include <utility>

#include "client/process.h"

namespace panal::cli {

// ssh-agent exits together with the command that it runs. This command ends when its stdin closes, which also
// happens if the client is killed.
constexpr const char* kExitOnStdinClose = "cat > /dev/null; kill $SSH_AGENT_PID";
constexpr int kMaxSocketPolls = 500;  // 10 ms apart

// Adds the name of the package to the error for a missing program.
static Result<pid_t> start_openssh(client::ProcessOptions options) {
  options.description = options.argv[0] + " (install the package openssh-client)";
  return client::start_process(options);
}

SshKeyAgent::SshKeyAgent(SshKeyAgent&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)), keepalive_(std::move(other.keepalive_)) {}

SshKeyAgent::~SshKeyAgent() {
  if (pid_ == 0) return;
  // This is the write end of the command's stdin, so closing it makes the agent exit.
  keepalive_.reset();
  (void)client::wait_for_process(pid_);  // The agent is no longer needed, however it exits.
}

Result<SshKeyAgent> SshKeyAgent::start(const std::string& socket, const std::vector<std::string>& keys) {
  TRY(auto pipe, make_pipe());
  TRY(const pid_t pid, start_openssh({.argv = {"ssh-agent", "-a", socket, "sh", "-c", kExitOnStdinClose},
                                      .stdin_fd = pipe.first.get(),
                                      .stdout_fd = client::kNullStream}));
  SshKeyAgent agent(pid, std::move(pipe.second));
  // The agent creates its socket asynchronously. If the socket never appears, ssh-add fails below.
  for (int attempt = 0; attempt < kMaxSocketPolls && !exists(socket); ++attempt) ::usleep(10'000);
  std::vector<std::string> command = {"env", "SSH_AUTH_SOCK=" + socket, "ssh-add", "-q", "--"};
  command.insert(command.end(), keys.begin(), keys.end());
  TRY(const pid_t ssh_add_pid, start_openssh({.argv = std::move(command)}));
  TRY(const client::ProcessExit ssh_add, client::wait_for_process(ssh_add_pid));
  if (ssh_add.code != 0)
    return fail(Code::kInvalid,
                "failed to load the keys given with --ssh: check that each file is a private key without a "
                "passphrase");
  return agent;
}

}  // namespace panal::cli
