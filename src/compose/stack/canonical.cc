#include "compose/stack/canonical.h"

#include <algorithm>

#include "base/json_path.h"
#include "base/path.h"
#include "compose/stack/privileges.h"
#include "model/cluster_json.h"

namespace panal::compose {
namespace {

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

}  // namespace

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
