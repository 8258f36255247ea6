#include "cli/compose/swarm/plan.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/json_path.h"
#include "compose/stack/change_values.h"

namespace panal::compose {

using Action = PlannedChange::Action;

static constexpr const char* kActionNames[] = {"create", "update", "keep", "remove"};
static constexpr size_t kMaxListedTasks = 10;

static std::string describe_volume_options(const Json& volume, std::string_view side) {
  std::string text;
  for (const auto& [key, value] : string_map_at(volume, {side}))
    text += (text.empty() ? "" : " ") + key + "=" + value;
  return text;
}

PlannedChange read_service_change(const Json& json) {
  const Json *before = find_at(json, {"Before"}), *after = find_at(json, {"After"});
  PlannedChange change{.kind = "service", .name = string_at(json, {"Name"})};
  change.runs_job = bool_at(json, {"RunsJob"});
  if (before) change.spec_before = *before;
  if (after) change.spec_after = *after;
  if (before && after) change.fields = describe_spec_changes(*before, *after);
  for (const Json& volume : array_at(json, {"Volumes"}))
    change.fields.push_back({"volumes." + string_at(volume, {"Name"}) + ".driver_opts",
                             describe_volume_options(volume, "Before"),
                             describe_volume_options(volume, "After")});
  if (!before || !after) {
    change.action = after ? Action::kCreate : Action::kRemove;
    if (after)
      change.image = split(string_at(*after, {"TaskTemplate", "ContainerSpec", "Image"}) + "@", '@')[0];
    return change;
  }
  if (find_at(json, {"Restarts"})) change.restarts = strings_at(json, {"Restarts"});
  const bool restarts = change.restarts && !change.restarts->empty();
  change.action = change.fields.empty() && !restarts && !change.runs_job ? Action::kKeep : Action::kUpdate;
  return change;
}

Plan diff_revisions(const JsonArray& before, const JsonArray& after) {
  std::map<std::string, JsonObject> by_name;
  for (const Json& spec : before) by_name[string_at(spec, {"Name"})]["Before"] = spec;
  for (const Json& spec : after) by_name[string_at(spec, {"Name"})]["After"] = spec;
  Plan plan;
  for (auto& [name, change] : by_name) {
    change["Name"] = name;
    plan.push_back(read_service_change(change));
  }
  return plan;
}

static bool is_unchanged(const PlannedChange& change) {
  return change.action == Action::kKeep && change.error.empty();
}

bool changes_nothing(const Plan& plan) { return std::ranges::all_of(plan, is_unchanged); }

static std::string describe_field(const FieldChange& change) {
  const auto shown = [](const std::string& value) { return value.empty() ? "(unset)" : value; };
  if (change.before != change.after) return shown(change.before) + " -> " + shown(change.after);
  return change.detail.empty() ? "changed" : change.detail;
}

static std::string describe_restarts(std::vector<std::string> tasks) {
  const size_t count = tasks.size();
  if (count == 0) return "No task restarts.";
  tasks.resize(std::min(count, kMaxListedTasks));
  return fmt::format("Restarts {} task{}: {}{}", count, count == 1 ? "" : "s", join(tasks, ", "),
                     count > tasks.size() ? ", ..." : "");
}

std::vector<std::string> format_plan(const Plan& plan) {
  std::vector<std::string> lines;
  for (const PlannedChange& change : plan) {
    if (is_unchanged(change)) continue;
    const Action action = change.action == Action::kKeep ? Action::kUpdate : change.action;
    lines.push_back(
        fmt::format("{} {} {}", kActionNames[static_cast<size_t>(action)], change.kind, change.name));
    if (!change.image.empty()) lines.push_back("  image: " + change.image);
    for (const FieldChange& field : change.fields)
      lines.push_back("  " + field.field + ": " + describe_field(field));
    if (change.restarts) lines.push_back("  " + describe_restarts(*change.restarts));
    if (change.runs_job) lines.emplace_back("  The job runs.");
    if (!change.error.empty()) lines.push_back("  REJECTED: " + change.error);
  }
  return lines;
}

JsonArray plan_json(const Plan& plan) {
  JsonArray out;
  for (const PlannedChange& change : plan) {
    // "stuck" is a secret or a config whose content the daemon refuses to change.
    const bool is_stuck =
        change.kind != "service" && change.action == Action::kUpdate && !change.error.empty();
    JsonObject entry{{"act", is_stuck ? "stuck" : kActionNames[static_cast<size_t>(change.action)]},
                     {"kind", change.kind},
                     {"name", change.name}};
    if (!change.image.empty()) entry["image"] = change.image;
    JsonArray fields;
    for (const auto& [field, before, after, detail] : change.fields) {
      JsonObject item{{"field", field}, {"before", before}, {"after", after}};
      if (!detail.empty()) item["detail"] = detail;
      fields.push_back(std::move(item));
    }
    const bool exists = change.action == Action::kUpdate || change.action == Action::kKeep;
    if (change.kind == "service" && exists) entry["changes"] = std::move(fields);
    if (change.restarts) entry["restarts"] = to_json(*change.restarts);
    if (change.runs_job) entry["runs_job"] = true;
    if (!change.error.empty()) entry["error"] = change.error;
    out.push_back(std::move(entry));
  }
  return out;
}

}  // namespace panal::compose
