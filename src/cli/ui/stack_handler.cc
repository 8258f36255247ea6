#include "cli/ui/stack_handler.h"

#include <atomic>
#include <deque>

#include "base/json.h"
#include "base/text.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/removal.h"
#include "cli/ui/http/proxy.h"
#include "client/networks.h"
#include "compose/stack/diff.h"
#include "compose/stack/stack.h"
#include "compose/stack/upload.h"
#include "io/event.h"

namespace panal::cli {

namespace {

// Records mutating requests and responds in place of the daemon.
class ChangeRecorder {
 public:
  explicit ChangeRecorder(const client::Client& daemon) : daemon_(daemon) {}

  std::optional<Result<std::string>> intercept(const std::string& method, const std::string& path,
                                               const std::string& body) {
    if (method == "GET" || method == "HEAD") return std::nullopt;
    return record(method, path, body);
  }

  JsonArray take_changes() { return std::move(changes_); }

 private:
  // Records one change and returns the simulated response body. The path has the form /COLLECTION/create,
  // /COLLECTION/ID or /COLLECTION/ID/update.
  Result<std::string> record(const std::string& method, const std::string& path, const std::string& body) {
    const std::vector<std::string> parts = split(path.substr(0, path.find('?')), '/');
    if (parts.size() < 3)
      return fail(Code::kUnsupported, method + " " + path + ": this request is not supported in a preview");
    // The kind is the singular of the collection, such as "service".
    const std::string kind = parts[1].substr(0, parts[1].size() - 1);
    const std::string& id = parts[2];
    if (method == "DELETE") {
      TRY(const Json current, daemon_.get("/" + parts[1] + "/" + id));
      add_change("remove", kind, string_at(current, {"Spec", "Name"}));
      return "";
    }
    TRY(const Json request, parse_json(body));
    if (id != "create") return record_update(parts[1], kind, id, request);
    JsonObject& created = add_change("create", kind, string_at(request, {"Name"}));
    if (kind == "service") created["image"] = string_at(request, {"TaskTemplate", "ContainerSpec", "Image"});
    // The deployment expects the ID of the new object, so it gets a placeholder.
    return dump(JsonObject{{"ID", "planned"}});
  }

  JsonObject& add_change(const char* action, const std::string& kind, const std::string& name) {
    changes_.push_back(JsonObject{{"act", action}, {"kind", kind}, {"name", name}});
    return changes_.back().get_object();
  }

  // Compares an update request with the current object, and records it as "keep", "update" or "stuck".
  Result<std::string> record_update(const std::string& collection, const std::string& kind,
                                    const std::string& id, const Json& request) {
    TRY(const Json current, daemon_.get("/" + collection + "/" + id));
    const std::string name = string_at(request, {"Name"});
    if (kind != "service") {
      // The API never returns the data of a secret, so only the real deployment can detect a change.
      const bool is_same =
          kind == "secret" || string_at(current, {"Spec", "Data"}) == string_at(request, {"Data"});
      const bool is_owned = string_at(current, {"Spec", "Labels", compose::kStackLabel}) ==
                            string_at(request, {"Labels", compose::kStackLabel});
      const char* const change =
          is_owned || find_at(request, {"Labels", kVersionsLabel}) ? "update" : "stuck";
      add_change(is_same ? "keep" : change, kind, name);
      return "{}";
    }
    // The swarm stores network IDs where the request has names, so the IDs are replaced before the
    // comparison.
    for (const Json& network : array_at(current, {"Spec", "TaskTemplate", "Networks"}))
      TRYV(look_up_network(string_at(network, {"Target"})));
    const Json spec = compose::with_network_names(object_at(current, {"Spec"}), networks_);
    JsonArray changes;
    for (const compose::FieldChange& change : compose::diff_service_specs(spec, request))
      changes.push_back(
          JsonObject{{"field", change.field}, {"before", change.before}, {"after", change.after}});
    add_change(changes.empty() ? "keep" : "update", kind, name)["changes"] = std::move(changes);
    return "{}";
  }

  // Stores the network's name in `networks_`. A network that no longer exists keeps its ID as its name.
  Result<> look_up_network(const std::string& id) {
    if (networks_.contains(id)) return {};
    const auto network = daemon_.networks().inspect(id);
    if (!network && network.error().code != Code::kNotFound) return fail(network.error());
    networks_[id] = network ? network->name : id;
    return {};
  }

