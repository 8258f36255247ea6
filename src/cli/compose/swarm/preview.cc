#include "cli/compose/swarm/preview.h"

#include <algorithm>

#include "cli/compose/swarm/deployer.h"
#include "client/networks.h"
#include "client/stacks.h"

namespace panal::compose {

namespace {

using Action = PlannedChange::Action;

// Drops the prefix that the daemon copies from SwarmKit's gRPC errors.
std::string plain_error(const Json& result) {
  const std::string message = string_at(result, {"Error"});
  constexpr std::string_view kMarker = " desc = ";
  return message.starts_with("rpc error: ") ? message.substr(message.find(kMarker) + kMarker.size())
                                            : message;
}

// Records mutating requests and responds in place of the daemon.
class ChangeRecorder {
 public:
  ChangeRecorder(const client::Client& daemon, const std::string& stack)
      : daemon_(daemon), stack_(daemon, stack) {}

  std::optional<Result<std::string>> intercept(const std::string& method, const std::string& path,
                                               const std::string& body) {
    if (method == "GET" || method == "HEAD") return std::nullopt;
    return record(method, path, body);
  }

  // Completes the plan with the daemon's results.
  Result<Plan> finish(const MessageSink& warn) {
    const auto results = stack_.preview(steps_);
    if (!results && !results.error().is(client::kUnknownRoute)) return fail(results.error());
    if (!results) {
      warn("The daemon cannot try the deployment, so restarts, rejections and new secrets are not shown");
      return plan_;
    }
    for (size_t i = 0; i < results->size(); ++i) {
      const Json& result = (*results)[i];
      for (const std::string& warning : strings_at(result, {"Warnings"})) warn(warning);
      apply_result(result, plan_[i]);
    }
    for (const Json& result : *results)
      for (const Json& service : array_at(result, {"Services"}))
        add_updated_user(read_service_change(service));
    return plan_;
  }

 private:
  static void apply_result(const Json& result, PlannedChange& change) {
    change.error = plain_error(result);
    if (find_at(result, {"After"})) change = read_service_change(result);
    if (!find_at(result, {"NewContent"})) {
      if (!change.error.empty() && change.action == Action::kKeep) change.action = Action::kUpdate;
      return;
    }
    change.fields.clear();
    if (bool_at(result, {"NewContent"}))
      change.fields.push_back({.field = "content"});
    else if (bool_at(result, {"NewLabels"}))
      change.fields.push_back({.field = "labels"});
    change.action = change.fields.empty() ? Action::kKeep : Action::kUpdate;
  }

  // Adds a service that gets a new secret or config, unless the file has it.
  void add_updated_user(PlannedChange service) {
    const auto is_same = [&service](const PlannedChange& other) {
      return other.kind == service.kind && other.name == service.name;
    };
    if (std::ranges::none_of(plan_, is_same)) plan_.push_back(std::move(service));
  }

  // Records one change and returns the simulated response body. The path has the form /COLLECTION/create,
  // /COLLECTION/ID or /COLLECTION/ID/update.
  Result<std::string> record(const std::string& method, const std::string& path, const std::string& body) {
    const std::vector<std::string> parts = split(path.substr(0, path.find('?')), '/');
    if (parts.size() < 3)
      return fail(Code::kUnsupported, method + " " + path + ": this request is not supported in a preview");
    // The kind is the singular of the collection, such as "service".
    const std::string kind = parts[1].substr(0, parts[1].size() - 1);
    JsonObject step{{"Kind", kind}};
    Json current;
    if (parts[2] != "create") {
      step["ID"] = parts[2];
      TRY(current, daemon_.get("/" + parts[1] + "/" + parts[2]));
    }
    Json request;
    if (method != "DELETE") {
      TRY(request, parse_json(body));
      step["Spec"] = request;
    }
    TRY(PlannedChange change, kind == "service" ? describe_service(current, request)
                                                : describe_other(kind, current, request, step));
    plan_.push_back(std::move(change));
    steps_.push_back(std::move(step));
    // The deployment expects the ID of a new object, so it gets a placeholder.
    return dump(JsonObject{{"ID", "planned"}});
  }

  Result<PlannedChange> describe_service(const Json& current, const Json& request) {
    JsonObject change{{"Name", string_at(request.is_null() ? current.at("Spec") : request, {"Name"})}};
    if (!request.is_null()) change["After"] = request;
    if (current.is_null()) return read_service_change(change);
    // The swarm stores network IDs where the request has names.
    for (const Json& network : array_at(current, {"Spec", "TaskTemplate", "Networks"}))
      TRYV(look_up_network(string_at(network, {"Target"})));
    change["Before"] = with_network_names(object_at(current, {"Spec"}), networks_);
    return read_service_change(change);
  }

  Result<PlannedChange> describe_other(const std::string& kind, const Json& current, const Json& request,
                                       const JsonObject& step) const {
    PlannedChange change{.action = Action::kCreate, .kind = kind, .name = string_at(request, {"Name"})};
    if (current.is_null()) return change;
    // The API never returns the data of a secret, so only the daemon can detect a change.
    const bool is_same =
        kind == "secret" || string_at(current, {"Spec", "Data"}) == string_at(request, {"Data"});
    change.action = is_same ? Action::kKeep : Action::kUpdate;
    if (!is_same) change.fields.push_back({.field = "content"});
    if (find_at(request, {"Labels", kVersionsLabel})) return change;

    if (string_at(current, {"Spec", "Labels", kStackLabel}) != string_at(request, {"Labels", kStackLabel})) {
      if (!is_same) change.error = "only updates to Labels are allowed";
      return change;
    }
    // The deployment needs this rejection, after which it repeats the request with the label.
    const auto results = stack_.preview(JsonArray{Json(step)});
    if (results && int_at(results->front(), {"Status"}) == http_status(Code::kInvalid))
      return fail(Code::kInvalid, plain_error(results->front()));
    return change;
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
  const client::StackApi stack_;
  std::map<std::string, std::string> networks_;  // names by ID
  Plan plan_;
  JsonArray steps_;  // one for each entry of `plan_`
};

}  // namespace

Result<Plan> preview_deployment(const Context& ctx, const Project& project, DeployOptions options) {
  ChangeRecorder recorder(ctx.client, project.name);
  Context dry_run = ctx;
  dry_run.client = ctx.client.intercepted(std::bind_front(&ChangeRecorder::intercept, &recorder));
  dry_run.dry_run = true;
  dry_run.progress = ProgressMode::kQuiet;
  options.report = [](const std::string&) {};
  options.atomic = Atomic::kNo;
  TRYV(deploy_stack(dry_run, project, options));
  return recorder.finish(options.warn);
}

}  // namespace panal::compose
