#include "migration/host_paths.h"

#include "base/json_path.h"
#include "base/text.h"
#include "migration/files.h"

namespace panal::migration {

// An overlay names its directories in the mount options.
static std::vector<std::string> device_paths(const Json& options) {
  std::vector<std::string> paths = {string_at(options, {"device"})};
  for (const std::string& option : split(string_at(options, {"o"}), ','))
    std::ranges::move(split(option.substr(option.find('=') + 1), ':'), std::back_inserter(paths));
  std::erase_if(paths, [](const std::string& path) { return !path.starts_with('/'); });
  return paths;
}

std::vector<HostPath> bind_sources_of(const Json& container) {
  const std::string service = string_at(container, {"Config", "Labels", "com.docker.swarm.service.name"});
  const bool is_task = is_task_container(container);
  std::vector<HostPath> paths;
  for (const Json& mount : array_at(container, {"Mounts"}))
    if (string_at(mount, {"Type"}) == "bind")
      paths.push_back({.kind = is_task ? "service" : "container",
                       .name = is_task ? service : display_name(container),
                       .path = string_at(mount, {"Source"}),
                       .is_writable = bool_at(mount, {"RW"})});
  return paths;
}

std::vector<HostPath> list_host_paths(const Inventory& inventory) {
  std::vector<HostPath> paths;
  const auto add_devices = [&paths](const char* kind, const Json& object, const Json& options) {
    for (const std::string& path : device_paths(options))
      paths.push_back({.kind = kind, .name = display_name(object), .path = path, .is_device = true});
  };
  for (const Json& container : inventory.containers)
    std::ranges::move(bind_sources_of(container), std::back_inserter(paths));
  for (const Json& volume : inventory.volumes) add_devices("volume", volume, object_at(volume, {"Options"}));
  if (!inventory.swarm) return paths;
  for (const Json& service : inventory.swarm->services)
    for (const Json& mount : array_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "Mounts"})) {
      add_devices("service", service, object_at(mount, {"VolumeOptions", "DriverConfig", "Options"}));
      if (const std::string source = string_at(mount, {"Source"}); source.starts_with('/'))
        paths.push_back({.kind = "service",
                         .name = display_name(service),
                         .path = source,
                         .is_writable = !bool_at(mount, {"ReadOnly"})});
    }
  return paths;
}

std::set<std::string> find_used_paths(const Inventory& inventory, const std::string& docker_root) {
  std::vector<HostPath> paths = list_host_paths(inventory);
  for (const Json& container : inventory.other_containers)
    std::ranges::move(bind_sources_of(container), std::back_inserter(paths));
  const std::vector directories = {trace_path(docker_root).back(),
                                   trace_path(docker_root + "/volumes").back()};
  std::set<std::string> used;
  for (const HostPath& path : paths)
    std::ranges::move(trace_path_into(path.path, directories), std::inserter(used, used.end()));
  return used;
}

}  // namespace panal::migration
