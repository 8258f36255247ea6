// The attach and wait endpoints.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/containers/attached_exits.h"
#include "api/containers/streams.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/containers/transitions.h"
#include "engine/logs/log_reader.h"
#include "io/websocket.h"

namespace panal {

static Task<Result<>> write_frame(Stream& client, int stream, std::string text) {
  co_return co_await client.write(stream_frame(stream, text));
}

Task<void> pump_input(Stream& client, AttachStream& process, std::string detach_keys,
                      std::function<void()> on_detach) {
  std::string chunk(16384, '\0'), partial_keys;
  for (;;) {
    auto n = co_await client.read(chunk);
    if (!n || *n == 0) break;
    std::string data = partial_keys + chunk.substr(0, *n);
    partial_keys.clear();
    if (!detach_keys.empty()) {
      if (const size_t at = data.find(detach_keys); at != std::string::npos) {
        (void)co_await process.write(std::string_view(data).substr(0, at));
        on_detach();
        co_return;
      }
      // Hold back a suffix that may be the beginning of the detach keys, until the next read decides.
      for (size_t keep = std::min(detach_keys.size() - 1, data.size()); keep > 0; --keep)
        if (data.ends_with(detach_keys.substr(0, keep))) {
          partial_keys = data.substr(data.size() - keep);
          data.resize(data.size() - keep);
          break;
        }
    }
    // If the process has exited, the remaining input is read and discarded.
    (void)co_await process.write(data);
  }
  process.close_stdin();
}

Task<void> pump_output(Stream& client, AttachStream& process, bool raw, bool want_out, bool want_err) {
  bool client_gone = false;
  for (;;) {
    auto chunk = co_await process.read();
    if (!chunk || chunk->data.empty()) co_return;
    if (client_gone || (chunk->stream == 1 ? !want_out : !want_err)) continue;
    auto sent = raw ? co_await client.write(chunk->data)
                    : co_await client.write(stream_frame(chunk->stream, chunk->data));
    if (!sent) client_gone = true;  // Keep draining, because an unread socket would block the container.
  }
}

std::string stream_type(const HttpRequest& request, bool tty) {
  if (api_minor_version(request) < 42) return "application/vnd.docker.raw-stream";
  return tty ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream";
}

Task<void> close_hijacked(Loop& loop, Stream& client, Scope& input) {
  client.close_write();
  const TimerId deadline = loop.call_after(2s, [&client] { client.close(); });
  co_await input.join();
  loop.cancel(deadline);
  client.close();
}

// python3-docker loses output that its buffer reads together with the headers. dockerd is never fast enough
// to trigger this.
Task<void> delay_for_python_sdk(Loop& loop, const HttpRequest& request) {
  if (request.header("user-agent").starts_with("docker-sdk-python")) co_await loop.sleep(25ms);
}

enum class AttachProtocol { kStream, kWebSocket };

// Takes over the HTTP connection for an attach, and returns the stream to the client. A WebSocket's stream is
// owned by `socket`, which the caller keeps alive. A plain stream leaves it null.
static Task<Result<Stream*>> hijack_connection(Call& call, AttachProtocol transport, bool tty,
                                               std::unique_ptr<WebSocketStream>& socket) {
  if (transport == AttachProtocol::kStream) {
    // dockerode repeats its options as a body, which is not input for the container. A chunked body is not
    // awaited: clients declare one that they never end, and send raw input after the upgrade.
    if (!call.request().header("content-length").empty()) CO_TRYV(co_await call.http.body(kMaxJsonBody));
    co_return co_await call.http.hijack(stream_type(call.request(), tty));
  }
  CO_TRY(Stream * connection, co_await accept_websocket(call.http));
  socket = std::make_unique<WebSocketStream>(*connection);
  co_return socket.get();
}

// Waits up to 30 seconds until the daemon has torn down the container's run, if its process is gone. `run` is
// the container's `exit_count` from before that exit.
//
// conmon closes the streams before that, but right after the end of the output, a client must be able to read
// the exit code and to remove the container's networks.
static Task<void> wait_for_teardown(ApiDeps& deps, LivePtr live, uint64_t run, const bool& client_gone) {
  const ContainerState& state = live->record.state;
  // A start time that differs from the recorded one means that the process is gone.
  const auto is_exiting = [&] {
    return live->state() == lifecycle::State::kExiting ||
           (is_up(state.phase) && deps.containers.runtime().process_start_time(state.pid) != state.pid_start);
  };
  const auto is_over = [&] { return client_gone || live->exit_count != run || !is_exiting(); };
  (void)co_await live->changed.wait_until(deps.loop, is_over, 30s);
}

// Only a restart is waited for. Any other start connects the client before the process runs, so that it
// misses no output.
static Task<Result<>> wait_until_attachable(Loop& loop, LivePtr live) {
  if (live->record.state.phase == Phase::kRestarting) co_await wait_for_transition(loop, live);
  const Container& c = live->record;
  CO_TRYV(check_not_paused_for_attach(c));
  if (c.state.phase == Phase::kRestarting) co_return fail(restarting_error(c));
  co_return Result<>{};
}

static Task<Result<>> replay_log(ApiDeps& deps, LivePtr live, LogQuery query, Stream& client, bool raw) {
  const auto write = [&client, raw](const LogLine& line, const std::string& text) {
    return raw ? client.write(text) : write_frame(client, line.stream, text);
  };
  co_return co_await follow_log(deps, live, query, [] { return false; }, write);
}

static Task<void> discard_attach_input(Stream& client) {
  std::string ignored(4096, '\0');
  for (;;)
    if (auto n = co_await client.read(ignored); !n || *n == 0) co_return;
}

// Serves an attach request. It replays the stored log if `logs` is set. If `stream` is set, it then relays
// the container's input and output until the output ends or the client detaches or disconnects.
static Task<Result<>> attach(std::shared_ptr<AttachedExits> exits, AttachProtocol transport, ApiDeps& deps,
                             Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const HttpRequest& request = call.request();
  CO_TRY(const std::string keys, decode_detach_keys(request.param("detachKeys")));
  CO_TRYV(co_await wait_until_attachable(deps.loop, live));
  const bool tty = live->record.config.tty, stream = request.flag("stream"), logs = request.flag("logs");
  // Before API 1.42, a WebSocket client cannot select streams.
  const bool all_streams = transport == AttachProtocol::kWebSocket && api_minor_version(request) < 42;
  const bool in = (all_streams || request.flag("stdin")) && live->record.config.open_stdin;
  const bool out = all_streams || request.flag("stdout");
  const bool err = all_streams || request.flag("stderr");
  if (logs) CO_TRYV(check_log_readable(live->record));
  // As in Docker, WebSocket frames do not distinguish stdout from stderr.
  const bool raw = tty || transport == AttachProtocol::kWebSocket;
  const auto registration = exits->add(live->record);
  std::unique_ptr<WebSocketStream> socket;
  CO_TRY(Stream * client, co_await hijack_connection(call, transport, tty, socket));
  if (logs) {
    co_await delay_for_python_sdk(deps.loop, request);
    CO_TRYV(co_await replay_log(deps, live, {.out = out, .err = err}, *client, raw));
  }
  deps.containers.events().emit(live->record, "attach");
  if (!stream) {
    if (socket) co_await socket->send_close();
    co_return Result<>{};
  }
  // A client may close its input and keep reading, so only a hang-up means that it has disconnected. The
  // watcher notices that even if the container writes nothing.
  bool client_gone = false;
  AttachStream* process = nullptr;
  Scope watch;
  auto watcher = [&]() -> Task<void> {
    co_await client->wait_for_hangup();
    client_gone = true;
    if (process) process->close();
    live->changed.notify(deps.loop);
  };
  watch.spawn(watcher());
  // This waits until the container runs. The result is null if the start fails or the container is removed.
  auto attachment =
      co_await deps.containers.streams().attach(live, in, [&client_gone] { return client_gone; });
  if (attachment && *attachment && !client_gone) {
    process = attachment->get();
    Scope scope;
    const std::function<void()> detach = [&] {
      deps.containers.events().emit(live->record, "detach");
      process->close();
    };
    scope.spawn(in ? pump_input(*client, *process, tty ? keys : "", detach) : discard_attach_input(*client));
    const uint64_t run = live->exit_count;
    co_await pump_output(*client, *process, raw, out, err);
    process->close();
    co_await wait_for_teardown(deps, live, run, client_gone);
    AttachedExits::keep(deps.loop, registration, *live);
    if (socket) co_await socket->send_close();
    co_await close_hijacked(deps.loop, *client, scope);
  }
  client->close();
  co_await watch.join();
  if (!attachment) co_return std::unexpected(attachment.error());
  co_return Result<>{};
}

static Result<WaitUntil> wait_condition_param(const HttpRequest& request) {
  // API 1.30 added the parameter.
  const std::string text = api_minor_version(request) < 30 ? "" : request.param("condition");
  if (text.empty() || text == "not-running") return WaitUntil::kNotRunning;
  if (text == "next-exit") return WaitUntil::kNextExit;
  if (text == "removed") return WaitUntil::kRemoved;
  return fail(Code::kInvalid, "invalid condition: \"" + text + "\"");
}

static Task<Result<>> handle_wait(std::shared_ptr<AttachedExits> exits, ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, exits->find(deps.containers, call.arg()));
  CO_TRY(const WaitUntil condition, wait_condition_param(call.request()));
  // The headers are sent immediately, because the CLI starts the container only after it has received them.
  call.http.on_close([live, &deps] { live->changed.notify(deps.loop); });
  CO_TRYV(co_await call.http.begin_chunked(200, "application/json"));
  const auto is_cancelled = [&call] { return call.http.is_closed(); };
  CO_TRY(const auto code, co_await deps.containers.lifecycle().wait(live, condition, is_cancelled));
  if (condition == WaitUntil::kRemoved) exits->forget(live->record.id);
  JsonObject out{{"StatusCode", code}};
  // A container that is still in this phase and has an error has failed to start.
  if (!live->record.state.error.empty() && live->record.state.phase == Phase::kCreated)
    out["Error"] = JsonObject{{"Message", live->record.state.error}};
  CO_TRYV(co_await call.http.write(dump(out) + "\n"));
  co_return co_await call.http.end_chunked();
}

void add_container_stream_routes(Api& api, const std::shared_ptr<AttachedExits>& exits) {
  api.route("POST", "/containers/{}/attach", {Access::kControl, Subject::kContainer},
            std::bind_front(attach, exits, AttachProtocol::kStream), RouteScope::kSwarmTasks);
  api.route("GET", "/containers/{}/attach/ws", {Access::kControl, Subject::kContainer},
            std::bind_front(attach, exits, AttachProtocol::kWebSocket), RouteScope::kSwarmTasks);
  api.route("POST", "/containers/{}/wait", {Access::kRead, Subject::kContainer},
            std::bind_front(handle_wait, exits), RouteScope::kSwarmTasks);
}

}  // namespace panal
