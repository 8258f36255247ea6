#include "cli/ui/viewer/filter.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/json.h"

namespace panal::cli {

namespace {

struct Field {
  std::string_view name;
  std::span<const Field> below = {};  // of the object, or of each object in the list; none: plain values
};

constexpr Field kNode[] = {{"id"},    {"name"},         {"role"},    {"leader"}, {"reachable"},
                           {"state"}, {"availability"}, {"address"}, {"cpus"},   {"memory"},
                           {"os"},    {"arch"},         {"engine"},  {"since"}};
constexpr Field kPort[] = {{"published"}, {"target"}, {"protocol"}, {"mode"}};
constexpr Field kUpdate[] = {{"state"},  {"started"}, {"completed"},   {"done"},
                             {"failed"}, {"total"},   {"image_before"}};
constexpr Field kService[] = {{"id"},      {"name"},         {"stack"},    {"mode"},           {"wanted"},
                              {"running"}, {"completed"},    {"total"},    {"image"},          {"created"},
                              {"updated"}, {"ports", kPort}, {"networks"}, {"update", kUpdate}};
constexpr Field kObstacle[] = {{"node"}, {"reason"}, {"what"}, {"free"}, {"needed"}};
constexpr Field kWhy[] = {{"code"}, {"node"}, {"until"}, {"more"}, {"nodes", kObstacle}};
constexpr Field kTask[] = {{"id"},     {"service"}, {"slot"},     {"node"},  {"state"},
                           {"wanted"}, {"since"},   {"created"},  {"image"}, {"container"},
                           {"health"}, {"exit"},    {"why", kWhy}};
constexpr Field kNetwork[] = {{"id"}, {"name"}, {"driver"}, {"scope"}, {"subnet"}, {"ingress"}};
constexpr Field kGone[] = {{"nodes"}, {"services"}, {"tasks"}, {"networks"}};
constexpr Field kCluster[] = {{"id"}, {"name"}};
constexpr Field kLine[] = {{"all"},          {"now"},
                           {"me"},           {"swarm"},
                           {"managers"},     {"cluster", kCluster},
                           {"nodes", kNode}, {"services", kService},
                           {"tasks", kTask}, {"networks", kNetwork},
                           {"gone", kGone}};

bool is_plain(const Json& value) { return !value.is_object() && !value.is_array(); }

/// The words for what the page tells by itself; others may repeat a command line.
std::string_view known_error(std::string_view error) {
  constexpr std::array<std::string_view, 2> kKnown = {"out of memory", "unhealthy"};
  const auto found =
      std::ranges::find_if(kKnown, [&](std::string_view words) { return error.contains(words); });
  return found == kKnown.end() ? "" : *found;
}

/// "what" quotes the service's spec, such as a constraint on node labels. Only a port number is public.
void hide_requirement(JsonObject& obstacle) {
  const Json* reason = obstacle.if_contains("reason");
  if ((reason && str(*reason) == "port") || obstacle.erase("what") == 0) return;
  obstacle["reason"] = "other";  // The web UI's text for the real reason needs "what".
}

JsonObject only(const JsonObject& object, std::span<const Field> fields);

/// Null: nothing of it may be seen.
Json only(const Json& value, const Field& field) {
  if (value.is_array()) {
    JsonArray out;
    for (const Json& one : value.get_array())
      if (Json kept = one.is_array() ? Json() : only(one, field); !kept.is_null())
        out.push_back(std::move(kept));
    return out;
  }
  if (is_plain(value) == field.below.empty())
    return is_plain(value) ? value : only(value.get_object(), field.below);
  return nullptr;
}

JsonObject only(const JsonObject& object, std::span<const Field> fields) {
  JsonObject out;
  for (const Field& field : fields) {
    const Json* found = object.if_contains(field.name);
    if (Json kept = found ? only(*found, field) : Json(); !kept.is_null()) out[field.name] = std::move(kept);
  }
  if (fields.data() == kObstacle) hide_requirement(out);
  const Json* error = fields.data() == kTask ? object.if_contains("error") : nullptr;
  const std::string known(known_error(error ? str(*error) : ""));
  if (!known.empty()) out["error"] = known;
  return out;
}

}  // namespace

std::string line_for_viewers(std::string_view line) {
  const auto json = parse_json(line);
  return json && json->is_object() ? dump(only(json->get_object(), kLine)) + "\n" : "";
}

std::string ViewersRows::take(std::string_view piece) {
  std::string out;
  rest_ += piece;
  size_t begin = 0;
  for (size_t end = rest_.find('\n'); end != rest_.npos; end = rest_.find('\n', begin)) {
    out += line_for_viewers(std::string_view(rest_).substr(begin, end - begin));
    begin = end + 1;
  }
  rest_.erase(0, begin);
  return out;
}

}  // namespace panal::cli
