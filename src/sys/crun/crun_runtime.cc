#include "sys/crun/crun_runtime.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "io/capabilities.h"
#include "sys/crun/attachment.h"
#include "sys/crun/cgroups.h"
#include "sys/crun/runtime_wrapper.h"
#include "sys/process/spawn.h"

namespace panal {

// Returns the names of this process's effective capabilities.
static std::vector<std::string> own_capabilities() {
  std::vector<std::string> out;
  auto status = read_file("/proc/self/status");
  if (!status) return out;
  for (const auto& line : split(*status, '\n')) {
    if (!line.starts_with("CapEff:")) continue;
    const uint64_t bits = std::strtoull(line.c_str() + 7, nullptr, 16);
    for (size_t i = 0; i < kCapabilities.size(); ++i)
      if (bits >> i & 1) out.emplace_back(kCapabilities[i]);
  }
  return out;
}

CrunRuntime::CrunRuntime(AsioLoop& loop, CrunPaths paths)
    : loop_(loop),
      paths_(std::move(paths)),
      program_(paths_.crun),
      custom_runtimes_(paths_.custom_runtimes),
      exits_(loop, scope_, paths_.exits,
             [this](std::string id) { return wait_for_conmon_pid_file(std::move(id)); }),
      capabilities_(own_capabilities()),
      slim_(loop, scope_, paths_.slim, {paths_.conmon, paths_.crun}) {}
CrunRuntime::~CrunRuntime() = default;

// Without a locale, conmon rejects non-ASCII arguments. With one, it maps 0.4 MB more, which all conmons
// share.
static constexpr const char* kLocale = "LC_CTYPE=C.UTF-8";

// conmon creates its console socket in TMPDIR, and leaves it behind if it is killed before it has received
// the terminal. In conmon's own directory, the socket is deleted with the container or exec. The path is
// relative because a socket path is limited to 107 characters.
static constexpr const char* kTmpDir = "TMPDIR=.";

std::vector<std::string> CrunRuntime::crun_arguments() const {
  return {"--root=" + paths_.state, "--cgroup-manager=cgroupfs"};
}

// Returns the command line that containers and execs have in common. The caller may append arguments.
SpawnOptions CrunRuntime::conmon_command(const std::string& container, const std::string& dir,
                                         const RuntimeWrapper& wrapper) {
  SpawnOptions command;
  command.cwd = dir;
  const auto custom = custom_runtimes_.find(container);
  // crun runs from a read-only mount, passed as descriptor 6, so that it need not re-execute itself.
  const std::string program = custom ? custom->path : program_.add_to(command, 6);
  // --api-version is a flag without a value. With --full-attach, conmon does not shorten the path of the
  // attach socket, so the socket is in `dir`.
  command.argv = {paths_.conmon,
                  "--api-version",
                  "-c",
                  container,
                  "-r",
                  runtime_program(wrapper, program),
                  "-b",
                  dir,
                  "-p",
                  dir + "/pidfile",
                  "--full-attach",
                  "--log-level",
                  "error"};
  add_runtime_script(command.argv, wrapper, program);
  for (const std::string& arg : custom ? custom->args : crun_arguments())
    command.argv.insert(command.argv.end(), {"--runtime-arg", arg});
  // conmon reports its results on descriptor 3, which the caller must pass.
  command.env = {"_OCI_SYNCPIPE=3", kLocale, kTmpDir};
  // The runtime inherits this preloaded library, which is probed only with conmon and crun.
  if (!custom) slim_.add_to(command);
  return command;
}

Result<> CrunRuntime::watch_exits() {
  TRYV(make_dirs(paths_.state, 0700));
  TRYV(exits_.start());
  slim_.start_probe();
  return {};
}

// Moving a process into a cgroup is slow unless another one has just been moved, so this performs such a move
// in the background. One at a time is enough.
void CrunRuntime::prepare_for_start() {
  if (std::exchange(preparing_cgroups_, true)) return;
  loop_.offload(prepare_cgroup_migration, [this] { preparing_cgroups_ = false; });
}

// Starts the container as `crun start` would, without running it. The init process waits on exec.fifo, and
// that command only opens it, writes one byte and unlinks it. The order matters: an init that has seen a
// writer close without a byte fails on the next writer, and one whose FIFO is gone never starts.
Task<Result<>> CrunRuntime::start(std::string id) {
  // Only crun's FIFO protocol is known, so any other runtime gets the standard command.
  if (custom_runtimes_.find(id)) co_return co_await run_command(id, {"start"});
  const std::string fifo = paths_.state + "/" + id + "/exec.fifo";
  Fd fd(::open(fifo.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (!fd) co_return fail(sys_error(errno, "start container", id));
  CO_TRYV(write_all(fd.get(), std::string_view("\0", 1)));
  ::unlink(fifo.c_str());
  co_return Result<>{};
}

// Waits up to 5 seconds until conmon has accepted an attach connection. It does so in its main loop, and if a
// short process exits before that, conmon ends without sending any output. The same loop reads the control
// FIFO, so this writes a space there, which conmon's parser skips, and waits until it has been read.
static Task<void> wait_until_accepted(Loop& loop, std::string bundle) {
  const Fd control(::open((bundle + "/ctl").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (!control || !write_all(control.get(), " ")) co_return;
  int unread = 0;
  const auto was_read = [&] { return ::ioctl(control.get(), FIONREAD, &unread) != 0 || unread == 0; };
  co_await poll_until(loop, 100us, was_read, 5s);
}

Task<Result<std::unique_ptr<AttachStream>>> CrunRuntime::attach(const std::string& bundle, bool want_stdin) {
  CO_TRY(Fd fd, co_await connect_attach(loop_, bundle + "/attach"));
  // The bundle is named after the container's ID, and exec.fifo exists until start().
  const bool awaits_start = exists(paths_.state + bundle.substr(bundle.rfind('/')) + "/exec.fifo");
  // No output is lost if conmon accepts the connection before the process starts.
  if (awaits_start) co_await wait_until_accepted(loop_, bundle);
  co_return std::unique_ptr<AttachStream>(new ConmonAttachment(loop_, std::move(fd), want_stdin));
}

void CrunRuntime::resize(const std::string& bundle, int rows, int columns) {
  resize_terminal(bundle, rows, columns);
}

Result<> CrunRuntime::signal(int pid, int signal) {
  if (pid <= 0) return fail(Code::kConflict, "container is not running");
  if (::kill(pid, signal) != 0) return fail(sys_error(errno, "kill", std::to_string(pid)));
  return {};
}

// Runs the container's OCI runtime with `args`, such as {"pause"}, followed by the container's ID.
Task<Result<>> CrunRuntime::run_command(std::string id, std::vector<std::string> args) {
  const NamedRuntime program =
      custom_runtimes_.find(id).value_or(NamedRuntime{"crun", paths_.crun, crun_arguments()});
  std::vector<std::string> argv = {program.path};
  argv.insert(argv.end(), program.args.begin(), program.args.end());
  argv.insert(argv.end(), args.begin(), args.end());
  argv.push_back(id);
  // Wait while a volume snapshot has the container frozen. Its thaw would undo a `pause`, for example.
  const auto hold = co_await freezer_gate_.hold_for_command(id);
  CO_TRY(const auto output, co_await run_program(loop_, argv, {}, 30s));
  if (output.status != 0)
    co_return fail(Code::kInternal, program.name + " " + args[0] + ": " + std::string(trim(output.err)));
  co_return Result<>{};
}

Task<Result<>> CrunRuntime::pause(const std::string& id) { return run_command(id, {"pause"}); }

// A container whose cluster volume has lost its lease must not run, so it stays frozen although this reports
// success. The renewal of the lease thaws it.
Task<Result<>> CrunRuntime::resume(const std::string& id) {
  const auto is_own = [&id](const std::string& cgroup) { return cgroup.contains(id); };
  if (fenced_cgroups && std::ranges::any_of(fenced_cgroups(), is_own)) co_return Result<>{};
  co_return co_await run_command(id, {"resume"});
}

Task<Result<>> CrunRuntime::update(Update update) {
  const std::string file = update.bundle + "/resources.json";
  CO_TRYV(write_file(file, update.resources_json, 0600));
  // The OCI format cannot express the removal of a limit, so removals are written to the cgroup afterwards.
  CO_TRYV(co_await run_command(update.id, {"update", "--resources=" + file}));
  CO_TRYV(remove_device_limits(update.cgroup, update.removed_device_limits));
  co_return remove_limits(update.cgroup, update.no_pids_limit, update.no_cpu_quota);
}

Task<Result<>> CrunRuntime::remove(const std::string& id, const std::string& cgroup) {
  clear_exit(id);
  // A conmon that was abandoned unused may still be exiting, and one that has just started may not have
  // written conmon.pid yet. Either could create files during the removal.
  co_await wait_for_conmon_exit(id);
  if (custom_runtimes_.find(id)) co_return co_await remove_with_custom_runtime(id, cgroup);
  const std::string state = paths_.state + "/" + id;
  if (!exists(state)) {  // after a failed create, crun leaves only the cgroups
    remove_empty_cgroups(cgroup);
    co_return Result<>{};
  }
  // The daemon removes an exited container's state and cgroups itself, which saves running crun. crun is
  // needed if a process remains, systemd manages the cgroup, there are poststop hooks or the state is
  // unreadable.
  auto work = [state] { return remove_exited_container(state); };
  if (co_await blocking(loop_, work)) co_return Result<>{};
  co_return co_await run_command(id, {"delete", "--force"});
}

// The runtime may have been uninstalled. Its failure is ignored if the container has no processes.
Task<Result<>> CrunRuntime::remove_with_custom_runtime(std::string id, std::string cgroup) {
  auto removed = co_await run_command(id, {"delete", "--force"});
  if (!removed && !processes(cgroup).empty()) co_return removed;
  remove_empty_cgroups(cgroup);
  co_return custom_runtimes_.remove(id);
}

// Returns the containers that conmon or the runtime is working on and that have no runtime state yet.
static std::set<std::string> containers_being_created(const std::string& state,
                                                      const CustomRuntimes& custom_runtimes) {
  std::set<std::string> out;
  const std::string root_flag = std::string("--root=") + state;
  for (const auto& pid : list_dir_or_empty("/proc")) {
    if (!parse_int(pid)) continue;
    const auto text = read_file("/proc/" + pid + "/cmdline", 65536);
    if (!text || text->find("--root=") == std::string::npos) continue;
    auto args = split(*text, '\0');
    while (!args.empty() && args.back().empty()) args.pop_back();
    if (const std::string id = custom_runtimes.container_being_created(args); !id.empty()) out.insert(id);
    if (std::ranges::find(args, root_flag) == args.end()) continue;
    const auto id_flag = std::ranges::find(args, "-c");  // conmon's flag; the runtime has the ID last
    const std::string id = id_flag != args.end() && id_flag + 1 != args.end() ? id_flag[1] : args.back();
    // A container ID has 64 hex digits. crun writes the status file once it has created the container.
    if (id.size() == 64 && id.find_first_not_of("0123456789abcdef") == std::string::npos &&
        !exists(state + "/" + id + "/status"))
      out.insert(id);
  }
  return out;
}

// conmon and crun keep creating a container after the daemon is killed. The next daemon waits for them, so
// that it can find and remove what they created.
Task<void> CrunRuntime::wait_for_orphaned_creates() {
  std::set<std::string> pending;
  const auto are_done = [&] {
    pending = containers_being_created(paths_.state, custom_runtimes_);
    return pending.empty();
  };
  if (!co_await poll_until(loop_, 5ms, are_done, 5s))
    log::warn("timed out waiting for a container that the previous daemon was creating",
              {{"container", *pending.begin()}});
}

// conmon creates the file `oom` in the bundle when it sees an OOM kill.
bool CrunRuntime::was_oom_killed(const std::string& bundle) { return exists(bundle + "/oom"); }

}  // namespace panal
