#include "compose/stack/change_values.h"

#include <algorithm>

#include "base/json_path.h"
#include "compose/stack/export.h"

namespace panal::compose {

namespace {

using Entries = std::map<std::string, std::string>;

// Only these fields are shown with their values.
constexpr std::string_view kPublicFields[] = {"cap_add",
                                              "cap_drop",
                                              "deploy.endpoint_mode",
                                              "deploy.placement",
                                              "deploy.replicas",
                                              "hostname",
                                              "deploy.resources",
                                              "deploy.restart_policy",
                                              "deploy.rollback_config",
                                              "deploy.update_config",
                                              "init",
                                              "extra_hosts",
                                              "networks",
                                              "oom_score_adj",
                                              "ports",
                                              "read_only",
                                              "security_opt",
                                              "stdin_open",
                                              "stop_grace_period",
                                              "stop_signal",
                                              "sysctls",
                                              "tty",
                                              "ulimits",
                                              "user",
                                              "working_dir"};

Json field_of(const JsonObject& service, const std::string& field) {
  Json value = service;
  for (const std::string& key : split(field, '.')) {
    const Json* member = find_at(value, {key});
    value = member ? Json(*member) : Json();
  }
  return value;
}

// Returns YAML's flow style, without quotes.
std::string flow_text(const Json& value) {
  std::vector<std::string> parts;
  for (const Json& item : array_at(value, {})) parts.push_back(flow_text(item));
  for (const auto& [key, member] : object_at(value, {}))
    parts.push_back(std::string(key) + (member == JsonObject{} ? "" : ": " + flow_text(member)));
  if (value.is_array()) return "[" + join(parts, ", ") + "]";
  if (value.is_double()) return std::to_string(value.get_double());
  return value.is_object() ? "{" + join(parts, ", ") + "}" : string_at(value, {});
}

// Returns the items of a field that is compared item by item, or none for another field.
Entries entries_of(const Json& spec, const std::string& field) {
  Json remainder = spec;
  const ContainerSpec container = take_service_spec(remainder).task.container;
  Entries out;
  if (field == "labels" || field == "deploy.labels")
    return string_map_at(field_of(export_service(spec), field), {});
  if (field == "environment")
    for (const std::string& variable : container.env) out[variable.substr(0, variable.find('='))] = variable;
  if (field == "secrets" || field == "configs")
    for (const NamedReference& r : field == "secrets" ? container.secrets : container.configs)
      out[r.name] += join(std::vector{r.id, r.file_name, r.uid, r.gid, std::to_string(r.mode)}, " ");
  if (field == "volumes")
    for (const Json& mount : array_at(spec, {"TaskTemplate", "ContainerSpec", "Mounts"})) {
      const std::string source = string_at(mount, {"Source"});
      out[(source.empty() ? "" : source + ":") + string_at(mount, {"Target"})] = dump(mount);
    }
  return out;
}

std::string describe_entries(const Entries& before, const Entries& after) {
  std::vector<std::string> added, changed, removed, parts;
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old == before.end() || old->second != value) (old == before.end() ? added : changed).push_back(name);
  }
  for (const auto& [name, value] : before)
    if (!after.contains(name)) removed.push_back(name);
  for (const auto& [verb, names] :
       {std::pair{"added ", &added}, {"changed ", &changed}, {"removed ", &removed}})
    if (!names->empty()) parts.push_back(verb + join(*names, ", "));
  return join(parts, "; ");
}

// Shows digests only if the names are equal, and then only their first digits.
std::optional<FieldChange> image_change(const Json& before, const Json& after) {
  constexpr size_t kShortDigestLength = std::string_view("@sha256:").size() + 12;
  const std::string old_image = string_at(before, {"TaskTemplate", "ContainerSpec", "Image"});
  const std::string new_image = string_at(after, {"TaskTemplate", "ContainerSpec", "Image"});
  if (old_image == new_image) return std::nullopt;
  const std::string old_name = old_image.substr(0, old_image.find('@'));
  const std::string new_name = new_image.substr(0, new_image.find('@'));
  if (old_name != new_name) return FieldChange{"image", old_name, new_name};
  const size_t length = old_name.size() + kShortDigestLength;
  return FieldChange{"image", old_image.substr(0, length), new_image.substr(0, length)};
}

}  // namespace

std::vector<FieldChange> describe_spec_changes(const Json& before, const Json& after) {
  const JsonObject old_service = export_service(before), new_service = export_service(after);
  std::vector<FieldChange> changes = diff_service_specs(before, after);
  std::erase_if(changes, [](const FieldChange& change) { return change.field == "image"; });
  for (FieldChange& change : changes) {
    change.detail = describe_entries(entries_of(before, change.field), entries_of(after, change.field));
    if (std::ranges::count(kPublicFields, change.field) == 0) continue;
    change.before = flow_text(field_of(old_service, change.field));
    change.after = flow_text(field_of(new_service, change.field));
  }
  if (auto image = image_change(before, after)) changes.insert(changes.begin(), std::move(*image));
  return changes;
}

}  // namespace panal::compose
