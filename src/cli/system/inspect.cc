// Implements `panal inspect`, which looks up a name among all object types.
#include "cli/format/inspect.h"

#include "cli/system/commands.h"

namespace panal::cli {

namespace {

// An object type and its inspect endpoint, which is `path`, the object's name and `suffix`.
struct ObjectKind {
  std::string_view type, path, suffix;
  bool needs_swarm;
};
// The types are tried in this order. insertDefaults makes the daemon fill in a spec's default values.
constexpr ObjectKind kKinds[] = {
    {"container", "/containers/", "/json", false},
    {"image", "/images/", "/json", false},
    {"network", "/networks/", "", false},
    {"volume", "/volumes/", "", false},
    {"service", "/services/", "?insertDefaults=true", true},
    {"task", "/tasks/", "", true},
    {"node", "/nodes/", "", true},
    {"secret", "/secrets/", "", true},
    {"config", "/configs/", "", true},
};

// Whether the search continues with the next object type. A name can be invalid for one type, as "Data" is
// for an image, and a node that is not a manager has no swarm objects.
bool should_try_next_kind(const ObjectKind& kind, const Error& error) {
  return error.code == Code::kNotFound || error.code == Code::kUnsupported ||
         (kind.type == "image" && error.code != Code::kUnavailable) ||
         (kind.needs_swarm && error.code == Code::kUnavailable) || error.is(client::kNotSwarmManager);
}

}  // namespace

Result<int> inspect_any_object(Session& session) {
  const bool has_node = session.args.has("node");
  const std::string type = has_node && !session.args.has("type") ? "container" : session.args.get("type");
  if (has_node && type != "container") return fail(Code::kInvalid, "--node applies only to containers");
  bool is_valid_type = type.empty();
  for (const ObjectKind& kind : kKinds) is_valid_type |= kind.type == type;
  if (!is_valid_type) return fail(Code::kInvalid, "\"" + type + "\" is not a valid value for --type");
  if (session.args.get_bool("size") && !type.empty() && type != "container")
    print_error("WARNING: --size ignored for " + type + "s");
  return run_inspect(session, [&](const std::string& name) -> Result<Json> {
    for (const ObjectKind& kind : kKinds) {
      if (!type.empty() && type != kind.type) continue;
      const bool with_size = session.args.get_bool("size") && kind.type == "container";
      auto found = session.client.get(std::string(kind.path) + url_encode(name) + std::string(kind.suffix) +
                                      (with_size ? "?size=1" : ""));
      if (found || !type.empty() || !should_try_next_kind(kind, found.error())) return found;
    }
    return fail(Code::kNotFound, "Error: No such " + (type.empty() ? "object" : type) + ": " + name);
  });
}

}  // namespace panal::cli
