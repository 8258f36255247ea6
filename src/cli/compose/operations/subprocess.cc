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

// A file without a name, read from its begin.
Result<Fd> input_of(const std::string& text) {
  Fd file(::memfd_create("input", MFD_CLOEXEC));
  if (!file) return fail(sys_error(errno, "memfd_create"));
  TRYV(write_all(file.get(), text));
  if (::lseek(file.get(), 0, SEEK_SET) < 0) return fail(sys_error(errno, "lseek"));
  return file;
}

std::atomic<pid_t> program_pid = 0;
void pass_on(int number) {
  if (const pid_t pid = program_pid) ::kill(pid, number);
}

// Ctrl+C is the program's alone meanwhile, as with system(3): what follows its end is still done. It also
// gets what is sent to this process alone. Who has a plan of its own for a signal keeps that.
class LeftToProgram {
 public:
  LeftToProgram() {
    sigset_t changed;
    ::sigemptyset(&changed);
    for (const int number : kNumbers) {
      struct sigaction now = {};
      ::sigaction(number, nullptr, &now);
      if (now.sa_handler != SIG_DFL) continue;
      ::signal(number, number == SIGTERM ? pass_on : SIG_IGN);
      ::sigaddset(&changed, number);
      changed_.push_back(number);
    }
    ::posix_spawnattr_init(&attributes_);
    ::posix_spawnattr_setsigdefault(&attributes_, &changed);
    ::posix_spawnattr_setflags(&attributes_, POSIX_SPAWN_SETSIGDEF);
  }
  ~LeftToProgram() {
    program_pid = 0;
    for (const int number : changed_) ::signal(number, SIG_DFL);
    ::posix_spawnattr_destroy(&attributes_);
  }
  LeftToProgram(const LeftToProgram&) = delete;
  LeftToProgram& operator=(const LeftToProgram&) = delete;
  const posix_spawnattr_t* attributes() const { return &attributes_; }

 private:
  static constexpr int kNumbers[] = {SIGINT, SIGQUIT, SIGTERM};
  posix_spawnattr_t attributes_;
  std::vector<int> changed_;
};

}  // namespace

Result<int> run_program(const Call& call, const std::vector<std::string>& words, const std::string* input) {
  std::vector<std::string> all = {call.origin.program};
  all.insert(all.end(), call.origin.engine.begin(), call.origin.engine.end());
  all.insert(all.end(), words.begin(), words.end());
  std::vector<char*> argv;
  for (std::string& word : all) argv.push_back(word.data());
  argv.push_back(nullptr);
  Fd from;
  if (input) {
    TRY(from, input_of(*input));
  }
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  if (from) ::posix_spawn_file_actions_adddup2(&actions, from.get(), 0);
  pid_t pid = 0;
  const LeftToProgram signals;
  const std::string last_line = set_last_line("");  // it may draw on the terminal itself
  const int error = ::posix_spawnp(&pid, argv[0], &actions, signals.attributes(), argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error) return fail(sys_error(error, "start", all[0]));
  program_pid = pid;
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return fail(sys_error(errno, "wait for", all[0]));
  }
  if (!last_line.empty()) set_last_line(last_line);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

Result<> pull_image(const Call& call, const Project& project, const std::string& service, bool is_quiet) {
  std::vector<std::string> words = {"pull"};
  if (is_quiet || manners().tells_json) words.emplace_back("--quiet");
  const std::string platform = project.section("services").find(service)->text_of("platform");
  if (!platform.empty()) words.insert(words.end(), {"--platform", platform});
  const std::string image = image_of(project, service);
  words.push_back(image);
  if (manners().rehearses) {
    tell("Image", image, "Pulled");
    return {};
  }
  TRY(const int code, run_program(call, words));
  if (code) return fail(Code::kNotFound, "failed to pull image " + image + " of service \"" + service + "\"");
  return {};
}

Result<std::map<std::string, std::string>> anonymous_volumes_of(const Api& api, const std::string& id) {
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
