#include "engine/containers/execs.h"

#include <algorithm>
#include <csignal>

#include "base/text.h"
#include "engine/containers/transitions.h"
#include "engine/containers/user_paths.h"

namespace panal {

static constexpr size_t kMaxExecsPerContainer = 4096;
static constexpr size_t kMaxProbeOutputBytes = 4096;
// An exec whose exit code cannot be read counts as killed by SIGKILL (128 + 9).
static constexpr int kUnknownExitCode = 137;

static std::unexpected<Error> fenced_error(const std::string& container_id) {
  return fail(Code::kConflict, kContainerFenced,
              "Container " + container_id +
                  " is paused until the leader renews this node's lease on its cluster volume");
}

// Returns the command as the exec_create and exec_start events show it. Docker's events have a space after
// the program even if it has no arguments.
static std::string command_line(const ExecConfig& config) {
  return join(config.cmd, " ") + (config.cmd.size() == 1 ? " " : "");
}

// Resolves a user against the account files of a running container. They are read through /proc, because the
// host's mount may belong to another run.
static Task<Result<ResolvedUser>> resolve_user_in(const ContainerHost& host, const Container& c,
                                                  std::string user) {
  const auto resolve = [&host, root = "/proc/" + std::to_string(c.state.pid) + "/root", user,
                        groups = c.host.group_add](HostFiles&) {
    return host.resolve_user_in_root(root, user, groups);
  };
  // A symlink in the container may lead into any of its mounts.
  if (c.mounts.empty()) co_return resolve(host.files);
  co_return co_await host.shares.access_all(account_file_paths(c), resolve);
}

Task<Result<ExecPtr>> Execs::create(LivePtr live, ExecConfig config, Attach attach) {
  co_await wait_for_transition(host_.loop, live);
  if (!config.user.empty() && !config.cmd.empty() && check_can_exec(live->record))
    if (const auto user = co_await resolve_user_in(host_, live->record, config.user); !user)
      co_return fail(Code::kInvalid, user.error().message);
  co_return add(live, std::move(config), attach);
}

Result<ExecPtr> Execs::add(const LivePtr& live, ExecConfig config, Attach attach) {
  const Container& c = live->record;
  if (config.cmd.empty()) return fail(Code::kInvalid, "No exec command specified");
  TRYV(check_can_exec(c));
  if (config.user.empty()) config.user = c.config.user;
  TRYV(make_room(*live));

  // A start usually follows, and this lets the runtime speed up its move into the cgroup in the meantime.
  host_.runtime.prepare_for_start();
  auto exec = std::make_shared<ExecSession>();
  exec->id =
      deps_.conmon_pool.new_exec_id(c.id, config.tty, attach.in, attach.in || attach.out || attach.err);
  exec->container_id = c.id;
  exec->idle_since = host_.loop.now();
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
      const bool expired = !entry.second->running && host_.loop.now() - entry.second->idle_since > max_age;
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
  exec->idle_since = host_.loop.now();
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
  CO_TRY(const ResolvedUser user, co_await resolve_user_in(host_, c, exec->config.user));
  const RuntimeExecOptions conmon_options{.container_id = c.id,
                                          .exec_id = exec->id,
                                          .container_bundle = host_.paths.dir(c),
                                          .dir = host_.paths.exec_dir(exec->id),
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
  CO_TRY(const std::string apparmor, co_await host_.prepare_apparmor_profile(c));
  CO_TRY(auto conmon, co_await deps_.conmon_pool.acquire_for_exec(conmon_options));

  // A change of this count shows that the container has exited while the exec was starting.
  const uint64_t run = live->exit_count;
  RuntimeExecOptions options = conmon_options;
  options.process_json = oci_process(c, exec->config, user, host_.runtime.capabilities(), exec->rows,
                                     exec->columns, deps_.links.environment(c), apparmor);
  auto running = co_await host_.runtime.exec(std::move(conmon), std::move(options));
  if (!running) {
    // The caller removes the exec's directory, which conmon uses until it exits.
    co_await host_.runtime.wait_for_conmon_exit(exec->id);
    if (host_.runtime.is_fenced(cgroup_of(c))) co_return fenced_error(c.id);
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
  exec->idle_since = host_.loop.now();
  exec->process.reset();  // readers of the output keep their own reference
  exec->exited.notify(host_.loop);
  remove_dir(exec->id);
  if (!live->removed)
    deps_.events.emit(live->record, "exec_die",
                      {{"execID", exec->id}, {"exitCode", std::to_string(*exec->exit_code)}});
}

namespace {

struct Lineage {
  int64_t parent = 0;
  int64_t session = 0;
};

// The format is "pid (command) state ppid pgrp session ...", and the command may contain anything.
Lineage lineage_of(HostFiles& files, int pid) {
  const std::string stat = files.read_file("/proc/" + std::to_string(pid) + "/stat", 4096).value_or("");
  const auto fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  // The text after ")" begins with a space, so field 0 is empty.
  if (fields.size() < 5) return {};
  return {parse_int(fields[2]).value_or(0), parse_int(fields[4]).value_or(0)};
}

// Returns `root_pid` and those `candidates` that are in its session or descend from one of these. Every exec
// has its own session, which covers orphans, and descent covers processes that started a session of their
// own.
std::set<int> process_tree(HostFiles& files, int root_pid, const std::set<int>& candidates) {
  const int64_t session = lineage_of(files, root_pid).session;
  std::multimap<int64_t, int> children;
  std::vector<int> pending = {root_pid};
  for (const int pid : candidates) {
    const Lineage lineage = lineage_of(files, pid);
    children.emplace(lineage.parent, pid);
    if (session != 0 && lineage.session == session) pending.push_back(pid);
  }
  std::set<int> tree;
  while (!pending.empty()) {
    const int pid = pending.back();
    pending.pop_back();
    if (!tree.insert(pid).second) continue;
    for (auto [child, end] = children.equal_range(pid); child != end; ++child)
      pending.push_back(child->second);
  }
  return tree;
}

// Kills an exec's process and the processes that it has started. They are all stopped first, so that none of
// them forks or reacts to the death of another one. Sending a signal fails only if the process has exited.
void kill_process_tree(const ContainerHost& host, int root_pid, const std::string& cgroup) {
  constexpr int kMaxRounds = 16;
  std::set<int> stopped;
  // A process may fork before it is stopped, so the scan repeats until it finds no new one.
  for (int round = 0; round < kMaxRounds; ++round) {
    const size_t before = stopped.size();
    for (const int pid : process_tree(host.files, root_pid, host.runtime.processes(cgroup)))
      if (stopped.insert(pid).second) (void)host.runtime.signal(pid, SIGSTOP);
    if (stopped.size() == before) break;
  }
  for (const int pid : stopped) (void)host.runtime.signal(pid, SIGKILL);
}

}  // namespace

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
  const TimerId deadline = host_.loop.call_after(timeout, [&] {
    timed_out = true;
    was_fenced = host_.runtime.is_fenced(cgroup_of(live->record));
    if (exec->running) kill_process_tree(host_, exec->pid, cgroup_of(live->record));
  });
  std::string output = co_await read_probe_output(*process);
  while (exec->running) co_await exec->exited.wait(host_.loop);
  host_.loop.cancel(deadline);
  forget(*live, exec->id);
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
  for (const auto& prefix : host_.files.list_dir_or_empty(host_.settings.execs_dir)) {
    const auto it = by_id_.lower_bound(prefix);
    const bool in_use = it != by_id_.end() && it->first.starts_with(prefix);
    if (!in_use && !deps_.conmon_pool.has_spare_exec(prefix)) remove_dir(prefix);
  }
}

void Execs::remove_dir(const std::string& id) {
  (void)host_.files.remove_tree(host_.paths.exec_dir(id));  // the next daemon removes what remains
}

}  // namespace panal
