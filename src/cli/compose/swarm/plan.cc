#include "cli/compose/swarm/plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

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
  change.obstacle = string_at(json, {"Obstacle"});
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

// Adds the secrets and configs whose new content shows in no service.
static void add_content_changes(const std::vector<std::string>& names, Plan& plan) {
  std::set<std::string> mounted;
  for (const PlannedChange& change : plan)
    for (const auto& [list, key] : {std::pair("Secrets", "SecretName"), std::pair("Configs", "ConfigName")})
      for (const Json& reference : array_at(change.spec_after, {"TaskTemplate", "ContainerSpec", list}))
        if (change.action != Action::kKeep) mounted.insert(string_at(reference, {key}));
  for (const std::string& name : names)
    if (!mounted.contains(name))
      plan.push_back(
          {.action = Action::kUpdate, .kind = "secret", .name = name, .fields = {{.field = "content"}}});
}

static void add_home_changes(const JsonArray& changes, Plan& plan) {
  for (const Json& change : changes) {
    const Json *before = find_at(change, {"Before"}), *after = find_at(change, {"After"});
    PlannedChange& entry = plan.emplace_back(PlannedChange{.action = !before ? Action::kCreate
                                                                     : after ? Action::kUpdate
                                                                             : Action::kRemove,
                                                           .kind = "container",
                                                           .name = string_at(change, {"Name"})});
    if (!before) entry.image = string_at(*after, {"Image"});
    if (!before || !after) continue;
    if (string_at(*before, {"Image"}) != string_at(*after, {"Image"}))
      entry.fields.push_back({"image", string_at(*before, {"Image"}), string_at(*after, {"Image"})});
    else if (string_at(*before, {"ImageID"}) != string_at(*after, {"ImageID"}))
      entry.fields.push_back({.field = "image", .detail = "new content"});
  }
}

Plan read_rollback(const client::StackApi::Rollback& rollback) {
  Plan plan;
  for (const Json& service : rollback.services) {
    PlannedChange& change = plan.emplace_back(read_service_change(service));
    // "No task restarts" would not say whether a command that has finished runs again.
    const std::string condition =
        string_at(change.spec_after, {"TaskTemplate", "RestartPolicy", "Condition"});
    if (change.restarts && change.restarts->empty() && (condition == "none" || condition == "on-failure"))
      change.restarts.reset();
  }
  add_content_changes(rollback.content, plan);
  add_home_changes(rollback.at_home, plan);
  return plan;
}

Result<Plan> diff_revisions(const client::StackApi& stack, const std::string& from, const std::string& to) {
  TRY(const JsonArray before, from.empty() ? JsonArray{} : stack.specs(from));
  TRY(const JsonArray after, stack.specs(to));
  TRY(const Json differences, stack.differences(from, to));
  const std::vector<std::string> different = strings_at(differences, {"Services"});
  std::map<std::string, JsonObject> by_name;
  for (const Json& spec : before) by_name[string_at(spec, {"Name"})]["Before"] = spec;
  for (const Json& spec : after) by_name[string_at(spec, {"Name"})]["After"] = spec;
  Plan plan;
  for (auto& [name, change] : by_name) {
    change["Name"] = name;
    PlannedChange& entry = plan.emplace_back(read_service_change(change));
    if (entry.action != Action::kKeep || std::ranges::count(different, name) == 0) continue;
    entry.action = Action::kUpdate;
    entry.fields.push_back({.field = "hidden values or notation"});
  }
  add_content_changes(strings_at(differences, {"Content"}), plan);
  add_home_changes(array_at(differences, {"AtHome"}), plan);
  return plan;
}

static bool is_unchanged(const PlannedChange& change) {
  return change.action == Action::kKeep && change.error.empty() && change.obstacle.empty();
}

bool changes_nothing(const Plan& plan) { return std::ranges::all_of(plan, is_unchanged); }

std::string describe_field(const FieldChange& change) {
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
    if (change.restarts && change.obstacle.empty())
      lines.push_back("  " + describe_restarts(*change.restarts));
    if (change.runs_job) lines.emplace_back("  The job runs.");
    if (!change.obstacle.empty()) lines.push_back("  CANNOT RUN: " + change.obstacle);
    for (const std::string& line : split(change.error, '\n'))
      if (!line.empty()) lines.push_back("  REJECTED: " + line);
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
    if ((change.kind == "service" || change.kind == "container") && exists)
      entry["changes"] = std::move(fields);
    if (change.restarts) entry["restarts"] = to_json(*change.restarts);
    if (change.runs_job) entry["runs_job"] = true;
    if (!change.error.empty()) entry["error"] = change.error;
    out.push_back(std::move(entry));
  }
  return out;
}

}  // namespace panal::compose
