#include "cli/build/session/ssh_key_agent.h"

#include <sys/stat.h>
#include <unistd.h>

#include <utility>

#include "cli/files/user_files.h"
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

// ssh-add rejects a file that others can read, has CRLF line endings or lacks the last newline, as a key that
// CI writes from a variable may. It gets the corrected content of such a file on stdin. Only with a path does
// it prompt for a passphrase and load a certificate.
static Result<> add_key(const std::string& socket, const std::string& path) {
  TRY(const std::string original, read_file(path));
  std::string key = original;
  std::erase(key, '\r');
  if (!key.ends_with('\n')) key += '\n';
  struct stat info{};
  const bool is_private_file =
      ::stat(path.c_str(), &info) == 0 && S_ISREG(info.st_mode) && (info.st_mode & 077) == 0;
  const bool uses_path = is_private_file && key == original;
  TRY(const Fd content, make_input_file(key));
  TRY(const pid_t pid, start_openssh({.argv = {"env", "SSH_AUTH_SOCK=" + socket, "ssh-add", "-q", "--",
                                               uses_path ? path : "-"},
                                      .stdin_fd = uses_path ? client::kInheritStream : content.get()}));
  TRY(const client::ProcessExit ssh_add, client::wait_for_process(pid));
  if (ssh_add.code == 0) return {};
  return fail(Code::kInvalid,
              "failed to load the SSH key " + path + ": check that it is a private key without a passphrase");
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
  for (const std::string& key : keys) TRYV(add_key(socket, key));
  return agent;
}

}  // namespace panal::cli
