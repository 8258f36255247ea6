// Processes started in a running container: exec, and the health checks built on it.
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

static Result<ResolvedUser> user_in_running(Layers& layers, const Container& c, const std::string& user) {
  const std::string root =
      "/proc/" + std::to_string(c.state.pid) + "/root";  // the mount may be another run's
  const auto passwd = layers.read_in_root(root, "/etc/passwd");
  const auto group = layers.read_in_root(root, "/etc/group");
  return resolve_user(user, c.host.group_add, passwd.value_or(""), group.value_or(""));
}

Task<Result<std::string>> Containers::exec_create(LivePtr live, ExecConfig config, bool in, bool out,
                                                  bool err) {
  if (config.cmd.empty()) co_return fail(Code::kInvalid, "No exec command specified");
  CO_TRYV(check_can_exec(live->c));
  if (config.user.empty())
    config.user = live->c.config.user;
  else if (const auto user = user_in_running(layers_, live->c, config.user); !user)
    co_return fail(Code::kInvalid, user.error().message);
  // A client asks for the exit code after the end, so one that has just ended stays.
  for (const auto& [most, age] : {std::pair<size_t, Duration>{256, 60s}, {4096, 5s}})
    if (live->execs.size() >= most)
      std::erase_if(live->execs, [&](const auto& e) {
        const bool over = !e.second->running && loop_.now() - e.second->idle_since > age;
        if (over) execs_.erase(e.first);
        return over;
      });
  if (live->execs.size() >= 4096)
    co_return fail(Code::kConflict,
                   "too many exec instances in this container (4096); wait until some have exited");
  runtime_.expect_start();
  auto exec = std::make_shared<ExecSession>();
  exec->id = early_.new_exec_id(live->c.id, config.tty, in, in || out || err),
  exec->container_id = live->c.id, exec->idle_since = loop_.now(), exec->config = std::move(config);
  exec->attach_stdin = in, exec->attach_stdout = out, exec->attach_stderr = err;
  live->execs[exec->id] = exec;
  execs_[exec->id] = live;
  event(live->c, "exec_create: " + command_line(exec->config), {{"execID", exec->id}});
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
  CO_TRYV(check_can_exec(live->c));
  exec->started = true, exec->idle_since = loop_.now();
  auto process = co_await exec_process(live, exec, detach);
  if (!process && !exec->exit_code) exec->exit_code = 126;  // as a shell's for what cannot be run
  co_return process;
}

Task<Result<std::shared_ptr<RunningExec>>> Containers::exec_process(LivePtr live,
                                                                    std::shared_ptr<ExecSession> exec,
                                                                    bool detach) {
  event(live->c, "exec_start: " + command_line(exec->config), {{"execID", exec->id}});
  CO_TRY(const ResolvedUser user, user_in_running(layers_, live->c, exec->config.user));
  ExecStart start;
  start.container_id = live->c.id, start.exec_id = exec->id, start.container_bundle = dir(live->c);
  start.dir = early_.exec_dir(exec->id);
  start.program = exec->config.cmd[0], start.tty = exec->config.tty,
  start.open_stdin = exec->attach_stdin && !detach, start.attach = !detach, start.uid = user.uid,
  start.root_uid = live->c.state.root_uid, start.root_gid = live->c.state.root_gid;
  start.oom_score_adj = live->c.host.oom_score_adj;
  const ExecStart like = start;
  CO_TRY(const std::string apparmor, co_await apparmor_profile(live->c));
  auto monitor = co_await early_.take_exec(like);
  if (!monitor) {
    (void)remove_tree(like.dir);
    co_return std::unexpected(monitor.error());
  }
  const uint64_t life = live->exits;
  start.process_json = oci_process(live->c, exec->config, user, runtime_.capabilities(), exec->rows,
                                   exec->columns, link_env(live->c), apparmor);
  auto running = co_await runtime_.exec(std::move(*monitor), std::move(start));
  if (!running) {
    const std::string& text = running.error().message;
    exec->exit_code =
        text.find("not found") != std::string::npos || text.find("no such file") != std::string::npos ? 127
                                                                                                      : 126;
    co_await runtime_.gone(exec->id);
    (void)remove_tree(like.dir);
    std::string reason = text;  // the same words, without what belongs to a container's creation
    const std::string head =
        "failed to create task for container: failed to create shim task: OCI runtime create failed: ";
    if (reason.starts_with(head))
      reason = "OCI runtime exec failed: exec failed: " + reason.substr(head.size());
    co_return fail(Code::kInvalid, reason);
  }
  exec->process = std::move(*running);
  exec->pid = exec->process->pid(), exec->running = true;
  if (exec->rows > 0)
    exec->process->resize(exec->rows, exec->columns);  // changed since, or missed by the runtime
  if (!exec->of_health && live->exits == life && live->c.state.phase == Phase::kRunning)
    early_.exec_started(like);
  const auto process = exec->process;  // it may have ended before this returns
  scope_.spawn(watch_exec(live, exec));
  co_return process;
}

