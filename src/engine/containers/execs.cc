#include "engine/containers/execs.h"

#include <algorithm>
#include <csignal>

#include "base/text.h"
#include "engine/containers/container_user.h"
#include "engine/containers/fencing.h"
#include "engine/containers/process_tree.h"
#include "engine/containers/transitions.h"

namespace panal {

static constexpr size_t kMaxExecsPerContainer = 4096;
static constexpr size_t kMaxProbeOutputBytes = 4096;
// An exec whose exit code cannot be read counts as killed by SIGKILL (128 + 9).
static constexpr int kUnknownExitCode = 137;

// Returns the command as the exec_create and exec_start events show it. Docker's events have a space after
// the program even if it has no arguments.
static std::string command_line(const ExecConfig& config) {
  return join(config.cmd, " ") + (config.cmd.size() == 1 ? " " : "");
}

// Resolves a user against the account files of a running container. They are read through /proc, because the
// host's mount may belong to another run.
Result<ResolvedUser> Execs::resolve_user_in(const Container& c, const std::string& user) {
  return resolve_user_in_root(deps_.layers, "/proc/" + std::to_string(c.state.pid) + "/root", user,
                              c.host.group_add);
}

Task<Result<ExecPtr>> Execs::create(LivePtr live, ExecConfig config, Attach attach) {
  co_await wait_for_transition(deps_.loop, live);
  co_return add(live, std::move(config), attach);
}

Result<ExecPtr> Execs::add(const LivePtr& live, ExecConfig config, Attach attach) {
  const Container& c = live->record;
  if (config.cmd.empty()) return fail(Code::kInvalid, "No exec command specified");
  TRYV(check_can_exec(c));
  if (config.user.empty())
    config.user = c.config.user;
  else if (const auto user = resolve_user_in(c, config.user); !user)
    return fail(Code::kInvalid, user.error().message);
  TRYV(make_room(*live));

  // A start usually follows, and this lets the runtime speed up its move into the cgroup in the meantime.
  deps_.runtime.prepare_for_start();
  auto exec = std::make_shared<ExecSession>();
  // A spare conmon was started with an exec ID of its own, which this exec takes if the streams match.
  exec->id =
      deps_.conmon_pool.new_exec_id(c.id, config.tty, attach.in, attach.in || attach.out || attach.err);
  exec->container_id = c.id;
  exec->idle_since = deps_.loop.now();
  exec->config = std::move(config);
  exec->attach_stdin = attach.in;
  exec->attach_stdout = attach.out;
  exec->attach_stderr = attach.err;
  live->execs[exec->id] = exec;
  by_id_[exec->id] = exec;
  deps_.events.emit(c, "exec_create: " + command_line(exec->config), {{"execID", exec->id}});
  return exec;
}

// Makes room for one more exec by evicting idle ones: those idle for a minute once the container has 256
// execs, and those idle for five seconds at the limit. Fails if the container is still at the limit.
Result<> Execs::make_room(LiveContainer& live) {
  for (const auto& [count, max_age] : {std::pair<size_t, Duration>{256, 60s}, {kMaxExecsPerContainer, 5s}}) {
    if (live.execs.size() < count) return {};
    std::erase_if(live.execs, [&](const auto& entry) {
      const bool expired = !entry.second->running && deps_.loop.now() - entry.second->idle_since > max_age;
      if (expired) by_id_.erase(entry.first);
      return expired;
    });
  }
  if (live.execs.size() < kMaxExecsPerContainer) return {};
  return fail(Code::kConflict, "too many exec instances in this container (" +
                                   std::to_string(kMaxExecsPerContainer) + "); wait until some have exited");
}

Result<ExecPtr> Execs::find(const std::string& id) const {
  if (const auto it = by_id_.find(id); it != by_id_.end())
    if (ExecPtr exec = it->second.lock()) return exec;
  return fail(Code::kNotFound, "No such exec instance: " + id);
}

Task<Result<std::shared_ptr<RunningExec>>> Execs::start(ExecPtr exec, bool detach) {
  if (exec->started)
    co_return fail(Code::kConflict, "exec command " + exec->id +
                                        (exec->exit_code ? " has already run" : " is already running"));
  CO_TRY(const LivePtr live, deps_.records.find(exec->container_id));
  CO_TRYV(check_can_exec(live->record));
  exec->started = true;
  exec->idle_since = deps_.loop.now();
  deps_.events.emit(live->record, "exec_start: " + command_line(exec->config), {{"execID", exec->id}});
  auto process = co_await launch(live, exec, detach);
  if (!process) {
    exec->exit_code = process.error().is(kCommandNotFound) ? 127 : 126;  // as a shell reports them
    remove_dir(exec->id);
  }
  co_return process;
}

// Starts the exec's process through conmon, and watches for its exit in the background.
Task<Result<std::shared_ptr<RunningExec>>> Execs::launch(LivePtr live, ExecPtr exec, bool detach) {
  const Container& c = live->record;
  CO_TRY(const ResolvedUser user, resolve_user_in(c, exec->config.user));
  const RuntimeExecOptions conmon_options{.container_id = c.id,
                                          .exec_id = exec->id,
                                          .container_bundle = deps_.paths.dir(c),
                                          .dir = deps_.conmon_pool.exec_dir(exec->id),
                                          .program = exec->config.cmd[0],
                                          .tty = exec->config.tty,
                                          .open_stdin = exec->attach_stdin && !detach,
                                          .attach = !detach,
                                          .rows = exec->rows,
                                          .columns = exec->columns,
                                          .oom_score_adj = c.host.oom_score_adj,
                                          .uid = user.uid,
                                          .root_uid = c.state.root_uid,
                                          .root_gid = c.state.root_gid};
  CO_TRY(const std::string apparmor, co_await prepare_apparmor_profile(deps_.settings, c));
  CO_TRY(auto conmon, co_await deps_.conmon_pool.acquire_for_exec(conmon_options));

  // A change of this count shows that the container has exited while the exec was starting.
  const uint64_t run = live->exit_count;
  RuntimeExecOptions options = conmon_options;
  options.process_json = oci_process(c, exec->config, user, deps_.runtime.capabilities(), exec->rows,
                                     exec->columns, deps_.links.environment(c), apparmor);
  auto running = co_await deps_.runtime.exec(std::move(conmon), std::move(options));
  if (!running) {
    // The caller removes the exec's directory, which conmon uses until it exits.
    co_await deps_.runtime.wait_for_conmon_exit(exec->id);
    // A fenced container is frozen until the lease on its cluster volume is renewed, which explains the
    // failure. Any other failure is reported as an invalid request.
    if (deps_.runtime.is_fenced(cgroup_of(c))) co_return fenced_error(c.id);
    running.error().code = Code::kInvalid;
    co_return fail(std::move(running.error()));
  }

  const std::shared_ptr<RunningExec> process = std::move(*running);
  exec->process = process;
  exec->pid = process->pid();
  exec->running = true;
  if (exec->rows > 0)
    process->resize(exec->rows, exec->columns);  // the size may have changed during the start
  // This starts a spare conmon for the user's next exec, unless the run has ended or was paused meanwhile.
  if (!exec->is_internal_command && live->exit_count == run && c.state.phase == Phase::kRunning)
    deps_.conmon_pool.on_exec_started(conmon_options);
  scope_.spawn(wait_for_exit(live, exec));
  co_return process;
}

Task<void> Execs::wait_for_exit(LivePtr live, ExecPtr exec) {
  const auto process = exec->process;
  exec->exit_code = (co_await process->wait()).value_or(kUnknownExitCode);
  exec->running = false;
  exec->idle_since = deps_.loop.now();
  exec->process.reset();  // readers of the output keep their own reference
  exec->exited.notify(deps_.loop);
  remove_dir(exec->id);
  if (!live->removed)
    deps_.events.emit(live->record, "exec_die",
                      {{"execID", exec->id}, {"exitCode", std::to_string(*exec->exit_code)}});
}

// Kills an exec's process and the processes that it has started. They are all stopped first, so that none of
// them forks or reacts to the death of another one. Sending a signal fails only if the process has exited.
void Execs::kill_process_tree(int root_pid, const std::string& cgroup) {
  constexpr int kMaxRounds = 16;
  std::set<int> stopped;
  // A process may fork before it is stopped, so the scan repeats until it finds no new one.
  for (int round = 0; round < kMaxRounds; ++round) {
    const size_t before = stopped.size();
    for (const int pid : process_tree(deps_.files, root_pid, deps_.runtime.processes(cgroup)))
      if (stopped.insert(pid).second) (void)deps_.runtime.signal(pid, SIGSTOP);
    if (stopped.size() == before) break;
  }
  for (const int pid : stopped) (void)deps_.runtime.signal(pid, SIGKILL);
}

// Reads the output to its end, so that the probe never blocks, but keeps only the first kMaxProbeOutputBytes.
static Task<std::string> read_probe_output(std::shared_ptr<RunningExec> process) {
  std::string output;
  while (AttachStream* stream = process->attachment()) {
    const auto chunk = co_await stream->read();
    if (!chunk || chunk->data.empty()) break;
    output += chunk->data.substr(0, kMaxProbeOutputBytes - output.size());
  }
  co_return to_utf8(output);
}

Task<Result<Execs::ProbeResult>> Execs::run_internal_command(LivePtr live, ExecConfig config,
                                                             Duration timeout) {
  CO_TRY(const ExecPtr exec, add(live, std::move(config), {.out = true, .err = true}));
  exec->is_internal_command = true;
  // The probe is not detached, because its output is part of the result.
  const auto process = co_await start(exec, /*detach=*/false);
  if (!process) {
    forget(*live, exec->id);
    co_return fail(process.error());
  }

  bool timed_out = false, was_fenced = false;
  const TimerId deadline = deps_.loop.call_after(timeout, [&] {
    timed_out = true;
    was_fenced = deps_.runtime.is_fenced(cgroup_of(live->record));
    if (exec->running) kill_process_tree(exec->pid, cgroup_of(live->record));
  });
  std::string output = co_await read_probe_output(*process);
  while (exec->running) co_await exec->exited.wait(deps_.loop);
  deps_.loop.cancel(deadline);
  forget(*live, exec->id);
  // The probe timed out because the container was frozen for an expired volume lease, not because it is
  // unhealthy.
  if (was_fenced) co_return fenced_error(live->record.id);
  if (timed_out)
    co_return fail(Code::kTimeout, "Health check exceeded timeout (" + format_go_duration(timeout) + ")" +
                                       (output.empty() ? "" : ": " + output));
  co_return ProbeResult{exec->exit_code.value_or(kUnknownExitCode), std::move(output)};
}

void Execs::forget(LiveContainer& live, const std::string& id) {
  by_id_.erase(id);
  live.execs.erase(id);
}

void Execs::forget_all(const LiveContainer& live) {
  for (const auto& [id, exec] : live.execs) {
    by_id_.erase(id);
    remove_dir(id);
  }
}

void Execs::remove_orphans() {
  // A directory is named by a prefix of the exec's ID.
  for (const auto& prefix : deps_.files.list_dir(deps_.settings.execs_dir)) {
    const auto it = by_id_.lower_bound(prefix);
    const bool in_use = it != by_id_.end() && it->first.starts_with(prefix);
    if (!in_use && !deps_.conmon_pool.has_spare_exec(prefix)) remove_dir(prefix);
  }
}

void Execs::remove_dir(const std::string& id) {
  (void)deps_.files.remove_tree(deps_.conmon_pool.exec_dir(id));  // the next daemon removes what remains
}

}  // namespace panal
