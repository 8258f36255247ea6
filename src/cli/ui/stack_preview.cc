#include "cli/ui/stack_preview.h"

#include "base/text.h"
#include "cli/format/values.h"
#include "cli/stack/deploy.h"
#include "compose/stack/diff.h"

namespace panal::cli {

namespace {

/// Answers in the engine's stead, and notes what it was asked for.
class Rehearsed {
 public:
  explicit Rehearsed(Engine& engine) : engine_(engine) {}

  Result<std::string> change(const std::string& method, const std::string& path, const std::string& body) {
    const std::vector<std::string> parts = split(path.substr(0, path.find('?')), '/');
    if (parts.size() < 3)
      return fail(Code::kUnsupported, method + " " + path + ": this request is not supported in a preview");
    const std::string kind = parts[1].substr(0, parts[1].size() - 1), &id = parts[2];
    if (method == "DELETE") {
      TRY(const Json there, engine_.get("/" + parts[1] + "/" + id));
      note("remove", kind, text_at(there, {"Spec", "Name"}));
      return "";
    }
    TRY(const Json wish, parse_json(body));
    if (id != "create") return update(parts[1], kind, id, wish);
    JsonObject& made = note("create", kind, text_at(wish, {"Name"}));
    if (kind == "service") made["image"] = text_at(wish, {"TaskTemplate", "ContainerSpec", "Image"});
    return dump(JsonObject{{"ID", "planned"}});
  }

  JsonArray take() { return std::move(all_); }

 private:
  JsonObject& note(const char* act, const std::string& kind, const std::string& name) {
    all_.push_back(JsonObject{{"act", act}, {"kind", kind}, {"name", name}});
    return all_.back().get_object();
  }

  Result<std::string> update(const std::string& table, const std::string& kind, const std::string& id,
                             const Json& wish) {
    TRY(const Json there, engine_.get("/" + table + "/" + id));
    const std::string name = text_at(wish, {"Name"});
    if (kind != "service") {
      // Nobody is told what is in a secret: the engine compares it when it is deployed.
      const bool is_same = kind == "secret" || text_at(there, {"Spec", "Data"}) == text_at(wish, {"Data"});
      note(is_same ? "keep" : "stuck", kind, name);
      return "{}";
    }
    JsonObject spec = object_at(there, {"Spec"});
    TRYV(name_networks(spec["TaskTemplate"]));
    JsonArray changes;
    for (const compose::Difference& one : compose::differences(spec, wish))
      changes.push_back(JsonObject{{"field", one.field}, {"before", one.before}, {"after", one.after}});
    note(changes.empty() ? "keep" : "update", kind, name)["changes"] = std::move(changes);
    return "{}";
  }

  /// The swarm has a network's id where the file has its name.
  Result<> name_networks(Json& task) {
    Json* all = task.is_object() ? task.get_object().if_contains("Networks") : nullptr;
    if (!all || !all->is_array()) return {};
    for (Json& network : all->get_array()) {
      const std::string id = text_at(network, {"Target"});
      if (!networks_.contains(id)) {
        const auto known = engine_.get("/networks/" + url_encode(id));
        if (!known && known.error().code != Code::kNotFound) return fail(known.error());
        networks_[id] = known ? text_at(*known, {"Name"}) : id;
      }
      if (network.is_object()) network.get_object()["Target"] = networks_[id];
    }
    return {};
  }

  Engine& engine_;
  std::map<std::string, std::string> networks_;  // names by ids
  JsonArray all_;
};

}  // namespace

Result<JsonArray> planned_changes(Session& s, const compose::Project& project,
                                  const std::function<void(const std::string&)>& warn) {
  Rehearsed rehearsed(s.engine);
  compose::StackWish wish{.prunes = true};
  wish.tell = [](const std::string&) {};
  wish.warn = warn;
  const auto done = rehearse_project(
      s, project, wish, [&](const std::string& method, const std::string& path, const std::string& body) {
        return rehearsed.change(method, path, body);
      });
  if (!done) return fail(done.error());
  return rehearsed.take();
}

}  // namespace panal::cli
