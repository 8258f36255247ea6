#include "cli/build/session/ssh_key_agent.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

extern char** environ;

namespace panal::cli {

// An agent that is given a command ends with it. This one ends when the other side of its input is gone,
// however that came about.
constexpr const char* kUntilGone = "cat > /dev/null; kill $SSH_AGENT_PID";
constexpr int kLooks = 500;  // for its socket, 10 ms apart

/// `input` below 0: this program's.
static Result<pid_t> spawn(std::vector<std::string> words, int input) {
  std::vector<char*> argv;
  for (auto& word : words) argv.push_back(word.data());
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
  if (error) return fail(sys_error(error, "start", words[0] + " (install the package openssh-client)"));
  return pid;
}

static int end_of(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

KeyAgent::KeyAgent(KeyAgent&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)), alive_(std::move(other.alive_)) {}

KeyAgent::~KeyAgent() {
  if (pid_ == 0) return;
  alive_.reset();
  end_of(pid_);
}

Result<KeyAgent> KeyAgent::start(const std::string& socket, const std::vector<std::string>& keys) {
  TRY(auto ends, make_pipe());
  TRY(const pid_t pid, spawn({"ssh-agent", "-a", socket, "sh", "-c", kUntilGone}, ends.first.get()));
  KeyAgent out(pid, std::move(ends.second));
  for (int look = 0; look < kLooks && !exists(socket); ++look) ::usleep(10'000);
  std::vector<std::string> words = {"env", "SSH_AUTH_SOCK=" + socket, "ssh-add", "-q", "--"};
  words.insert(words.end(), keys.begin(), keys.end());
  TRY(const pid_t adds, spawn(std::move(words), -1));
  if (end_of(adds) != 0)
    return fail(Code::kInvalid,
                "failed to load the keys given with --ssh: check that each file is a private key without a "
                "passphrase");
  return out;
}

}  // namespace panal::cli
