#include "cli/ui/stack_preview.h"

#include "base/text.h"
#include "cli/compose/swarm/deployer.h"
#include "client/networks.h"
#include "compose/stack/canonical.h"
#include "compose/stack/diff.h"
#include "compose/stack/stack.h"
#include "model/cluster.h"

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

}  // namespace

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

}  // namespace panal::cli
