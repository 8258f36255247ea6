// The exec endpoints, which start a process in a running container and connect the client to it.
#include <signal.h>

#include "api/access/gate.h"
#include "api/api.h"
#include "api/body.h"
#include "api/containers/streams.h"
#include "api/task_proxy.h"
#include "base/text.h"
#include "engine/containers/transitions.h"
#include "io/websocket.h"
#include "recovery/backups.h"
#include "recovery/node/suspension.h"

namespace panal {

struct ExecBody {
  ExecConfig config;
  bool attach_stdin = false, attach_stdout = false, attach_stderr = false;
  std::string keys;
  std::vector<int> console;
};
template <class A>
void fields(A& a, ExecBody& b) {
  a("AttachStdin", b.attach_stdin);
  a("AttachStdout", b.attach_stdout);
  a("AttachStderr", b.attach_stderr);
  a("DetachKeys", b.keys);
  a("Tty", b.config.tty);
  a("Env", b.config.env);
  a("Cmd", b.config.cmd);
  a("Privileged", b.config.privileged);
  a("User", b.config.user);
  a("WorkingDir", b.config.working_dir);
  a("ConsoleSize", b.console);
}
struct ExecStartBody {
  bool detach = false, tty = false;
  std::vector<int> console;
};
template <class A>
void fields(A& a, ExecStartBody& b) {
  a("Detach", b.detach);
  a("Tty", b.tty);
  a("ConsoleSize", b.console);
}

// ConsoleSize is [height, width].
static void set_console_size(ExecSession& exec, const std::vector<int>& size) {
  if (size.size() != 2) return;
  exec.rows = size[0];
  exec.columns = size[1];
}

static Task<Result<>> handle_create_exec(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  CO_TRY(auto body, from_json<ExecBody>(json));
  CO_TRYV(decode_detach_keys(body.keys));  // The keys are stored as text, and decoded again at the start.
  if (const auto rights = rights_of(deps, call.user); body.config.privileged && rights.is_limited())
    co_return rights.deny_without_admin("a privileged exec");
  co_await wait_for_backup_pause(deps.backups->context().engine, live);
  const Execs::Attach attach{body.attach_stdin, body.attach_stdout, body.attach_stderr};
  CO_TRY(const ExecPtr exec, co_await deps.containers.execs().create(live, std::move(body.config), attach));
  set_console_size(*exec, body.console);
  exec->detach_keys = body.keys;
  exec->creator = call.user_name();
  co_return co_await call.reply_json(201, JsonObject{{"Id", qualified_exec_id(call, exec->id)}});
}

// How the streams of an exec are connected to its client.
struct ExecStreamOptions {
  bool raw = false;  // stdout and stderr are not multiplexed
  std::string detach_keys;
  // Sends SIGHUP when the client disconnects. Otherwise the process keeps running, as in Docker, and conmon
  // discards its output.
  bool hang_up_with_client = false;
};

// Copies input and output until the process exits or the client disconnects.
static Task<void> stream_exec(ApiDeps& deps, LivePtr live, std::shared_ptr<ExecSession> exec, Stream& client,
                              AttachStream& process, ExecStreamOptions options) {
  Scope scope;
  bool detached = false;
  const std::function<void()> detach = [&process, &detached] {
    detached = true;
    process.close();
  };
  const std::function<void()> on_detach_keys = [&] {
    deps.containers.events().emit(live->record, "exec_detach", {{"execID", exec->id}});
    detach();
  };
  scope.spawn(pump_input(client, process, options.detach_keys, on_detach_keys));
  // The watcher ends the streaming when the client disconnects, even if the process writes nothing.
  Scope watch;
  auto watcher = [&]() -> Task<void> {
    co_await client.wait_for_hangup();
    if (options.hang_up_with_client && exec->running)
      (void)deps.containers.runtime().signal(exec->pid, SIGHUP);
    detach();
    // This ends the wait for the exit code below.
    exec->exited.notify(deps.loop);
  };
  watch.spawn(watcher());
  co_await pump_output(client, process, options.raw, exec->attach_stdout, exec->attach_stderr);
  // The exit code must be known before the stream ends, because `docker exec` requests it immediately
  // afterwards.
  while (exec->running && !detached) (void)co_await exec->exited.wait(deps.loop, 10s);
  co_await close_hijacked(deps.loop, client, scope);
  co_await watch.join();
}

static Task<Result<>> handle_start_exec(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(auto exec, deps.containers.execs().find(call.arg()));
  CO_TRY(const auto body, from_json<ExecStartBody>(json));
  set_console_size(*exec, body.console);
  CO_TRY(const LivePtr live, deps.containers.find(exec->container_id));
  co_await wait_for_backup_pause(deps.backups->context().engine, live);
  co_await wait_for_transition(deps.loop, live);
  if (body.detach) {
    CO_TRYV(co_await deps.containers.execs().start(exec, /*detach=*/true));
    co_return co_await call.reply(200);
  }
  CO_TRYV(check_can_exec(live->record));
  // The client's setting decides the framing, even if the process has a different one.
  const bool raw = body.tty;
  // As in Docker, the response of an exec without streams ends once its process has started.
  const bool detach = !exec->attach_stdin && !exec->attach_stdout && !exec->attach_stderr;
  // Clients may inspect the exec as soon as they have the response header, so the start begins first. The
  // header does not wait for its end, because clients prepare their terminal in the meantime.
  Result<std::shared_ptr<RunningExec>> started;
  const auto start_process = [&]() -> Task<void> {
    started = co_await deps.containers.execs().start(exec, detach);
  };
  Scope starting;
  starting.spawn(start_process());
  const auto hijacked = co_await call.http.hijack(stream_type(call.request(), raw));
  co_await starting.join();
  CO_TRY(Stream * client, hijacked);
  if (!started) {
    // The HTTP status has already been sent, so the client gets the error as output on stdout (stream 1).
    const std::string text = started.error().message + "\r\n";
    (void)co_await client->write(raw ? text : stream_frame(1, text));
    client->close_write();
    co_return Result<>{};
  }
  co_await delay_for_python_sdk(deps.loop, call.request());
  const auto& running = *started;
  AttachStream* process = running ? running->attachment() : nullptr;
  if (!process) co_return Result<>{};
  // Detach keys apply only to a terminal. They were validated when the exec was created.
  const std::string keys = exec->config.tty ? decode_detach_keys(exec->detach_keys).value_or("") : "";
  co_await stream_exec(deps, live, exec, *client, *process, {raw, keys});
  co_return Result<>{};
}

// A WebSocket message with which a browser resizes its terminal.
struct ScreenSize {
  int rows = 0, columns = 0;
};
template <class A>
void fields(A& a, ScreenSize& s) {
  a("rows", s.rows);
  a("cols", s.columns);
}

static void apply_resize_message(ExecSession& exec, std::string_view text) {
  const auto size = decode_json<ScreenSize>(text);
  if (!size || size->rows <= 0 || size->columns <= 0) return;
  exec.rows = size->rows;
  exec.columns = size->columns;
  if (exec.running) exec.process->resize(exec.rows, exec.columns);
}

// Runs an exec for a browser. Binary frames carry input and output, and text frames carry the terminal size:
// {"rows": 24, "cols": 80}. Closing the socket hangs up the terminal.
static Task<Result<>> start_over_websocket(ApiDeps& deps, Call& call) {
  CO_TRY(auto exec, deps.containers.execs().find(call.arg()));
  CO_TRY(const LivePtr live, deps.containers.find(exec->container_id));
  co_await wait_for_transition(deps.loop, live);
  CO_TRY(Stream * connection, co_await accept_websocket(call.http));
  WebSocketStream client(*connection, [exec](std::string_view text) { apply_resize_message(*exec, text); });
  const auto started = co_await deps.containers.execs().start(exec, /*detach=*/false);
  AttachStream* process = started && *started ? (*started)->attachment() : nullptr;
  if (!started) (void)co_await client.write(started.error().message + "\r\n");
  if (process)
    co_await stream_exec(deps, live, exec, client, *process, {.raw = true, .hang_up_with_client = true});
  co_await client.send_close();
  client.close();
  co_return Result<>{};
}

static Task<Result<>> handle_inspect_exec(ApiDeps& deps, Call& call) {
  CO_TRY(auto exec, deps.containers.execs().find(call.arg()));
  JsonObject process{{"tty", exec->config.tty},
                     {"entrypoint", exec->config.cmd[0]},
                     {"arguments", JsonArray(exec->config.cmd.begin() + 1, exec->config.cmd.end())},
                     {"privileged", exec->config.privileged}};
  if (!exec->config.user.empty()) process["user"] = exec->config.user;
  const std::string keys =
      exec->detach_keys.empty() ? "" : decode_detach_keys(exec->detach_keys).value_or("");
  // Clients read a missing exit code as 0, so an exec counts as running while its process is being started.
  JsonObject out{{"ID", exec->id},
                 {"Running", exec->started && !exec->exit_code},
                 {"ExitCode", exec->exit_code ? Json(*exec->exit_code) : Json(nullptr)},
                 {"ProcessConfig", process},
                 {"OpenStdin", exec->attach_stdin},
                 {"OpenStderr", exec->attach_stderr},
                 {"OpenStdout", exec->attach_stdout},
                 {"CanRemove", false},
                 {"ContainerID", exec->container_id},
                 {"DetachKeys", base64_encode(keys)},
                 {"Pid", exec->pid}};
  co_return co_await call.reply_json(200, out);
}

static Task<Result<>> handle_resize_exec(ApiDeps& deps, Call& call) {
  CO_TRY(const auto size, terminal_size(call.request()));
  CO_TRY(auto exec, deps.containers.execs().find(call.arg()));
  if (!exec->running && exec->exit_code) co_return fail(Code::kConflict, "exec process is not running");
  exec->rows = size.rows;  // applied at the start if it is not running yet
  exec->columns = size.columns;
  if (exec->running) exec->process->resize(size.rows, size.columns);
  co_return co_await call.reply(200);
}

void add_exec_routes(Api& api) {
  api.route("POST", "/containers/{}/exec", {Access::kControl, Subject::kContainer}, handle_create_exec,
            RouteScope::kSwarmTasks);
  api.route("POST", "/exec/{}/start", {Access::kControl, Subject::kExec}, handle_start_exec,
            RouteScope::kSwarmTasks);
  api.route("GET", "/exec/{}/ws", {Access::kControl, Subject::kExec}, start_over_websocket,
            RouteScope::kSwarmTasks);
  api.route("GET", "/exec/{}/json", {Access::kControl, Subject::kExec}, handle_inspect_exec,
            RouteScope::kSwarmTasks);
  api.route("POST", "/exec/{}/resize", {Access::kControl, Subject::kExec}, handle_resize_exec,
            RouteScope::kSwarmTasks);
}

}  // namespace panal