Task<void> Containers::watch_exec(LivePtr live, std::shared_ptr<ExecSession> exec) {
  const auto process = exec->process;
  auto code = co_await process->wait();
  exec->exit_code = code.value_or(137);
  exec->running = false;
  exec->idle_since = loop_.now();
  exec->process.reset();  // whoever still reads its output holds it
  exec->ended.notify(loop_);
  (void)remove_tree(early_.exec_dir(exec->id));
  if (!live->removed)
    event(live->c, "exec_die", {{"execID", exec->id}, {"exitCode", std::to_string(*exec->exit_code)}});
}

// Stops the processes first, so that none of them forks or reacts to the death of another one.
static void kill_process_tree(Runtime& runtime, int first, const std::string& cgroup) {
  constexpr int kMaxRounds = 16;
  std::set<int> stopped;
  for (int round = 0; round < kMaxRounds; ++round) {
    const size_t before = stopped.size();
    for (const int pid : process_tree(first, runtime.processes(cgroup)))
      if (stopped.insert(pid).second) (void)runtime.signal(pid, SIGSTOP);  // fails only if it has exited
    if (stopped.size() == before) break;
  }
  for (const int pid : stopped) (void)runtime.signal(pid, SIGKILL);
}

Task<Result<std::pair<int, std::string>>> Containers::exec_run(LivePtr live, ExecConfig config,
                                                               Duration timeout) {
  CO_TRY(const std::string id, co_await exec_create(live, std::move(config), false, true, true));
  CO_TRY(auto exec, find_exec(id));
  exec->of_health = true;
  auto started = co_await exec_start(exec, false);
  if (!started) {
    live->execs.erase(id), execs_.erase(id);
    co_return std::unexpected(started.error());
  }
  bool late = false;
  const TimerId deadline = loop_.call_after(timeout, [this, live, exec, &late] {
    late = true;
    if (exec->running) kill_process_tree(runtime_, exec->pid, cgroup(live->c));
  });
  std::string output;
  const auto process = *started;
  while (process && process->attachment()) {
    auto piece = co_await process->attachment()->read();
    if (!piece || piece->data.empty()) break;
    if (output.size() < 4096) output += piece->data.substr(0, 4096 - output.size());
  }
  output = to_utf8(output);
  while (exec->running) (void)co_await exec->ended.wait(loop_);
  loop_.cancel(deadline);
  const int code = exec->exit_code.value_or(137);
  live->execs.erase(id), execs_.erase(id);
  if (late)
    co_return fail(Code::kTimeout, "Health check exceeded timeout (" + go_duration(timeout) + ")" +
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

Task<void> Containers::health_loop(LivePtr live, uint64_t life) {
  const Container& c = live->c;
  const int64_t own_timeout = c.config.healthcheck->timeout;
  const Duration timeout = own_timeout > 0 ? Duration(own_timeout) : 30s;
  const auto alive = [&] { return live->exits == life && !live->removed && !stopping_; };
  while (alive()) {
    const MonoTime due = loop_.now() + until_health_check(c, loop_.wall_now());
    while (alive() && loop_.now() < due) (void)co_await live->changed.wait(loop_, due - loop_.now());
    if (!alive()) co_return;
    if (c.state.phase != Phase::kRunning) continue;
    ExecConfig config;
    config.cmd = health_command(c.config);
    HealthResult result;
    result.start = loop_.wall_now();
    auto run = co_await exec_run(live, config, timeout);
    if (!alive()) co_return;
    result.end = loop_.wall_now();
    result.exit_code = run ? run->first : -1;
    result.output = run ? run->second : run.error().message;
    Container after = c;
    take_health(after, result);
    const bool news = after.state.health != c.state.health;
    // Only a new status is written. A row for every probe would wear out flash storage.
    const auto row = news ? Records::Row::kNow : Records::Row::kEventually;
    records_.note(live, [&result](Container& r) { take_health(r, result); }, row);
    if (!news) continue;
    event(c, "health_status: " + c.state.health);
    changed(live);
  }
}

}  // namespace panal
