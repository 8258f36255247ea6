#include "cli/ui/stack_handler.h"

#include <atomic>
#include <deque>

#include "base/json.h"
#include "base/text.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/service/progress.h"
#include "cli/ui/http/proxy.h"
#include "compose/stack/stack.h"
#include "compose/stack/upload.h"
#include "io/event.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxBodyBytes = 2 << 20;     // a 1 MB file after JSON escaping
constexpr Duration kKeepAliveInterval = 30s;  // between empty objects on an idle stream

Result<compose::UploadedFile> parse_upload(const std::string& body) {
  TRY(const Json json, parse_json(body));
  compose::UploadedFile upload{
      .text = string_at(json, {"text"}), .stack = string_at(json, {"stack"}), .values = {}};
  for (const auto& [name, value] : object_at(json, {"values"})) upload.values[name] = str(value);
  if (upload.stack.empty()) return fail(Code::kInvalid, "a stack name is required");
  return upload;
}

// Reloads the configuration, so that a deployment uses credentials from recent logins.
compose::Context make_deploy_context(const Session& session) {
  return {session.client, client::Config::load(session.config.dir()), session.bin_dir, session.connection};
}

JsonObject describe_fault(const Error& error) {
  return {{"message", error.message}, {"undone", error.is(compose::kUpdateRolledBack)}};
}

Result<> deploy_upload(const compose::Context& ctx, const compose::UploadedFile& upload,
                       compose::DeployOptions options) {
  TRY(const compose::Project project, compose::load_upload(upload));
  options.steps.prune = true;
  options.atomic = compose::Atomic::kIfLeaderWrites;
  options.send_credentials = true;
  options.read = [](const std::string& path) -> Result<std::string> {
    return fail(
        Code::kForbidden,
        path + ": a stack that is deployed from the web UI cannot refer to files; use panal stack deploy");
  };
  std::string undo = "the swarm has rolled back a service";
  options.report_undo = [&undo](const std::string& reason) { undo = reason; };
  TRY(const int code, compose::deploy_stack(ctx, project, options));
  if (code == kRolledBackExitCode) return fail(Code::kConflict, compose::kUpdateRolledBack, undo);
  return code == 0 ? Result<>{} : fail(Code::kConflict, "some services do not work");
}

}  // namespace

// One deployment. Its worker thread emits lines, and the event loop sends them.
struct StackHandler::Operation {
  explicit Operation(AsioLoop& loop) : loop(loop) {}
  void emit(const char* kind, Json value) {
    loop.post([this, line = dump(JsonObject{{kind, std::move(value)}}) + "\n"] {
      lines.push_back(line);
      changed.notify(loop);
    });
  }
  compose::MessageSink sink_for(const char* kind) {
    return [this, kind](const std::string& text) { emit(kind, Json(text)); };
  }

  AsioLoop& loop;
  std::deque<std::string> lines;
  Event changed;
  std::atomic<bool> is_cancelled = false;
  bool is_finished = false;
};

// Runs `work` on a worker thread, and then emits the final "done" or "fault" line.
Task<void> StackHandler::run_operation(std::shared_ptr<Operation> operation, Work work) {
  const std::function<Result<>()> run = [&] { return work(*operation); };
  const auto result = co_await blocking(loop_, run, Lane::kLong);
  operation->emit(result ? "done" : "fault", result ? Json(true) : Json(describe_fault(result.error())));
  co_await loop_.yield();  // emit() posts the last line, which must be queued first.
  operation->is_finished = true;
  operation->changed.notify(loop_);
}

// Starts `work` and streams the lines that it emits to the browser. If the browser disconnects, waits are
// cancelled, but changes in progress run to completion.
Task<Result<>> StackHandler::stream_operation(HttpExchange& http, Work work) {
  const auto operation = std::make_shared<Operation>(loop_);
  http.on_close([operation] { operation->is_cancelled = true; });
  CO_TRYV(co_await http.begin_chunked(200, "application/json"));
  scope_.spawn(run_operation(operation, std::move(work)));
  while (!operation->is_finished || !operation->lines.empty()) {
    // The empty object is a keep-alive, which is sent only if the wait below times out.
    std::string line = "{}\n";
    if (!operation->lines.empty()) {
      line = std::move(operation->lines.front());
      operation->lines.pop_front();
    } else if (co_await operation->changed.wait(loop_, kKeepAliveInterval)) {
      continue;
    }
    CO_TRYV(co_await http.write(line));
  }
  co_return co_await http.end_chunked();
}

Task<Result<>> StackHandler::route(HttpExchange& http) {
  const HttpRequest& request = http.request();
  if (request.method != "POST" || request.path != "/stacks/deploy")
    co_return fail(Code::kNotFound, "page not found");
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const compose::UploadedFile upload, parse_upload(body));
  const compose::Context ctx = make_deploy_context(session_);
  co_return co_await stream_operation(http, [ctx, upload](Operation& operation) {
    // In the response stream, "told" is the key of a progress message.
    const auto warn = operation.sink_for("warning");
    return deploy_upload(ctx, upload,
                         {.wait = compose::WaitMode::kStack,
                          .shows_progress = false,
                          .report = operation.sink_for("told"),
                          .warn = warn,
                          .report_failure = warn,
                          .warn_about_image = warn,
                          .is_cancelled = [&operation] { return operation.is_cancelled.load(); }});
  });
}

Task<void> StackHandler::handle(HttpExchange& http) {
  const auto result = co_await route(http);
  // An error can no longer be sent once the response has started.
  if (result || http.has_started()) co_return;
  co_await reply_error(http, result.error());
}

}  // namespace panal::cli
