// Launches conmon for a container or exec, and later creates the container or starts the process through it.
// conmon and the runtime load before the configuration is known: until then, config.json or the exec's
// process spec is a pipe on which the runtime waits. If the daemon abandons the launch or dies, the runtime
// reads an empty configuration and fails before it has created anything, and conmon exits with it.
//
// The sync pipe carries conmon's responses to the daemon.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "sys/crun/attachment.h"
#include "sys/crun/crun_runtime.h"
#include "sys/crun/seccomp_ranges.h"

namespace panal {

struct CrunRuntime::Launch {
  std::string id, bundle;
  Fd sync;           // conmon's responses; closed when it exits
  Fd config;         // the write end of the configuration pipe
  Fd config_reader;  // the read end
  Fd attach;         // reports when an exec accepts an attach
  bool is_exec = false, abandoned = false;
  std::optional<ConmonOptions> deferred;  // a custom runtime starts only with its configuration
  std::string deferred_config;            // written to an ordinary file
  bool has_secrets = false;               // the configuration must not reach a disk
  Fd config_memfd;                        // holds a configuration with secrets
  FreezerGate::QuietPeriod launched_in;   // of an exec
  // `child` is the PID of the spawned process, or the reason why there is none. It is final once `done` is
  // set, which `ready` announces.
  Result<int> child = 0;
  bool done = false;
  Event ready;
};

// The handle of a conmon that waits for its configuration. Destroying it before mark_used() abandons the
// conmon. A deferred launch is one for a custom runtime, whose conmon create() starts only later.
class CrunRuntime::PrestartedConmon final : public Conmon {
 public:
  PrestartedConmon(CrunRuntime& runtime, std::shared_ptr<Launch> launch)
      : runtime_(runtime), launch_(std::move(launch)) {}
  // mark_used() has cleared launch_ if the conmon is in use, and a deferred launch has no process to stop.
  ~PrestartedConmon() override {
    if (launch_ && !launch_->deferred) runtime_.scope_.spawn(runtime_.abandon(std::move(launch_)));
  }
  // An idle conmon writes nothing to the sync pipe, so any event there means that it has failed or exited.
  bool is_waiting() const override {
    if (launch_->deferred) return true;
    pollfd sync{launch_->sync.get(), POLLIN, 0};
    return !launch_->done || (launch_->child && ::poll(&sync, 1, 0) == 0);
  }
  const std::shared_ptr<Launch>& launch() const { return launch_; }
  void mark_used() { launch_.reset(); }

