#include "cli/ui/stack_handler.h"

#include <atomic>
#include <deque>

#include "base/json.h"
#include "base/text.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/rollback.h"
#include "cli/service/progress.h"
#include "cli/stack/export.h"
#include "cli/ui/http/proxy.h"
#include "client/stacks.h"
#include "compose/stack/stack.h"
#include "compose/stack/upload.h"
#include "io/event.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxBodyBytes = 2 << 20;     // a 1 MB file after JSON escaping
constexpr Duration kKeepAliveInterval = 30s;  // between empty objects on an idle stream

struct StackRequest {
  compose::UploadedFile upload;
  bool prune = false;
  bool with_registry_auth = false;
  std::string revision;
};

Result<StackRequest> parse_stack_request(const std::string& body) {
  TRY(const Json json, parse_json(body));
  StackRequest out;
  out.upload.stack = string_at(json, {"stack"});
  out.upload.text = string_at(json, {"text"});
  for (const auto& [name, value] : object_at(json, {"values"})) out.upload.values[name] = str(value);
  out.prune = string_at(json, {"prune"}) == "true";
  out.with_registry_auth = string_at(json, {"login"}) == "true";
  out.revision = string_at(json, {"revision"});
  if (out.upload.stack.empty()) return fail(Code::kInvalid, "a stack name is required");
  return out;
}

// Reloads the configuration, so that a deployment uses credentials from recent logins.
compose::Context make_deploy_context(const Session& session) {
  return {session.client, client::Config::load(session.config.dir()), session.bin_dir, session.connection};
}

JsonObject diagnostic_json(const Error& error) {
  const compose::Diagnostic diagnostic = compose::parse_diagnostic(error.message);
  JsonObject out{{"message", diagnostic.message}};
  if (diagnostic.line) out["line"] = diagnostic.line;
  if (diagnostic.line) out["column"] = diagnostic.column;
  // The loader returns kForbidden if the uploaded file refers to other files, which the web UI cannot read.
  if (error.code == Code::kForbidden) out["needs_files"] = true;
  if (error.is(compose::kUpdateRolledBack)) out["undone"] = true;
  return out;
}

JsonArray variables_json(const compose::UploadedFile& upload) {
  JsonArray out;
  for (const compose::UploadVariable& entry : compose::list_upload_variables(upload)) {
    JsonObject variable{{"name", entry.name}, {"missing", entry.is_missing}, {"secret", entry.is_secret}};
    if (entry.default_value) variable["fallback"] = *entry.default_value;
    out.push_back(std::move(variable));
  }
  return out;
}

// Returns the response to POST /stacks/export: the file ("text"), and either the changes that its deployment
// would make ("plan") or the reason that they are unknown ("fault").
Result<std::string> serve_export(const compose::Context& ctx, const std::string& stack) {
  TRY(const StackExport exported, read_stack_export(ctx, stack));
  JsonObject out{{"text", exported.text}};
  if (exported.changes)
    out["plan"] = compose::plan_json(*exported.changes);
  else
    out["fault"] = JsonObject{{"message", exported.changes.error().message}};
  return dump(out) + "\n";
}

// Returns the response to POST /stacks/look: the file's variables, the warnings, and either the planned
// changes ("plan") or the error ("fault").
std::string preview_stack(const compose::Context& ctx, const StackRequest& stack_request) {
  JsonArray warnings;
  const auto warn = [&](const std::string& text) { warnings.push_back(Json(text)); };
  JsonObject out{{"variables", variables_json(stack_request.upload)}};
  const auto project = compose::load_upload(stack_request.upload);
  if (project)
    for (const std::string& warning : project->warnings) warn(warning);
  const auto plan = project
                        ? compose::preview_deployment(ctx, *project, {.steps = {.prune = true}, .warn = warn})
                        : Result<compose::Plan>(fail(project.error()));
  if (plan)
    out["plan"] = compose::plan_json(*plan);
  else
    out["fault"] = diagnostic_json(plan.error());
  for (const compose::PlannedChange& change : plan.value_or(compose::Plan()))
    if (!change.obstacle.empty()) warn("service " + change.name + " cannot run: " + change.obstacle);
  out["warnings"] = std::move(warnings);
  return dump(out) + "\n";
}

// Returns the changes that the requested revision has made since the one that the history has before it.
Result<compose::Plan> diff_revision(const client::StackApi& stack, const std::string& revision) {
  TRY(const client::StackHistoryInfo history, stack.history());
  std::string before;
  for (const client::RevisionInfo& earlier : history.revisions)
    if (std::cmp_less(earlier.number, parse_int(revision).value_or(0)))
      before = std::to_string(earlier.number);
  return compose::diff_revisions(stack, before, revision);
}

