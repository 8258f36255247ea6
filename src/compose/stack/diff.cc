#include "compose/stack/diff.h"

#include <algorithm>

#include "base/json_path.h"
#include "base/path.h"
#include "compose/stack/privileges.h"
#include "model/cluster_json.h"

namespace panal::compose {

namespace {

// A form of a service spec that is the same for all notations. It is only for comparisons. It lacks the image
// and its platforms, which the client resolves, and the runtime, which the daemon sets.
struct CanonicalSpec {
  ServiceSpec spec;
  Json unknown;  // the members that the model cannot hold
};

// Sorts a list whose order does not count.
template <class T>
void sort_items(std::vector<T>& list) {
  std::ranges::sort(list, {}, encode_json<T>);
}

void make_absolute(std::string& path, const std::string& directory) {
  path = "/" + clean_path(path.starts_with('/') ? path : directory + "/" + path);
}

void normalize_references(std::vector<NamedReference>& references, const std::string& directory) {
  for (NamedReference& reference : references) make_absolute(reference.file_name, directory);
  std::ranges::sort(references, {}, [](const NamedReference& r) { return std::tie(r.file_name, r.name); });
}

void normalize_container(ContainerSpec& container) {
  if (container.isolation == "default") container.isolation.clear();
  if (container.health == HealthConfig{}) container.health.reset();
  std::ranges::sort(container.env);
  normalize_capabilities(container);
  // An entry is "ADDRESS NAME". The sort is by name and stable, because the order of one name's addresses
  // matters.
  std::ranges::stable_sort(container.hosts, {},
                           [](const std::string& line) { return line.substr(line.find(' ') + 1); });
  normalize_references(container.secrets, "/run/secrets");
  normalize_references(container.configs, "/");

  for (Mount& mount : container.mounts) {
    mount.consistency.clear();  // It has no effect on Linux.
    if (mount.target.starts_with('/')) make_absolute(mount.target, "/");
    if (mount.source.starts_with('/')) make_absolute(mount.source, "/");
  }
  sort_items(container.mounts);
}

// Docker's client writes an empty string or a zero for some members that have their default value.
void fill_defaults(ServiceSpec& spec) {
  if (!spec.endpoint_mode.is_set()) spec.endpoint_mode = EndpointMode::kVip;
  if (!spec.task.restart.condition.is_set()) spec.task.restart.condition = RestartCondition::kAny;
  for (PortConfig& port : spec.ports) {
    if (port.protocol.empty()) port.protocol = "tcp";
    if (!port.mode.is_set()) port.mode = PublishMode::kIngress;
  }
  for (std::optional<UpdateConfig>* config : {&spec.update, &spec.rollback}) {
    if (!*config) continue;
    if ((*config)->monitor == 0) (*config)->monitor = UpdateConfig{}.monitor;
    if (!(*config)->failure_action.is_set()) (*config)->failure_action = FailureAction::kPause;
    if (!(*config)->order.is_set()) (*config)->order = UpdateOrder::kStopFirst;
  }
}

// Compares what decides whether the swarm replaces the tasks.
bool has_same_tasks(const CanonicalSpec& a, const CanonicalSpec& b) {
  return a.spec.task == b.spec.task && a.spec.endpoint_mode == b.spec.endpoint_mode &&
         a.spec.ports == b.spec.ports &&
         std::ranges::all_of(std::array{"TaskTemplate", "EndpointSpec"}, [&](const char* key) {
           return object_at(a.unknown, {key}) == object_at(b.unknown, {key});
         });
}

CanonicalSpec canonical_spec(Json json) {
  ServiceSpec spec = take_service_spec(json);
  spec.task.runtime.clear();
  spec.task.container.image.clear();
  spec.task.placement.platforms.clear();

  fill_defaults(spec);
  normalize_container(spec.task.container);
  if (spec.task.log_driver == LogDriver{}) spec.task.log_driver.reset();
  for (NetworkAttachment& network : spec.task.networks) std::ranges::sort(network.aliases);
  sort_items(spec.task.networks);
  sort_items(spec.ports);
  return {std::move(spec), std::move(json)};
}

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

void preserve_notation(const Json& current, ServiceRequest& request) {
  JsonObject body = request.body();
  if (!has_same_tasks(canonical_spec(current), canonical_spec(body))) return;
  for (const char* key : {"TaskTemplate", "EndpointSpec"})
    if (const Json* section = find_at(current, {key})) body[key] = *section;
  ServiceRequest kept(std::move(body));
  kept.spec.task.container.image = request.spec.task.container.image;
  kept.spec.task.placement.platforms = request.spec.task.placement.platforms;
  request = std::move(kept);
}

Json with_network_names(JsonObject spec, const std::map<std::string, std::string>& names) {
  ServiceRequest request(std::move(spec));
  for (NetworkAttachment& network : request.spec.task.networks)
    if (const auto name = names.find(network.target); name != names.end()) network.target = name->second;
  return request.body();
}

}  // namespace panal::compose
