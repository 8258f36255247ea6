#include "cli/ui/viewer/filter.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/json.h"

namespace panal::cli {

namespace {

struct AllowedField {
  std::string_view name;
  std::span<const AllowedField> children = {};  // the allowed fields of an object; empty for scalars
};

constexpr AllowedField kNode[] = {{"id"},    {"name"},         {"role"},    {"leader"}, {"reachable"},
                                  {"state"}, {"availability"}, {"address"}, {"cpus"},   {"memory"},
                                  {"os"},    {"arch"},         {"engine"},  {"since"}};
constexpr AllowedField kPort[] = {{"published"}, {"target"}, {"protocol"}, {"mode"}};
constexpr AllowedField kUpdate[] = {{"state"},  {"started"}, {"completed"},   {"done"},
                                    {"failed"}, {"total"},   {"image_before"}};
constexpr AllowedField kService[] = {
    {"id"},    {"name"},  {"stack"},   {"mode"},    {"wanted"},       {"running"},  {"completed"},
    {"total"}, {"image"}, {"created"}, {"updated"}, {"ports", kPort}, {"networks"}, {"update", kUpdate}};
constexpr AllowedField kObstacle[] = {{"node"}, {"reason"}, {"what"}, {"free"}, {"needed"}};
constexpr AllowedField kExplanation[] = {{"code"}, {"node"}, {"until"}, {"more"}, {"nodes", kObstacle}};
constexpr AllowedField kTask[] = {
    {"id"},      {"service"}, {"slot"},      {"node"},   {"state"}, {"wanted"},           {"since"},
    {"created"}, {"image"},   {"container"}, {"health"}, {"exit"},  {"why", kExplanation}};
constexpr AllowedField kNetwork[] = {{"id"}, {"name"}, {"driver"}, {"scope"}, {"subnet"}, {"ingress"}};
constexpr AllowedField kRemoved[] = {{"nodes"}, {"services"}, {"tasks"}, {"networks"}};
constexpr AllowedField kCluster[] = {{"id"}, {"name"}};
constexpr AllowedField kPathProblem[] = {{"receiver"}, {"sender"}, {"port"}};
constexpr AllowedField kPaths[] = {{"problems", kPathProblem}};
constexpr AllowedField kListedProblem[] = {{"check"}, {"kind"}, {"node"}, {"service"}, {"since"}, {"hint"}};
constexpr AllowedField kHostUsage[] = {{"CPUPercent"},      {"CPUs"},      {"MemoryBytes"},
                                       {"UsedMemoryBytes"}, {"DiskBytes"}, {"UsedDiskBytes"}};
constexpr AllowedField kStatusNode[] = {{"ID"}, {"Name"}, {"Role"}, {"State"}, {"Usage", kHostUsage}};
constexpr AllowedField kStatusWorkload[] = {{"Type"},  {"ID"},     {"Name"},    {"Image"},   {"Group"},
                                            {"State"}, {"Reason"}, {"Working"}, {"Desired"}, {"NodeID"},
                                            {"Node"},  {"TaskID"}, {"ExitCode"}};
// The name of a site comes from a label, so viewers see only its workload.
constexpr AllowedField kStatusSite[] = {{"Workload"}, {"State"}};
constexpr AllowedField kStatusProtection[] = {{"Name"}, {"State"}};
constexpr AllowedField kStatusProblem[] = {{"Check"}, {"Kind"}, {"Node"}, {"Since"}};
// The lowercase fields are those of GET /panal/changes, and the others those of GET /panal/status.
constexpr AllowedField kLine[] = {{"all"},
                                  {"now"},
                                  {"me"},
                                  {"swarm"},
                                  {"managers"},
                                  {"cluster", kCluster},
                                  {"nodes", kNode},
                                  {"services", kService},
                                  {"tasks", kTask},
                                  {"networks", kNetwork},
                                  {"paths", kPaths},
                                  {"problems", kListedProblem},
                                  {"gone", kRemoved},
                                  {"Nodes", kStatusNode},
                                  {"OmittedNodes"},
                                  {"Workloads", kStatusWorkload},
                                  {"OmittedWorkloads"},
                                  {"Sites", kStatusSite},
                                  {"OmittedSites"},
                                  {"Protection", kStatusProtection},
                                  {"ThisNodeOnly"},
                                  {"Problems", kStatusProblem},
                                  {"Hints", kStatusProblem}};

bool is_scalar(const Json& value) { return !value.is_object() && !value.is_array(); }

// Returns the well-known phrase in a task error, if any. The rest of the message may quote a command line.
std::string_view public_error(std::string_view error) {
  constexpr std::array<std::string_view, 2> kPublicErrors = {"out of memory", "unhealthy"};
  const auto found =
      std::ranges::find_if(kPublicErrors, [&](std::string_view phrase) { return error.contains(phrase); });
  return found == kPublicErrors.end() ? "" : *found;
}

// An obstacle says why one node cannot run a task. Its field "what" quotes the service's spec, such as a
// constraint on node labels, so it is removed unless it is a port number.
void hide_requirement(JsonObject& obstacle) {
  const Json* reason = obstacle.if_contains("reason");
  if ((reason && str(*reason) == "port") || obstacle.erase("what") == 0) return;
  obstacle["reason"] = "other";  // The web UI's text for the real reason needs "what".
}

JsonObject keep_allowed(const JsonObject& object, std::span<const AllowedField> fields);

// Returns the part of one field's value that the allowlist permits, or null if there is none. An array is
// filtered element by element.
Json keep_allowed(const Json& value, const AllowedField& field) {
  if (value.is_array()) {
    JsonArray out;
    for (const Json& element : value.get_array())
      if (Json kept = element.is_array() ? Json() : keep_allowed(element, field); !kept.is_null())
        out.push_back(std::move(kept));
    return out;
  }
  // The value must have the expected shape: a scalar for a field without children, and otherwise an object.
  if (is_scalar(value) == field.children.empty())
    return is_scalar(value) ? value : keep_allowed(value.get_object(), field.children);
  return nullptr;
}

JsonObject keep_allowed(const JsonObject& object, std::span<const AllowedField> fields) {
  JsonObject out;
  for (const AllowedField& field : fields) {
    const Json* found = object.if_contains(field.name);
    if (Json kept = found ? keep_allowed(*found, field) : Json(); !kept.is_null())
      out[field.name] = std::move(kept);
  }
  // The address of `fields` identifies the kind of object. Two kinds have text that is only partly public.
  if (fields.data() == kObstacle) hide_requirement(out);
  const Json* error = fields.data() == kTask ? object.if_contains("error") : nullptr;
  const std::string error_text(public_error(error ? str(*error) : ""));
  if (!error_text.empty()) out["error"] = error_text;
  return out;
}

}  // namespace

std::string filter_viewer_line(std::string_view line) {
  const auto json = parse_json(line);
  return json && json->is_object() ? dump(keep_allowed(json->get_object(), kLine)) + "\n" : "";
}

std::string ViewerFilter::feed(std::string_view chunk) {
  std::string out;
  partial_line_ += chunk;
  size_t begin = 0;
  for (size_t end = partial_line_.find('\n'); end != partial_line_.npos;
       end = partial_line_.find('\n', begin)) {
    out += filter_viewer_line(std::string_view(partial_line_).substr(begin, end - begin));
    begin = end + 1;
  }
  partial_line_.erase(0, begin);
  return out;
}

std::string ViewerFilter::finish() { return filter_viewer_line(std::exchange(partial_line_, {})); }

}  // namespace panal::cli
