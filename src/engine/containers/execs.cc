// Runs processes in a running container, for exec and for health checks.
#include <signal.h>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/containers.h"
#include "engine/containers/process_tree.h"

namespace panal {

// Docker's events have a space after the program even if it has no arguments.
static std::string command_line(const ExecConfig& config) {
  return join(config.cmd, " ") + (config.cmd.size() == 1 ? " " : "");
}

static Result<ResolvedUser> resolve_user_in_container(LayerStore& layers, const Container& c,
                                                      const std::string& user) {
  const std::string root =
      "/proc/" + std::to_string(c.state.pid) + "/root";  // the host's mount may belong to another run
  const auto passwd = layers.read_in_root(root, "/etc/passwd");
  const auto group = layers.read_in_root(root, "/etc/group");
  return resolve_user(user, c.host.group_add, passwd.value_or(""), group.value_or(""));
}

Task<Result<std::string>> Containers::exec_create(LivePtr live, ExecConfig config, bool in, bool out,
                                                  bool err) {
  if (config.cmd.empty()) co_return fail(Code::kInvalid, "No exec command specified");
  CO_TRYV(check_can_exec(live->record));
  if (config.user.empty())
    config.user = live->record.config.user;
  else if (const auto user = resolve_user_in_container(layers_, live->record, config.user); !user)
    co_return fail(Code::kInvalid, user.error().message);
  // Old execs are evicted, but recent ones stay because clients request the exit code after the exit.
  for (const auto& [max_count, max_age] : {std::pair<size_t, Duration>{256, 60s}, {4096, 5s}})
    if (live->execs.size() >= max_count)
      std::erase_if(live->execs, [&](const auto& e) {
        const bool expired = !e.second->running && loop_.now() - e.second->idle_since > max_age;
        if (expired) execs_.erase(e.first);
        return expired;
      });
  if (live->execs.size() >= 4096)
    co_return fail(Code::kConflict,
                   "too many exec instances in this container (4096); wait until some have exited");
  runtime_.prepare_for_start();
  auto exec = std::make_shared<ExecSession>();
  exec->id = conmon_pool_.new_exec_id(live->record.id, config.tty, in, in || out || err);
  exec->container_id = live->record.id;
  exec->idle_since = loop_.now();
  exec->config = std::move(config);
  exec->attach_stdin = in;
  exec->attach_stdout = out;
  exec->attach_stderr = err;
  live->execs[exec->id] = exec;
  execs_[exec->id] = live;
  emit_event(live->record, "exec_create: " + command_line(exec->config), {{"execID", exec->id}});
  co_return exec->id;
}

Result<std::shared_ptr<ExecSession>> Containers::find_exec(const std::string& id) const {
  auto it = execs_.find(id);
  if (it != execs_.end())
    if (auto live = it->second.lock())
      if (auto exec = live->execs.find(id); exec != live->execs.end()) return exec->second;
  return fail(Code::kNotFound, "No such exec instance: " + id);
}

Task<Result<std::shared_ptr<RunningExec>>> Containers::exec_start(std::shared_ptr<ExecSession> exec,
                                                                  bool detach) {
  if (exec->started)
    co_return fail(Code::kConflict, exec->running ? "exec command " + exec->id + " is already running"
                                                  : "exec command " + exec->id + " has already run");
  CO_TRY(const LivePtr live, find(exec->container_id));
  CO_TRYV(check_can_exec(live->record));
  exec->started = true;
  exec->idle_since = loop_.now();
  auto process = co_await exec_process(live, exec, detach);
  if (!process && !exec->exit_code) exec->exit_code = 126;  // a shell's code for "cannot execute"
  co_return process;
}

Task<Result<std::shared_ptr<RunningExec>>> Containers::exec_process(LivePtr live,
                                                                    std::shared_ptr<ExecSession> exec,
                                                                    bool detach) {
  emit_event(live->record, "exec_start: " + command_line(exec->config), {{"execID", exec->id}});
  CO_TRY(const ResolvedUser user, resolve_user_in_container(layers_, live->record, exec->config.user));
  RuntimeExecOptions start;
  start.container_id = live->record.id;
  start.exec_id = exec->id;
  start.container_bundle = dir(live->record);
  start.dir = conmon_pool_.exec_dir(exec->id);
  start.program = exec->config.cmd[0];
  start.tty = exec->config.tty;
  start.open_stdin = exec->attach_stdin && !detach;
  start.attach = !detach;
  start.uid = user.uid;
  start.root_uid = live->record.state.root_uid;
  start.root_gid = live->record.state.root_gid;
  start.oom_score_adj = live->record.host.oom_score_adj;
  const RuntimeExecOptions model = start;
  CO_TRY(const std::string apparmor, co_await load_apparmor_profile(live->record));
  auto conmon = co_await conmon_pool_.acquire_for_exec(model);
  if (!conmon) {
    (void)remove_tree(model.dir);
    co_return std::unexpected(conmon.error());
  }
  const uint64_t run = live->exit_count;
  start.process_json = oci_process(live->record, exec->config, user, runtime_.capabilities(), exec->rows,
                                   exec->columns, link_env(live->record), apparmor);
  auto running = co_await runtime_.exec(std::move(*conmon), std::move(start));
  if (!running) {
    const std::string& text = running.error().message;
    exec->exit_code =
        text.find("not found") != std::string::npos || text.find("no such file") != std::string::npos ? 127
                                                                                                      : 126;
    co_await runtime_.wait_for_conmon_exit(exec->id);
    (void)remove_tree(model.dir);
    // Replaces the prefix of a failed container creation with that of a failed exec.
    std::string reason = text;
    const std::string create_prefix =
        "failed to create task for container: failed to create shim task: OCI runtime create failed: ";
    if (reason.starts_with(create_prefix))
      reason = "OCI runtime exec failed: exec failed: " + reason.substr(create_prefix.size());
    co_return fail(Code::kInvalid, reason);
  }
  exec->process = std::move(*running);
  exec->pid = exec->process->pid();
  exec->running = true;
  if (exec->rows > 0)
    exec->process->resize(exec->rows, exec->columns);  // the size may have changed during the start
  if (!exec->is_health_check && live->exit_count == run && live->record.state.phase == Phase::kRunning)
    conmon_pool_.on_exec_started(model);
  const auto process = exec->process;  // watch_exec() may reset it immediately
  scope_.spawn(watch_exec(live, exec));
  co_return process;
}

Task<void> Containers::watch_exec(LivePtr live, std::shared_ptr<ExecSession> exec) {
  const auto process = exec->process;
  auto code = co_await process->wait();
  exec->exit_code = code.value_or(137);
  exec->running = false;
  exec->idle_since = loop_.now();
  exec->process.reset();  // readers of the output keep their own reference
  exec->exited.notify(loop_);
  (void)remove_tree(conmon_pool_.exec_dir(exec->id));
  if (!live->removed)
    emit_event(live->record, "exec_die",
               {{"execID", exec->id}, {"exitCode", std::to_string(*exec->exit_code)}});
}

// Stops the processes first, so that none of them forks or reacts to the death of another one.
static void kill_process_tree(Runtime& runtime, int root_pid, const std::string& cgroup) {
  constexpr int kMaxRounds = 16;
  std::set<int> stopped;
  for (int round = 0; round < kMaxRounds; ++round) {
    const size_t before = stopped.size();
    for (const int pid : process_tree(root_pid, runtime.processes(cgroup)))
      if (stopped.insert(pid).second) (void)runtime.signal(pid, SIGSTOP);  // fails only if it has exited
    if (stopped.size() == before) break;
  }
  for (const int pid : stopped) (void)runtime.signal(pid, SIGKILL);
}

Task<Result<std::pair<int, std::string>>> Containers::exec_run(LivePtr live, ExecConfig config,
                                                               Duration timeout) {
  CO_TRY(const std::string id, co_await exec_create(live, std::move(config), false, true, true));
  CO_TRY(auto exec, find_exec(id));
  exec->is_health_check = true;
  auto started = co_await exec_start(exec, false);
  if (!started) {
    live->execs.erase(id);
    execs_.erase(id);
    co_return std::unexpected(started.error());
  }
  bool timed_out = false;
  const TimerId deadline = loop_.call_after(timeout, [this, live, exec, &timed_out] {
    timed_out = true;
    if (exec->running) kill_process_tree(runtime_, exec->pid, cgroup(live->record));
  });
  std::string output;
  const auto process = *started;
  while (process && process->attachment()) {
    auto chunk = co_await process->attachment()->read();
    if (!chunk || chunk->data.empty()) break;
    if (output.size() < 4096) output += chunk->data.substr(0, 4096 - output.size());
  }
  output = to_utf8(output);
  while (exec->running) (void)co_await exec->exited.wait(loop_);
  loop_.cancel(deadline);
  const int code = exec->exit_code.value_or(137);
  live->execs.erase(id);
  execs_.erase(id);
  if (timed_out)
    co_return fail(Code::kTimeout, "Health check exceeded timeout (" + format_go_duration(timeout) + ")" +
                                       (output.empty() ? "" : ": " + output));
  co_return std::pair{code, output};
}

static std::vector<std::string> health_command(const ContainerConfig& config) {
  const std::vector<std::string>& test = config.healthcheck->test;
  if (test[0] != "CMD-SHELL") return {test.begin() + 1, test.end()};
  std::vector<std::string> out = config.shell;
  if (out.empty()) out = {"/bin/sh", "-c"};
  out.push_back(test.size() > 1 ? test[1] : "");
  return out;
}

Task<void> Containers::health_loop(LivePtr live, uint64_t run_number) {
  const Container& c = live->record;
  const int64_t configured_timeout = c.config.healthcheck->timeout;
  const Duration timeout = configured_timeout > 0 ? Duration(configured_timeout) : 30s;
  const auto is_current = [&] { return live->exit_count == run_number && !live->removed && !stopping_; };
  while (is_current()) {
    const MonoTime due = loop_.now() + next_health_check_delay(c, loop_.wall_now());
    while (is_current() && loop_.now() < due) (void)co_await live->changed.wait(loop_, due - loop_.now());
    if (!is_current()) co_return;
    if (c.state.phase != Phase::kRunning) continue;
    ExecConfig config;
    config.cmd = health_command(c.config);
    HealthResult result;
    result.start = loop_.wall_now();
    auto probe = co_await exec_run(live, config, timeout);
    if (!is_current()) co_return;
    result.end = loop_.wall_now();
    result.exit_code = probe ? probe->first : -1;
    result.output = probe ? probe->second : probe.error().message;
    Container after = c;
    record_health_result(after, result);
    const bool status_changed = after.state.health != c.state.health;
    // Only a change of status is written, because a write per probe would wear out flash storage.
    const auto row = status_changed ? Records::Write::kImmediate : Records::Write::kLazy;
    records_.update_best_effort(
        live, [&result](Container& record) { record_health_result(record, result); }, row);
    if (!status_changed) continue;
    emit_event(c, "health_status: " + c.state.health);
    notify_changed(live);
  }
}

}  // namespace panal