 private:
  CrunRuntime& runtime_;
  std::shared_ptr<Launch> launch_;
};

static constexpr int kConfigPipe = 7;  // its descriptor in conmon and the runtime
static std::string config_path() { return "/proc/self/fd/" + std::to_string(kConfigPipe); }

// Adds the sync pipe as descriptor 3 and the configuration pipe to `command`, and spawns it in the
// background.
Result<std::unique_ptr<Conmon>> CrunRuntime::launch_conmon(std::shared_ptr<Launch> pending,
                                                           SpawnOptions command) {
  TRY(auto sync, make_pipe());
  TRY(auto config, make_pipe());
  command.fds.emplace_back(sync.second.get(), 3);
  command.fds.emplace_back(config.first.get(), kConfigPipe);
  // The descriptors are duplicated because the spawn happens later, when their owners may have closed them.
  std::vector<Fd> child_fds;
  for (auto& [parent_fd, number] : command.fds) {
    child_fds.emplace_back(::fcntl(parent_fd, F_DUPFD_CLOEXEC, 3));
    if (!child_fds.back()) return fail(sys_error(errno, "exec", command.argv[0]));
    parent_fd = child_fds.back().get();
  }
  pending->sync = std::move(sync.first);
  pending->config = std::move(config.second);
  pending->config_reader = std::move(config.first);
  scope_.spawn(launch(pending, std::move(command), std::move(child_fds)));
  return std::make_unique<PrestartedConmon>(*this, std::move(pending));
}

Result<std::unique_ptr<Conmon>> CrunRuntime::start_conmon(ConmonOptions spec) {
  prepare_for_start();
  auto pending = std::make_shared<Launch>();
  pending->id = spec.id;
  pending->bundle = spec.bundle;
  // `program` is set for a custom runtime. It cannot wait on the configuration pipe, so create() launches its
  // conmon later.
  if (!spec.program) return launch_conmon(std::move(pending), container_command(spec));
  pending->deferred = std::move(spec);
  return std::make_unique<PrestartedConmon>(*this, std::move(pending));
}

// Returns conmon's command line for a container. -u and -n are its UUID and name, -P is conmon's own PID
// file, and -l selects the log driver. With --no-sync-log, conmon does not sync the log to disk when the
// container exits.
SpawnOptions CrunRuntime::container_command(const ConmonOptions& spec) {
  SpawnOptions command = conmon_command(spec.id, spec.bundle, make_runtime_wrapper(spec, daemon_oom_score()));
  command.argv.insert(
      command.argv.end(),
      {"-u", spec.id, "-n", spec.id, "-P", spec.bundle + "/conmon.pid", "--exit-dir", paths_.exits, "-l",
       spec.log_path.empty() ? "none" : "k8s-file:" + spec.log_path, "--no-sync-log"});
  if (spec.log_max_bytes > 0)
    command.argv.insert(command.argv.end(), {"--log-size-max", std::to_string(spec.log_max_bytes)});
  // conmon's -t allocates a terminal, and -i opens the standard input.
  if (spec.tty) command.argv.push_back("-t");
  if (spec.open_stdin) command.argv.push_back("-i");
  // Without this flag, conmon closes the container's input when an attached client disconnects.
  if (spec.tty || (spec.open_stdin && !spec.stdin_once)) command.argv.push_back("--leave-stdin-open");
  return command;
}

// Records the container's custom runtime and starts its deferred conmon. A custom runtime may read its
// configuration more than once or rewrite it, so it gets a file instead of a pipe.
Task<Result<>> CrunRuntime::launch_with_custom_runtime(std::shared_ptr<Launch> pending, std::string config) {
  CO_TRYV(custom_runtimes_.assign(pending->id, *pending->deferred->program));
  CO_TRY(auto sync, make_pipe());
  SpawnOptions command = container_command(*pending->deferred);
  command.fds.emplace_back(sync.second.get(), 3);
  std::vector<Fd> child_fds;
  child_fds.push_back(std::move(sync.second));
  pending->sync = std::move(sync.first);
  pending->deferred_config = std::move(config);
  pending->deferred.reset();
  scope_.spawn(launch(pending, std::move(command), std::move(child_fds)));
  co_return Result<>{};
}

// Atomically replaces the bundle's config.json, which may be a symlink, with a regular file.
static Result<> write_config(const std::string& bundle, const std::string& text) {
  const std::string file = bundle + "/config.json", temporary = file + ".new";
  TRYV(write_file(temporary, text, 0600));
  if (::rename(temporary.c_str(), file.c_str()) != 0) return fail(sys_error(errno, "rename", temporary));
  return {};
}

// Keeps a configuration with secrets off the disk, by making config.json a symlink to a memfd of the daemon
// until the container is created.
Result<> CrunRuntime::serve_config_from_memory(Launch& pending, const std::string& text) {
  pending.config_memfd = Fd(::memfd_create("config.json", MFD_CLOEXEC));
  if (!pending.config_memfd) return fail(sys_error(errno, "memfd_create", "config.json"));
  TRYV(write_all(pending.config_memfd.get(), text));
  const std::string file = pending.bundle + "/config.json", temporary = file + ".new";
  const std::string target =
      "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(pending.config_memfd.get());
  ::unlink(temporary.c_str());
  if (::symlink(target.c_str(), temporary.c_str()) != 0) return fail(sys_error(errno, "symlink", temporary));
  if (::rename(temporary.c_str(), file.c_str()) != 0) return fail(sys_error(errno, "rename", temporary));
  return {};
}

// Prepares a container's bundle, spawns conmon, publishes the result in `pending` and reaps the spawned
// process. `child_fds` keeps the descriptors of `command` open until the spawn. The spawn runs on the thread
// pool, because the kernel blocks the caller until the program is loaded.
Task<void> CrunRuntime::launch(std::shared_ptr<Launch> pending, SpawnOptions command,
                               std::vector<Fd> child_fds) {
  // An abandoned conmon of the same ID uses the same files, so it must exit first.
  while (abandoned_.contains(pending->id) && !pending->abandoned) co_await abandoned_changed_.wait(loop_);
  if (pending->abandoned)
    pending->child = fail(Code::kCancelled, "the container monitor is no longer needed");
  else if (!pending->is_exec)
    pending->child = prepare_bundle(*pending);
  if (pending->child) pending->child = co_await blocking(loop_, [&command] { return spawn(command); });
  child_fds.clear();
  pending->done = true;
  pending->ready.notify(loop_);
  if (!pending->child) co_return;

  // The spawned process forks the real conmon, writes conmon.pid and exits. The real one does not wait for
  // that, so on a loaded machine the container can finish before the file exists.
  const auto entry = daemonizing_.insert(pending->id);
  (void)co_await wait_status(loop_, *pending->child);
  daemonizing_.erase(entry);
  daemonized_.notify(loop_);
}

Task<void> CrunRuntime::wait_for_conmon_pid_file(std::string id) {
  while (daemonizing_.contains(id)) co_await daemonized_.wait(loop_);
}

// Removes the files of an earlier run and creates config.json. Returns 0 as a placeholder for Launch::child.
Result<int> CrunRuntime::prepare_bundle(Launch& pending) {
  const std::string& bundle = pending.bundle;
  // conmon.pid is among them because conmon syncs that file to disk if it replaces an existing one.
  for (const char* stale : {"/config.json", "/attach", "/ctl", "/winsz", "/oom", "/pidfile", "/conmon.pid"})
    ::unlink((bundle + stale).c_str());
  for (const auto& name : list_dir_or_empty(bundle))
    if (name.starts_with("conmon-term.")) ::unlink((bundle + "/" + name).c_str());
  clear_exit(pending.id);
  const std::string file = bundle + "/config.json";
  if (!pending.deferred_config.empty()) {
    const auto written = pending.has_secrets ? serve_config_from_memory(pending, pending.deferred_config)
                                             : write_file(file, pending.deferred_config, 0600);
    TRYV(written);
    return 0;
  }
  // Without a configuration yet, config.json leads to the pipe on which the runtime will wait.
  if (::symlink(config_path().c_str(), file.c_str()) != 0) return fail(sys_error(errno, "symlink", file));
  return 0;
}

// Kills conmon, which also ends the runtime that it started.
static void kill_conmon(const std::string& id, const std::string& bundle) {
  const auto pid = parse_int(trim(read_file(bundle + "/conmon.pid", 64).value_or("")));
  // The PID may have been reused, so the process must have the ID on its command line.
  if (!pid || *pid <= 1) return;
  const auto cmdline = read_file("/proc/" + std::to_string(*pid) + "/cmdline", 65536);
  if (!cmdline || !cmdline->contains(id)) return;
  log::warn("killing an unused container monitor that did not exit", {{"container", id}});
  ::kill(static_cast<pid_t>(*pid), SIGKILL);
}

// Closes the configuration pipe, which makes conmon exit, and waits for that.
Task<void> CrunRuntime::abandon(std::shared_ptr<Launch> pending) {
  abandoned_.insert(pending->id);
  pending->abandoned = true;
  pending->config.reset();
  // This wakes a launch() that still waits for its turn, so that it sees the flag and spawns nothing.
  abandoned_changed_.notify(loop_);
  while (!pending->done) co_await pending->ready.wait(loop_);
  if (pending->child) {
    // The sync pipe reaches its end when conmon exits. A conmon that takes too long is killed.
    LineReader reader(loop_, std::move(pending->sync));
    const TimerId deadline = loop_.call_after(10s, [&reader] { reader.close(); });
    auto line = co_await reader.read_line();
    while (line && !line->empty()) line = co_await reader.read_line();
    loop_.cancel(deadline);
    if (!line) kill_conmon(pending->id, pending->bundle);
  }
  abandoned_.erase(abandoned_.find(pending->id));
  abandoned_changed_.notify(loop_);
}

Task<void> CrunRuntime::wait_for_conmon_exit(std::string id) {
  while (abandoned_.contains(id)) co_await abandoned_changed_.wait(loop_);
  co_await wait_for_conmon_pid_file(id);  // a late write would hit the next run or a directory being removed
}

// Raises the pipe's capacity to at least `bytes`. The pipe must hold the whole configuration, because the
// runtime may never read it.
static Result<> grow_pipe(const Fd& pipe, size_t bytes) {
  if (::fcntl(pipe.get(), F_GETPIPE_SZ) < static_cast<int>(bytes) &&
      ::fcntl(pipe.get(), F_SETPIPE_SZ, static_cast<int>(bytes)) < 0)
    return fail(sys_error(errno, "pass a container configuration of " + std::to_string(bytes) + " bytes"));
  return {};
}

// Passes the configuration to the waiting runtime, both through the pipe and as config.json. A runtime that
// has already opened config.json reads the pipe. Any later open gets the file.
Result<> CrunRuntime::send_config(Launch& pending, const std::string& text) {
  TRYV(grow_pipe(pending.config, text.size()));
  const auto written =
      pending.has_secrets ? serve_config_from_memory(pending, text) : write_config(pending.bundle, text);
  TRYV(written);
  const Fd pipe = std::move(pending.config);
  return write_all(pipe.get(), text);
}

// Discards the part of the configuration that the runtime has not read. conmon keeps the pipe open for as
// long as it runs, so unread data would stay in kernel memory.
static void drain_pipe(const Fd& pipe) {
  int bytes = 0;
  if (::ioctl(pipe.get(), FIONREAD, &bytes) != 0) return;
  std::string buffer(static_cast<size_t>(std::max(bytes, 0)), 0);
  if (!buffer.empty()) (void)!::read(pipe.get(), buffer.data(), buffer.size());
}

// crun compiles the seccomp profile for every container, which takes a third of a start. The program from the
// first container is shortened, cached and passed to later ones in the annotation run.oci.seccomp_bpf_data
// (crun(1)). A runtime that ignores it compiles as usual.
static constexpr size_t kMaxCachedFilters = 64, kMaxFilterBytes = 256 << 10;
static constexpr const char* kFilterAnnotation = "run.oci.seccomp_bpf_data";

// Sends the configuration to the runtime that waits behind `idle_conmon`, or launches a custom runtime with
// it. Returns the PID of the container's init process.
Task<Result<int>> CrunRuntime::create(std::unique_ptr<Conmon> idle_conmon, RuntimeCreateOptions spec) {
  auto& prestarted = static_cast<PrestartedConmon&>(*idle_conmon);
  const auto pending = prestarted.launch();
  const bool uses_crun = !pending->deferred;
  if (const auto cached = compiled_filters_.find(spec.seccomp);
      uses_crun && cached != compiled_filters_.end())
    spec.annotations.emplace(kFilterAnnotation, cached->second);
  // The configurations are already JSON text, so the annotations are inserted before the closing brace.
  // `secret_json` is the variant that contains secrets, and is empty if there are none.
  for (std::string* json : {&spec.config_json, &spec.secret_json})
    if (!spec.annotations.empty() && !json->empty())
      json->insert(json->rfind('}'), ",\"annotations\":" + encode_json(spec.annotations));
  pending->has_secrets = !spec.secret_json.empty();
  const std::string& config = pending->has_secrets ? spec.secret_json : spec.config_json;
  if (!uses_crun) CO_TRYV(co_await launch_with_custom_runtime(pending, config));
  while (!pending->done) co_await pending->ready.wait(loop_);
  if (!pending->child) co_return std::unexpected(pending->child.error());
  if (uses_crun) CO_TRYV(send_config(*pending, config));
  // conmon now responds with the PID of the container's init process, or with the runtime's error.
  prestarted.mark_used();
  LineReader reader(loop_, std::move(pending->sync));
  auto line = co_await reader.read_line(60s);
  if (uses_crun) drain_pipe(pending->config_reader);
  // The symlink to the memfd is replaced by a file that has the configuration without its secrets.
  if (pending->has_secrets) CO_TRYV(write_config(pending->bundle, spec.config_json));
  if (!line)
    co_return fail(Code::kTimeout, "the container monitor (conmon) did not respond: " + line.error().message);
  CO_TRY(const auto response, parse_conmon_line(*line));
  if (response.data <= 0)
    co_return std::unexpected(runtime_error(
        response.message.empty() ? "the runtime failed without an error message" : response.message,
        spec.program));
  watch_container(pending->id, pending->bundle, static_cast<int>(response.data));
  // The seccomp program that crun has compiled is cached for later containers. With the annotation, the file
  // holds the cached program or the user's own instead, so it is not read.
  if (uses_crun && !spec.seccomp.empty() && !spec.annotations.contains(kFilterAnnotation))
    if (const auto compiled = read_file(paths_.state + "/" + pending->id + "/seccomp.bpf", kMaxFilterBytes);
        // A BPF instruction has 8 bytes.
        compiled && !compiled->empty() && compiled->size() % 8 == 0) {
      if (compiled_filters_.size() >= kMaxCachedFilters) compiled_filters_.clear();
      compiled_filters_[spec.seccomp] = base64_encode(merge_seccomp_ranges(*compiled));
    }
  co_return static_cast<int>(response.data);
}

namespace {

// An exec that has started. conmon reports its exit code in a second line on the sync pipe.
class ConmonExec final : public RunningExec {
 public:
  ConmonExec(AsioLoop& loop, Fd sync, std::string dir)
      : reader_(loop, std::move(sync)), dir_(std::move(dir)) {}
  LineReader reader_;
  std::string dir_;
  std::unique_ptr<AttachStream> attachment_;
  int pid_ = 0;

