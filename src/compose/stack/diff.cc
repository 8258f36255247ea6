#include "compose/stack/diff.h"

#include <algorithm>

#include "base/json_path.h"
#include "compose/stack/canonical.h"
#include "model/cluster_json.h"

namespace panal::compose {
namespace {

struct SpecField {
  std::string_view path;  // in the service spec
  std::string_view field;
};
// The first match wins, so single labels come before "Labels".
constexpr SpecField kSpecFields[] = {
    {"Labels.com.docker.stack.image", "image"},
    {"Labels.panal.devices", "devices"},
    {"Labels.panal.gpus", "gpus"},
    {"Labels.panal.device-cgroup-rules", "device_cgroup_rules"},
    {"Labels.panal.privileged", "privileged"},
    {"Mode.Replicated.Replicas", "deploy.replicas"},
    {"EndpointSpec.Ports", "ports"},
    {"EndpointSpec.Mode", "deploy.endpoint_mode"},
    {"TaskTemplate.Networks", "networks"},
    {"TaskTemplate.LogDriver", "logging"},
    {"TaskTemplate.ContainerSpec.Command", "entrypoint"},
    {"TaskTemplate.ContainerSpec.Args", "command"},
    {"TaskTemplate.ContainerSpec.Env", "environment"},
    {"TaskTemplate.ContainerSpec.Mounts", "volumes"},
    {"TaskTemplate.ContainerSpec.Dir", "working_dir"},
    {"TaskTemplate.ContainerSpec.OpenStdin", "stdin_open"},
    {"TaskTemplate.ContainerSpec.Groups", "group_add"},
    {"TaskTemplate.ContainerSpec.CapabilityAdd", "cap_add"},
    {"TaskTemplate.ContainerSpec.CapabilityDrop", "cap_drop"},
    {"TaskTemplate.ContainerSpec.Hosts", "extra_hosts"},
    {"TaskTemplate.ContainerSpec.DNSConfig", "dns"},
    {"TaskTemplate.ContainerSpec.Privileges", "security_opt"},
};

using ValuesByPath = std::map<std::string, std::string>;

// Flattens a spec into values by dotted path, without zero values. A list counts as one value.
void collect_values(const Json& value, const std::string& path, ValuesByPath& out) {
  if (!value.is_object() && !is_blank(value)) out[path] += string_at(value, {});
  for (const auto& [key, inner] : object_at(value, {}))
    collect_values(inner, (path.empty() ? "" : path + ".") + std::string(key), out);
}

// Returns the values that come from the file. The image is compared through its label.
ValuesByPath values_of(const Json& json) {
  CanonicalSpec canonical = canonical_spec(json);
  canonical.spec.name.clear();
  canonical.spec.task.force_update = 0;
  canonical.spec.task.container.isolation.clear();
  ValuesByPath values;
  collect_values(to_json(canonical.spec), "", values);
  collect_values(canonical.unknown, "", values);
  return values;
}

std::string to_snake_case(const std::string& key) {
  std::string out;
  for (size_t i = 0; i < key.size(); ++i) {
    if (i > 0 && std::isupper(static_cast<unsigned char>(key[i])) &&
        std::islower(static_cast<unsigned char>(key[i - 1])))
      out += '_';
    out += key[i];
  }
  return lower(out);
}

// Returns the Compose field that a dotted path of the service spec comes from. Unless kSpecFields lists it,
// the field has the member's name, and is in `deploy` if the member is not one of the container.
std::string compose_field_of(const std::string& path) {
  for (const SpecField& mapping : kSpecFields)
    if (path == mapping.path || path.starts_with(std::string(mapping.path) + "."))
      return std::string(mapping.field);
  const std::vector<std::string> keys = split(path, '.');
  if (path.starts_with("TaskTemplate.ContainerSpec.")) return to_snake_case(keys[2]);
  return "deploy." + to_snake_case(keys[path.starts_with("TaskTemplate.") ? 1 : 0]);
}

}  // namespace

std::vector<FieldChange> diff_service_specs(const Json& before, const Json& after) {
  ValuesByPath old_values = values_of(before);
  ValuesByPath new_values = values_of(after);
  ValuesByPath paths = old_values;
  paths.insert(new_values.begin(), new_values.end());
  std::vector<FieldChange> out;
  for (const auto& [path, ignored] : paths) {
    FieldChange change{compose_field_of(path), old_values[path], new_values[path]};
    if (change.before == change.after) continue;
    if (change.field != "image" && change.field != "deploy.replicas") change.before = change.after = "";
    // Several paths can belong to one Compose field, which is reported once.
    const bool is_new = std::ranges::find(out, change.field, &FieldChange::field) == out.end();
    if (is_new) out.push_back(std::move(change));
  }
  // The image and the replica count come first, because users look for them most.
  std::ranges::stable_partition(out, [](const FieldChange& entry) {
    return entry.field == "image" || entry.field == "deploy.replicas";
  });
  return out;
}

}  // namespace panal::compose
