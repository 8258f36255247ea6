#include "compose/stack/diff.h"

#include <algorithm>

#include "base/text.h"
#include "compose/stack/canonical.h"

namespace panal::compose {
namespace {

struct SpecField {
  std::string_view path;  // in the service spec
  std::string_view field;
};
constexpr SpecField kSpecFields[] = {
    {"Labels.com.docker.stack.image", "image"},
    {"Labels.panal.devices", "devices"},
    {"Labels.panal.gpus", "gpus"},
    {"Labels.panal.device-cgroup-rules", "device_cgroup_rules"},
    {"Labels.panal.privileged", "privileged"},
    {"Mode", "deploy.mode"},
    {"EndpointSpec.Ports", "ports"},
    {"EndpointSpec.Mode", "deploy.endpoint_mode"},
    {"UpdateConfig", "deploy.update_config"},
    {"RollbackConfig", "deploy.rollback_config"},
    {"Labels", "deploy.labels"},
    {"TaskTemplate.Networks", "networks"},
    {"TaskTemplate.Resources", "deploy.resources"},
    {"TaskTemplate.RestartPolicy", "deploy.restart_policy"},
    {"TaskTemplate.Placement", "deploy.placement"},
    {"TaskTemplate.LogDriver", "logging"},
    {"TaskTemplate.ContainerSpec.Command", "entrypoint"},
    {"TaskTemplate.ContainerSpec.Args", "command"},
    {"TaskTemplate.ContainerSpec.Env", "environment"},
    {"TaskTemplate.ContainerSpec.Mounts", "volumes"},
    {"TaskTemplate.ContainerSpec.Secrets", "secrets"},
    {"TaskTemplate.ContainerSpec.Configs", "configs"},
    {"TaskTemplate.ContainerSpec.Healthcheck", "healthcheck"},
    {"TaskTemplate.ContainerSpec.Labels", "labels"},
    {"TaskTemplate.ContainerSpec.Hostname", "hostname"},
    {"TaskTemplate.ContainerSpec.User", "user"},
    {"TaskTemplate.ContainerSpec.Dir", "working_dir"},
    {"TaskTemplate.ContainerSpec.TTY", "tty"},
    {"TaskTemplate.ContainerSpec.OpenStdin", "stdin_open"},
    {"TaskTemplate.ContainerSpec.ReadOnly", "read_only"},
    {"TaskTemplate.ContainerSpec.StopSignal", "stop_signal"},
    {"TaskTemplate.ContainerSpec.StopGracePeriod", "stop_grace_period"},
    {"TaskTemplate.ContainerSpec.Groups", "group_add"},
    {"TaskTemplate.ContainerSpec.CapabilityAdd", "cap_add"},
    {"TaskTemplate.ContainerSpec.CapabilityDrop", "cap_drop"},
    {"TaskTemplate.ContainerSpec.Sysctls", "sysctls"},
    {"TaskTemplate.ContainerSpec.Hosts", "extra_hosts"},
    {"TaskTemplate.ContainerSpec.DNSConfig", "dns"},
    {"TaskTemplate.ContainerSpec.Init", "init"},
    {"TaskTemplate.ContainerSpec.Ulimits", "ulimits"},
    {"TaskTemplate.ContainerSpec.OomScoreAdj", "oom_score_adj"},
    {"TaskTemplate.ContainerSpec.Privileges", "security_opt"},
};
// These paths do not come from the file. The requested image is compared through its label, because the spec
// has the digest and platforms from the registry.
constexpr std::string_view kIgnoredSpecPaths[] = {"Name",
                                                  "TaskTemplate.ForceUpdate",
                                                  "TaskTemplate.Runtime",
                                                  "TaskTemplate.ContainerSpec.Image",
                                                  "TaskTemplate.ContainerSpec.Isolation",
                                                  "TaskTemplate.Placement.Platforms"};

// Returns true for null, false, 0 and an empty string, list or object, which all count as an omitted field.
bool is_zero_json(const Json& value) {
  if (value.is_null()) return true;
  if (value.is_string()) return value.get_string().empty();
  if (value.is_bool()) return !value.get_bool();
  if (value.is_number()) return value.to_number<double>() == 0;
  if (value.is_array()) return value.get_array().empty();
  return value.get_object().empty();
}

// The values that the swarm fills in for omitted fields.
constexpr std::pair<std::string_view, std::string_view> kSwarmDefaults[] = {
    {"EndpointSpec.Mode", "vip"},
    {"UpdateConfig.FailureAction", "pause"},
    {"UpdateConfig.Monitor", "5000000000"},
    {"UpdateConfig.Order", "stop-first"},
    {"RollbackConfig.FailureAction", "pause"},
    {"RollbackConfig.Monitor", "5000000000"},
    {"RollbackConfig.Order", "stop-first"},
    {"TaskTemplate.RestartPolicy.Condition", "any"},
    {"TaskTemplate.RestartPolicy.Delay", "5000000000"},
};

// Returns a text that is equal for equal content: empty members are omitted, and keys are sorted.
std::string comparable_text(const Json& value) {
  if (value.is_string()) return std::string(value.get_string());
  std::string out;
  if (value.is_array()) {
    for (const Json& item : value.get_array()) out += comparable_text(item) + "\n";
    return out;
  }
  if (!value.is_object()) return dump(value);
  std::map<std::string, std::string> members;
  for (const auto& [key, member] : value.get_object())
    if (!is_zero_json(member)) members[std::string(key)] = comparable_text(member);
  for (const auto& [key, text] : members) out += key + ": " + text + "\n";
  return out;
}

using ValuesByPath = std::map<std::string, std::string>;

// Flattens a spec into values by dotted path. A list counts as one value, because its order matters. Zero
// values, ignored paths and the swarm's defaults are left out.
void collect_values(const Json& value, const std::string& path, ValuesByPath& out) {
  if (is_zero_json(value) || std::ranges::find(kIgnoredSpecPaths, path) != std::end(kIgnoredSpecPaths))
    return;
  if (!value.is_object()) {
    const std::string text = comparable_text(value);
    const std::pair<std::string_view, std::string_view> entry{path, text};
    if (std::ranges::find(kSwarmDefaults, entry) == std::end(kSwarmDefaults)) out[path] = text;
    return;
  }
  for (const auto& [key, inner] : value.get_object())
    collect_values(inner, (path.empty() ? "" : path + ".") + std::string(key), out);
}

// Returns the Compose field that a dotted path of the service spec comes from. The first match in kSpecFields
// wins, so that table lists single labels before "Labels". A path without a Compose field is returned as it
// is.
std::string compose_field_of(const std::string& path) {
  if (path == "Mode.Replicated.Replicas") return "deploy.replicas";
  for (const SpecField& mapping : kSpecFields)
    if (path == mapping.path || path.starts_with(std::string(mapping.path) + "."))
      return std::string(mapping.field);
  return path;
}

std::string value_at(const ValuesByPath& values, const std::string& path) {
  const auto found = values.find(path);
  return found == values.end() ? "" : found->second;
}

}  // namespace

std::vector<FieldChange> diff_service_specs(const Json& before, const Json& after) {
  ValuesByPath old_values, new_values;
  collect_values(canonical_spec(before), "", old_values);
  collect_values(canonical_spec(after), "", new_values);
  ValuesByPath paths = old_values;
  paths.insert(new_values.begin(), new_values.end());
  std::vector<FieldChange> out;
  for (const auto& [path, ignored] : paths) {
    FieldChange change{compose_field_of(path), value_at(old_values, path), value_at(new_values, path)};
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
