// `inspect` of a name that may be anything's.
#include "cli/format/inspect.h"

#include "cli/system/commands.h"

namespace panal::cli {

namespace {

struct ObjectKind {
  std::string_view type, path, suffix;
  bool needs_swarm;
};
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
bool is_elsewhere(const ObjectKind& kind, const Error& error) {
  return error.code == Code::kNotFound || error.code == Code::kUnsupported ||
         (kind.type == "image" && error.code != Code::kUnavailable) ||
         (kind.needs_swarm && error.code == Code::kUnavailable) ||
         error.message.contains("is not a swarm manager");
}

}  // namespace

Result<int> inspect_anything(Session& s) {
  const std::string type = s.args.get("type");
  bool known = type.empty();
  for (const ObjectKind& kind : kKinds) known |= kind.type == type;
  if (!known) return fail(Code::kInvalid, "\"" + type + "\" is not a valid value for --type");
  if (s.args.on("size") && !type.empty() && type != "container")
    complain("WARNING: --size ignored for " + type + "s");
  return inspect(s, [&](const std::string& name) -> Result<Json> {
    for (const ObjectKind& kind : kKinds) {
      if (!type.empty() && type != kind.type) continue;
      const bool with_size = s.args.on("size") && kind.type == "container";
      auto found = s.engine.get(std::string(kind.path) + url_encode(name) + std::string(kind.suffix) +
                                (with_size ? "?size=1" : ""));
      if (found || !type.empty() || !is_elsewhere(kind, found.error())) return found;
    }
    return fail(Code::kNotFound, "Error: No such " + (type.empty() ? "object" : type) + ": " + name);
  });
}

}  // namespace panal::cli
