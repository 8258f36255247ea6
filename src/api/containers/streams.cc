// Containers: attach and wait.
#include <algorithm>

#include "api/api.h"
#include "api/body.h"
#include "api/containers/streams.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/logs/log_reader.h"
#include "io/websocket.h"

namespace panal {

std::string stream_frame(int stream, std::string_view data) {
  std::string out(8, '\0');
  out[0] = static_cast<char>(stream);
  for (int i = 0; i < 4; ++i)
    out[4 + static_cast<size_t>(i)] = static_cast<char>(data.size() >> (24 - 8 * i));
  out.append(data);
  return out;
}

static Task<Result<>> write_frame(Stream& client, int stream, std::string text) {
  co_return co_await client.write(stream_frame(stream, text));
}

// Client -> process, until the client ends or hangs up, or the detach keys are typed.
Task<void> pump_input(Stream& client, Attachment& process, std::string detach_keys,
                      std::function<void()> on_gone) {
  std::string chunk(16384, '\0'), held;
  for (;;) {
    auto n = co_await client.read(chunk);
    if (!n || *n == 0) break;
    std::string data = held + chunk.substr(0, *n);
    held.clear();
    if (!detach_keys.empty()) {
      if (const size_t at = data.find(detach_keys); at != std::string::npos) {
        (void)co_await process.write(std::string_view(data).substr(0, at));
        on_gone();
        co_return;
      }
      for (size_t keep = std::min(detach_keys.size() - 1, data.size()); keep > 0; --keep)
        if (data.ends_with(detach_keys.substr(0, keep))) {
          held = data.substr(data.size() - keep);
          data.resize(data.size() - keep);
          break;
        }
    }
    (void)co_await process.write(
        data);  // a program that is gone leaves the rest unread: it is taken and dropped
  }
  process.close_stdin();
}

Task<void> pump_output(Stream& client, Attachment& process, bool raw, bool want_out, bool want_err) {
  bool client_gone = false;
  for (;;) {
    auto piece = co_await process.read();
    if (!piece || piece->data.empty()) co_return;
    if (client_gone || (piece->stream == 1 ? !want_out : !want_err)) continue;
    auto sent = raw ? co_await client.write(piece->data)
                    : co_await client.write(stream_frame(piece->stream, piece->data));
    if (!sent) client_gone = true;  // keep draining: an unread socket would stop the container
  }
}

std::string stream_type(const HttpRequest& request, bool tty) {
  if (api_minor(request) < 42) return "application/vnd.docker.raw-stream";
  return tty ? "application/vnd.docker.raw-stream" : "application/vnd.docker.multiplexed-stream";
}

Task<void> part_from(Loop& loop, Stream& client, Scope& input) {
  client.close_write();
  const TimerId patience = loop.call_after(2s, [&client] { client.close(); });
  co_await input.join();
  loop.cancel(patience);
  client.close();
}

// python3-docker loses what its buffer takes together with the head; dockerd is never so quick.
Task<void> settle_reader(Loop& loop, const HttpRequest& request) {
  if (request.header("user-agent").starts_with("docker-sdk-python")) co_await loop.sleep(25ms);
}

enum class Way { kStream, kWebSocket };

static Task<Result<Stream*>> take_over(Call& call, Way way, bool tty,
                                       std::unique_ptr<WebSocketStream>& socket) {
  if (way == Way::kStream) {
    // dockerode repeats its options as a body, which is not input for the container. A chunked body is not
    // awaited: clients declare one that they never end, and send raw input after the upgrade.
    if (!call.request().header("content-length").empty()) CO_TRYV(co_await call.http.body(kMaxJsonBody));
    co_return co_await call.http.hijack(stream_type(call.request(), tty));
  }
  CO_TRY(Stream * bare, co_await accept_websocket(call.http));
  socket = std::make_unique<WebSocketStream>(*bare);
  co_return socket.get();
}

// conmon closes the streams before the daemon has recorded the exit. A client that inspects the container
// right after the end of its output must see the exit code.
static Task<void> wait_for_recorded_exit(ApiParts& p, LivePtr live, uint64_t run, const bool& client_gone) {
  const MonoTime deadline = p.loop.now() + 30s;
  const ContainerState& state = live->c.state;
  while (!client_gone && live->exits == run && is_up(state.phase) && p.loop.now() < deadline &&
         p.containers.runtime().process_start(state.pid) != state.pid_start)
    (void)co_await live->changed.wait(p.loop, deadline - p.loop.now());
}

static Result<std::string> detach_keys_of(const HttpRequest& request) {
  const std::string text = request.param("detachKeys");
  std::string error;
  std::string keys = detach_sequence(text, error);
  if (!error.empty()) return fail(Code::kInvalid, "Invalid detach keys (" + text + ") provided: " + error);
  return keys;
}

static Result<> check_can_attach(const Container& c) {
  if (c.state.phase == Phase::kPaused)
    return fail(Code::kConflict, "container " + c.id + " is paused, unpause the container before attach");
  if (c.state.phase == Phase::kRestarting) return fail(is_restarting(c));
  return {};
}

static Task<Result<>> replay_log(ApiParts& p, LivePtr live, LogQuery query, Stream& client, bool raw) {
  const auto write = [&client, raw](const LogLine& line, const std::string& text) {
    return raw ? client.write(text) : write_frame(client, line.stream, text);
  };
  co_return co_await follow_log(p, live, query, [] { return false; }, write);
}

static Task<Result<>> attach(Api& api, Call& call, Way way) {
  ApiParts& p = api.parts();
  CO_TRY(const LivePtr live, p.containers.find(call.arg()));
  const HttpRequest& r = call.request();
  CO_TRY(const std::string keys, detach_keys_of(r));
  CO_TRYV(check_can_attach(live->c));
  const bool tty = live->c.config.tty, stream = r.flag("stream"), logs = r.flag("logs");
  const bool all_streams = way == Way::kWebSocket && api_minor(r) < 42;  // these versions had no choice
  const bool in = (all_streams || r.flag("stdin")) && live->c.config.open_stdin;
  const bool out = all_streams || r.flag("stdout");
  const bool err = all_streams || r.flag("stderr");
  if (logs) CO_TRYV(readable_log(live->c));
  const bool raw =
      tty || way == Way::kWebSocket;  // frames of that protocol tell no streams apart, as in Docker
  std::unique_ptr<WebSocketStream> socket;
  CO_TRY(Stream * client, co_await take_over(call, way, tty, socket));
  if (logs) {
    co_await settle_reader(p.loop, r);
    CO_TRYV(co_await replay_log(p, live, {.out = out, .err = err}, *client, raw));
  }
  p.containers.event(live->c, "attach");
  if (!stream) {
    if (socket) co_await socket->finish();
    co_return Result<>{};
  }
  // A client may end its input and still listen, so only a hang-up says that it is gone; the container need
  // not say a word for that.
  bool gone = false;
  Attachment* process = nullptr;
  Scope watch;
  auto watcher = [&]() -> Task<void> {
    co_await client->hung_up();
    gone = true;
    if (process) process->close();
    live->changed.notify(p.loop);
  };
  watch.spawn(watcher());
  auto attachment = co_await p.containers.attach(live, in, [&gone] { return gone; });
  if (attachment && *attachment && !gone) {
    process = attachment->get();
    Scope scope;
    const std::function<void()> detach = [&] {
      p.containers.event(live->c, "detach");
      process->close();
    };
    auto input = [&]() -> Task<void> {
      if (in) co_return co_await pump_input(*client, *process, tty ? keys : "", detach);
      std::string ignored(4096, '\0');  // what a client that only listens sends is taken and dropped
      for (;;)
        if (auto n = co_await client->read(ignored); !n || *n == 0) co_return;
    };
    scope.spawn(input());
    const uint64_t run = live->exits;
    co_await pump_output(*client, *process, raw, out, err);
    process->close();
    co_await wait_for_recorded_exit(p, live, run, gone);
    if (socket) co_await socket->finish();
    co_await part_from(p.loop, *client, scope);
  }
  client->close();
  co_await watch.join();
  if (!attachment) co_return std::unexpected(attachment.error());
  co_return Result<>{};
}

static Task<Result<>> wait(Api& api, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(const LivePtr live, p.containers.find(call.arg()));
  std::string condition = call.request().param("condition");
  if (condition.empty() || api_minor(call.request()) < 30) condition = "not-running";
  if (condition != "not-running" && condition != "next-exit" && condition != "removed")
    co_return fail(Code::kInvalid, "invalid condition: \"" + condition + "\"");
  // The headers go out at once: the CLI starts the container only after it has seen them.
  call.http.on_close([live, &p] { live->changed.notify(p.loop); });
  CO_TRYV(co_await call.http.begin(200, "application/json"));
  auto code = co_await p.containers.wait(live, condition, [&call] { return call.http.closed(); });
  if (!code) co_return std::unexpected(code.error());
  JsonObject out{{"StatusCode", *code}};
  if (!live->c.state.error.empty() && live->c.state.phase == Phase::kCreated)
    out["Error"] = JsonObject{{"Message", live->c.state.error}};
  CO_TRYV(co_await call.http.write(dump(out) + "\n"));
  co_return co_await call.http.end();
}

void add_container_stream_routes(Api& api) {
  api.route(
      "POST", "/containers/{}/attach", [&api](Call& c) { return attach(api, c, Way::kStream); },
      Reach::kTasks);
  api.route(
      "GET", "/containers/{}/attach/ws", [&api](Call& c) { return attach(api, c, Way::kWebSocket); },
      Reach::kTasks);
  api.route("POST", "/containers/{}/wait", [&api](Call& c) { return wait(api, c); }, Reach::kTasks);
}

}  // namespace panal