  const client::Client& daemon_;
  std::map<std::string, std::string> networks_;  // names by ID
  JsonArray changes_;
};

// Previews a stack deployment by running the real deployment code as a dry run and recording its requests.
// Returns objects {act, kind, name}. A new service also has `image`, and an updated one has `changes`, a list
// of {field, before, after}. `act` is "create", "update", "keep", "remove" (applies only with pruning) or
// "stuck", which is a config whose content the daemon would refuse to change. An existing secret is always
// "keep", because the API does not return its content.
Result<JsonArray> preview_deployment(const compose::Context& ctx, const compose::Project& project,
                                     const compose::MessageSink& warn) {
  ChangeRecorder recorder(ctx.client);
  compose::Context dry_run = ctx;
  dry_run.client = ctx.client.intercepted(std::bind_front(&ChangeRecorder::intercept, &recorder));
  dry_run.dry_run = true;
  TRYV(compose::deploy_stack(dry_run, project,
                             {.prune = true, .report = [](const std::string&) {}, .warn = warn}));
  return recorder.take_changes();
}

constexpr size_t kMaxBodyBytes = 2 << 20;     // a 1 MB file after JSON escaping
constexpr Duration kKeepAliveInterval = 30s;  // between empty objects on an idle stream

struct StackRequest {
  compose::UploadedFile upload;
  bool prune = false;
  bool with_registry_auth = false;
};

Result<StackRequest> parse_stack_request(const std::string& body) {
  TRY(const Json json, parse_json(body));
  StackRequest out;
  out.upload.stack = string_at(json, {"stack"});
  out.upload.text = string_at(json, {"text"});
  for (const auto& [name, value] : object_at(json, {"values"})) out.upload.values[name] = str(value);
  out.prune = string_at(json, {"prune"}) == "true";
  out.with_registry_auth = string_at(json, {"login"}) == "true";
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

// Returns the response to POST /stacks/look: the file's variables, the warnings, and either the planned
// changes ("plan") or the error ("fault").
std::string preview_stack(const compose::Context& ctx, const StackRequest& stack_request) {
  JsonArray warnings;
  const auto warn = [&](const std::string& text) { warnings.push_back(Json(text)); };
  JsonObject out{{"variables", variables_json(stack_request.upload)}};
  const auto project = compose::load_upload(stack_request.upload);
  if (project)
    for (const std::string& warning : project->warnings) warn(warning);
  auto plan = project ? preview_deployment(ctx, *project, warn) : Result<JsonArray>(fail(project.error()));
  if (plan)
    out["plan"] = std::move(*plan);
  else
    out["fault"] = diagnostic_json(plan.error());
  out["warnings"] = std::move(warnings);
  return dump(out) + "\n";
}

}  // namespace

// One deployment or removal. Its worker thread emits lines, and the event loop sends them.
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
  const bool is_preview = request.path == "/stacks/look", is_removal = request.path == "/stacks/remove";
  if (request.method != "POST" || !(is_preview || is_removal || request.path == "/stacks/deploy"))
    co_return fail(Code::kNotFound, "page not found");
  CO_TRY(const std::string body, co_await http.body(kMaxBodyBytes));
  CO_TRY(const StackRequest stack_request, parse_stack_request(body));
  const compose::Context ctx = make_deploy_context(session_);
  if (is_preview) {
    const std::function<std::string()> preview = [&] { return preview_stack(ctx, stack_request); };
    co_await http.reply(200, co_await blocking(loop_, preview, Lane::kRemote));
    co_return Result<>{};
  }
  co_return co_await stream_operation(
      http, [ctx, stack_request, is_removal](Operation& operation) -> Result<> {
        // In the response stream, "told" is the key of a progress message.
        const auto report = operation.sink_for("told"), warn = operation.sink_for("warning");
        if (is_removal) {
          TRYV(compose::remove_stack(ctx.client, stack_request.upload.stack, report, warn));
          return {};
        }
        TRY(const compose::Project project, compose::load_upload(stack_request.upload));
        compose::DeployOptions options{.prune = stack_request.prune,
                                       .send_credentials = stack_request.with_registry_auth};
        options.report = report;
        options.warn = warn;
        options.warn_about_image = warn;
        options.read = [](const std::string& path) -> Result<std::string> {
          return fail(
              Code::kForbidden,
              path +
                  ": a stack that is deployed from the web UI cannot refer to files; use panal stack deploy");
        };
        options.is_cancelled = [&operation] { return operation.is_cancelled.load(); };
        TRY(const int code, compose::deploy_stack(ctx, project, options));
        // The only nonzero code is that of a rollback, and this deployment waits only for dependencies.
        if (code != 0)
          return fail(Code::kInternal,
                      "the update of a service that other services depend on was rolled back");
        return {};
      });
}

Task<void> StackHandler::handle(HttpExchange& http) {
  const auto result = co_await route(http);
  // An error can no longer be sent once the response has started.
  if (result || http.has_started()) co_return;
  co_await reply_error(http, result.error());
}

}  // namespace panal::cli