// Returns the response to POST /stacks/diff or /stacks/preview-rollback, which has a "plan".
Result<std::string> serve_revision(const client::Client& client, const std::string& path,
                                   const StackRequest& request) {
  const client::StackApi stack(client, request.upload.stack);
  if (path == "/stacks/diff") {
    TRY(const compose::Plan plan, diff_revision(stack, request.revision));
    return dump(JsonObject{{"plan", compose::plan_json(plan)}}) + "\n";
  }
  TRY(const auto rollback, stack.roll_back({request.revision}, client::StackApi::Mode::kDryRun));
  return dump(JsonObject{{"plan", compose::plan_json(compose::read_rollback(rollback))},
                         {"warnings", to_json(rollback.warnings)}}) +
         "\n";
}

Result<int> deploy_upload(const compose::Context& ctx, const StackRequest& request,
                          compose::DeployOptions options) {
  TRY(const compose::Project project, compose::load_upload(request.upload));
  options.steps.prune = request.prune;
  options.atomic = compose::Atomic::kIfLeaderWrites;
  options.send_credentials = request.with_registry_auth;
  options.read = [](const std::string& path) -> Result<std::string> {
    return fail(
        Code::kForbidden,
        path + ": a stack that is deployed from the web UI cannot refer to files; use panal stack deploy");
  };
  return compose::deploy_stack(ctx, project, options);
}

Result<int> restore_revision(const compose::Context& ctx, const StackRequest& request,
                             const compose::DeployOptions& options) {
  return compose::roll_back_stack(ctx.client, request.upload.stack, request.revision, options,
                                  [&options](const client::StackApi::Rollback& rollback) {
                                    for (const std::string& warning : rollback.warnings)
                                      options.warn(warning);
                                  });
}

// Runs the operation of a route that streams its progress.
Result<> change_stack(const compose::Context& ctx, const std::string& path, const StackRequest& request,
                      compose::DeployOptions options) {
  if (path == "/stacks/remove") {
    TRYV(compose::remove_stack(ctx.client, request.upload.stack, options.report, options.warn));
    return {};
  }
  std::string undo = "the swarm has rolled back a service";
  options.report_undo = [&undo](const std::string& reason) { undo = reason; };
  TRY(const int code, path == "/stacks/deploy" ? deploy_upload(ctx, request, options)
                                               : restore_revision(ctx, request, options));
  if (code == kRolledBackExitCode) return fail(Code::kConflict, compose::kUpdateRolledBack, undo);
  return code == 0 ? Result<>{} : fail(Code::kConflict, "some services do not work");
}

constexpr std::string_view kStreamingRoutes[] = {"/stacks/deploy", "/stacks/rollback", "/stacks/remove"};

}  // namespace

// One deployment, rollback or removal. Its worker thread emits lines, and the event loop sends them.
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
  operation->emit(result ? "done" : "fault", result ? Json(true) : Json(diagnostic_json(result.error())));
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
  const bool is_preview = request.path == "/stacks/look";
  const bool is_about_revision = request.path == "/stacks/diff" || request.path == "/stacks/preview-rollback";
  const bool is_export = request.path == "/stacks/export";
  if (request.method != "POST" || !(is_preview || is_about_revision || is_export ||
                                    std::ranges::count(kStreamingRoutes, request.path) > 0))
    co_return fail(Code::kNotFound, "page not found");
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const StackRequest stack_request, parse_stack_request(body));
  const compose::Context ctx = make_deploy_context(session_);
  if (is_about_revision || is_export) {
    const auto serve = [&] {
      return is_export ? serve_export(ctx, stack_request.upload.stack)
                       : serve_revision(ctx.client, request.path, stack_request);
    };
    CO_TRY(std::string response, co_await blocking(loop_, serve, Lane::kRemote));
    co_await http.reply(200, std::move(response));
    co_return Result<>{};
  }
  if (is_preview) {
    const std::function<std::string()> preview = [&] { return preview_stack(ctx, stack_request); };
    co_await http.reply(200, co_await blocking(loop_, preview, Lane::kRemote));
    co_return Result<>{};
  }
  co_return co_await stream_operation(http, [ctx, stack_request, path = request.path](Operation& operation) {
    // In the response stream, "told" is the key of a progress message.
    const auto warn = operation.sink_for("warning");
    return change_stack(ctx, path, stack_request,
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