  int pid() const override { return pid_; }
  AttachStream* attachment() override { return attachment_.get(); }
  Task<Result<int>> wait() override {
    CO_TRY(const std::string line, co_await reader_.read_line());
    CO_TRY(const auto response, parse_conmon_line(line));
    co_return static_cast<int>(response.data);
  }
  void resize(int rows, int columns) override { resize_terminal(dir_, rows, columns); }
};

}  // namespace

// conmon's -e selects an exec, -t allocates a terminal, and -i opens the standard input. An exec has no log,
// so its output goes only to an attached client.
Result<std::unique_ptr<Conmon>> CrunRuntime::start_exec_conmon(const RuntimeExecOptions& spec) {
  prepare_for_start();
  TRYV(make_dirs(spec.dir + "/exit", 0700));
  SpawnOptions command =
      conmon_command(spec.container_id, spec.dir, make_runtime_wrapper(spec, daemon_oom_score()));
  command.argv.insert(
      command.argv.end(),
      {"-u", spec.exec_id, "-P", spec.dir + "/conmon.pid", "-e", "--exec-process-spec", config_path(),
       "--exit-dir", spec.dir + "/exit", "-l", "none", "--runtime-arg", "--log=" + spec.dir + "/log"});
  if (spec.tty) command.argv.insert(command.argv.end(), {"-t", "--leave-stdin-open"});
  // panal-slim.so reads this variable.
  if (spec.tty && spec.rows > 0)
    command.env.push_back(fmt::format("PANAL_TERMINAL_SIZE={} {}", spec.rows, spec.columns));
  if (spec.open_stdin) command.argv.push_back("-i");
  auto pending = std::make_shared<Launch>();
  pending->id = spec.exec_id;
  pending->bundle = spec.dir;
  pending->is_exec = true;
  pending->launched_in = freezer_gate_.quiet_period(spec.container_id);
  if (!spec.attach) return launch_conmon(std::move(pending), std::move(command));
  // With --exec-attach, conmon reports on this pipe when its attach socket accepts connections.
  TRY(auto attach, make_pipe());
  command.argv.push_back("--exec-attach");
  command.env.push_back("_OCI_ATTACHPIPE=5");
  command.fds.emplace_back(attach.second.get(), 5);
  pending->attach = std::move(attach.first);
  return launch_conmon(std::move(pending), std::move(command));
}

// Returns the exec's idle conmon, or a new one if a volume snapshot may have frozen the container since its
// launch. The runtime refuses a frozen container as soon as it starts, before it waits for the process spec.
// A conmon that was launched before or during the pause of a snapshot may therefore have failed already. The
// caller holds the freezer gate.
Task<Result<std::unique_ptr<Conmon>>> CrunRuntime::replace_if_paused(std::unique_ptr<Conmon> idle_conmon,
                                                                     const RuntimeExecOptions& spec) {
  const auto launched_in = static_cast<PrestartedConmon&>(*idle_conmon).launch()->launched_in;
  if (!freezer_gate_.may_have_paused_since(launched_in)) co_return std::move(idle_conmon);
  idle_conmon.reset();
  co_await wait_for_conmon_exit(spec.exec_id);
  CO_TRYV(remove_tree(spec.dir));
  co_return start_exec_conmon(spec);
}

Task<Result<std::unique_ptr<RunningExec>>> CrunRuntime::exec(std::unique_ptr<Conmon> idle_conmon,
                                                             RuntimeExecOptions spec) {
  // A volume snapshot briefly freezes the container, and the runtime would refuse the exec during that time.
  const auto hold = co_await freezer_gate_.hold_for_command(spec.container_id);
  CO_TRY(idle_conmon, co_await replace_if_paused(std::move(idle_conmon), spec));
  auto& prestarted = static_cast<PrestartedConmon&>(*idle_conmon);
  const auto pending = prestarted.launch();
  while (!pending->done) co_await pending->ready.wait(loop_);
  if (!pending->child) co_return std::unexpected(pending->child.error());
  // The runtime waits for the process spec, so attaching before it is sent loses no output. If attaching
  // fails, the exec continues without an attachment.
  std::unique_ptr<ConmonAttachment> attachment;
  if (spec.attach) {
    LineReader ready(loop_, std::move(pending->attach));
    auto line = co_await ready.read_line(30s);
    if (line && !line->empty())
      if (auto fd = co_await connect_attach(loop_, spec.dir + "/attach"))
        attachment = std::make_unique<ConmonAttachment>(loop_, std::move(*fd), spec.open_stdin);
  }
  CO_TRYV(grow_pipe(pending->config, spec.process_json.size()));
  CO_TRYV(write_all(pending->config.get(), spec.process_json));
  pending->config.reset();
  prestarted.mark_used();
  auto result = std::make_unique<ConmonExec>(loop_, std::move(pending->sync), spec.dir);
  result->attachment_ = std::move(attachment);
  auto line = co_await result->reader_.read_line(60s);
  if (!line) co_return std::unexpected(line.error());
  auto response = parse_conmon_line(*line);
  if (!response || response->data < 0) {
    // If an exec with a terminal cannot start, only crun's log has the reason.
    std::string reason = response ? response->message : std::string();
    if (reason.empty())
      reason = read_file(spec.dir + "/log").value_or("the runtime failed without an error message");
    co_return std::unexpected(runtime_error(reason, spec.program, RuntimeCall::kExec));
  }
  result->pid_ = static_cast<int>(response->data);
  co_return std::unique_ptr<RunningExec>(std::move(result));
}

}  // namespace panal
