#include "cli/ui/stack_preview.h"

#include "base/text.h"
#include "cli/format/values.h"
#include "cli/stack/deploy.h"
#include "compose/stack/diff.h"

namespace panal::cli {

namespace {

// Records mutating requests and responds in place of the daemon.
class ChangeRecorder {
 public:
  explicit ChangeRecorder(Client& engine) : engine_(engine) {}

  Result<std::string> record(const std::string& method, const std::string& path, const std::string& body) {
    const std::vector<std::string> parts = split(path.substr(0, path.find('?')), '/');
    if (parts.size() < 3)
      return fail(Code::kUnsupported, method + " " + path + ": this request is not supported in a preview");
    const std::string kind = parts[1].substr(0, parts[1].size() - 1), &id = parts[2];
    if (method == "DELETE") {
      TRY(const Json current, engine_.get("/" + parts[1] + "/" + id));
      add_change("remove", kind, string_at(current, {"Spec", "Name"}));
      return "";
    }
    TRY(const Json request, parse_json(body));
    if (id != "create") return record_update(parts[1], kind, id, request);
    JsonObject& created = add_change("create", kind, string_at(request, {"Name"}));
    if (kind == "service") created["image"] = string_at(request, {"TaskTemplate", "ContainerSpec", "Image"});
    return dump(JsonObject{{"ID", "planned"}});
  }

  JsonArray take_changes() { return std::move(changes_); }

 private:
  JsonObject& add_change(const char* action, const std::string& kind, const std::string& name) {
    changes_.push_back(JsonObject{{"act", action}, {"kind", kind}, {"name", name}});
    return changes_.back().get_object();
  }

  Result<std::string> record_update(const std::string& collection, const std::string& kind,
                                    const std::string& id, const Json& request) {
    TRY(const Json current, engine_.get("/" + collection + "/" + id));
    const std::string name = string_at(request, {"Name"});
    if (kind != "service") {
      // The API never returns the data of a secret, so only the real deployment can detect a change.
      const bool is_same =
          kind == "secret" || string_at(current, {"Spec", "Data"}) == string_at(request, {"Data"});
      add_change(is_same ? "keep" : "stuck", kind, name);
      return "{}";
    }
    JsonObject spec = object_at(current, {"Spec"});
    TRYV(resolve_network_names(spec["TaskTemplate"]));
    JsonArray changes;
    for (const compose::FieldChange& change : compose::diff_service_specs(spec, request))
      changes.push_back(
          JsonObject{{"field", change.field}, {"before", change.before}, {"after", change.after}});
    add_change(changes.empty() ? "keep" : "update", kind, name)["changes"] = std::move(changes);
    return "{}";
  }

  // The swarm stores the ID of a network where the file has its name.
  Result<> resolve_network_names(Json& task) {
    Json* networks = task.is_object() ? task.get_object().if_contains("Networks") : nullptr;
    if (!networks || !networks->is_array()) return {};
    for (Json& network : networks->get_array()) {
      const std::string id = string_at(network, {"Target"});
      if (!networks_.contains(id)) {
        const auto inspected = engine_.get("/networks/" + url_encode(id));
        if (!inspected && inspected.error().code != Code::kNotFound) return fail(inspected.error());
        networks_[id] = inspected ? string_at(*inspected, {"Name"}) : id;
      }
      if (network.is_object()) network.get_object()["Target"] = networks_[id];
    }
    return {};
  }

  Client& engine_;
  std::map<std::string, std::string> networks_;  // names by ID
  JsonArray changes_;
};

}  // namespace

Result<JsonArray> preview_deployment(Session& session, const compose::Project& project,
                                     const std::function<void(const std::string&)>& warn) {
  ChangeRecorder recorder(session.client);
  compose::DeployOptions options{.prune = true};
  options.report = [](const std::string&) {};
  options.warn = warn;
  const auto result =
      dry_run_project(session, project, options,
                      [&](const std::string& method, const std::string& path, const std::string& body) {
                        return recorder.record(method, path, body);
                      });
  if (!result) return fail(result.error());
  return recorder.take_changes();
}

}  // namespace panal::cli
