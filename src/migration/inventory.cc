#include "migration/inventory.h"

#include "base/text.h"
#include "client/containers.h"
#include "client/networks.h"
#include "client/system.h"

namespace panal::migration {

std::string id_of(const Json& object) { return string_at(object, {"Id"}) + string_at(object, {"ID"}); }

std::string display_name(const Json& object) {
  if (std::string hostname = string_at(object, {"Description", "Hostname"}); !hostname.empty())
    return hostname;
  if (const std::string name = string_at(object, {"Name"}) + string_at(object, {"Spec", "Name"});
      !name.empty())
    return name.substr(name.starts_with('/') ? 1 : 0);
  const std::vector<std::string> tags = strings_at(object, {"RepoTags"});
  if (!tags.empty()) return tags[0];
  const std::string id = id_of(object);
  return id.substr(id.find(':') + 1, 12);
}

const Json* find_by_id(const JsonArray& objects, const std::string& id) {
  const auto* found = std::ranges::find(objects, id, id_of);
  return found == objects.end() ? nullptr : found;
}

bool is_task_container(const Json& container) {
  return !string_at(container, {"Config", "Labels", "com.docker.swarm.task.id"}).empty();
}

bool is_active(const Json& container) { return bool_at(container, {"State", "Running"}); }

bool has_completed(const Json& container) {
  return string_at(container, {"State", "Status"}) == "exited" &&
         int_at(container, {"State", "ExitCode"}) == 0;
}

std::vector<std::string> required_containers(const Json& container) {
  std::vector<std::string> references;
  for (const char* key : {"NetworkMode", "PidMode", "IpcMode"})
    if (const std::string mode = string_at(container, {"HostConfig", key}); mode.starts_with("container:"))
      references.push_back(mode.substr(mode.find(':') + 1));
  for (const std::string& link : strings_at(container, {"HostConfig", "Links"}))
    references.push_back(split(link, ':')[0].substr(link.starts_with('/') ? 1 : 0));
  return references;
}

JsonArray active_containers(const Inventory& inventory) {
  JsonArray active;
  for (const JsonArray* containers : {&inventory.containers, &inventory.other_containers})
    std::ranges::copy_if(*containers, std::back_inserter(active), is_active);
  return active;
}

bool has_local_data(const Json& volume) {
  return string_at(volume, {"Driver"}) == "local" && !find_at(volume, {"Options", "device"});
}

bool is_anonymous_volume(const Json& mount) {
  const std::string name = string_at(mount, {"Name"});
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

bool uses_containerd_store(const Json& info) {
  return string_at(info, {"DriverStatus"}).contains("io.containerd.snapshotter");
}

static void remove_if(JsonArray& objects, const std::function<bool(const Json&)>& is_removed) {
  objects.erase(std::remove_if(objects.begin(), objects.end(), is_removed), objects.end());
}

Result<JsonArray> read_list(const client::Client& engine, const std::string& path) {
  TRY(const Json response, engine.get(path));
  JsonArray objects = array_at(response, {});
  remove_if(objects, [](const Json& object) {
    return find_at(object, {"Labels", kMigrationLabel}) ||
           find_at(object, {"Spec", "Labels", kMigrationLabel});
  });
  return objects;
}

Result<JsonArray> read_volumes(const client::Client& engine) {
  TRY(const Json response, engine.get("/volumes"));
  return array_at(response, {"Volumes"});
}

// A service refers to "host" and "bridge" by IDs that no list has, and Panal by their names.
static void name_predefined_networks(const client::Client& engine, const JsonArray& networks, Json& service) {
  for (const char* spec : {"Spec", "PreviousSpec"})
    for (const Json& attachment : array_at(service, {spec, "TaskTemplate", "Networks"})) {
      const std::string target = string_at(attachment, {"Target"});
      if (find_by_id(networks, target)) continue;
      // The network of a previous spec may be gone.
      if (const auto network = engine.networks().inspect(target, {.swarm_scope_only = true}))
        const_cast<Json&>(attachment).as_object()["Target"] = network->name;
    }
}

Result<SwarmInventory> read_swarm(const client::Client& engine) {
  SwarmInventory swarm;
  TRY(swarm.cluster, engine.get("/swarm"));
  TRY(swarm.nodes, read_list(engine, "/nodes"));
  TRY(swarm.services, read_list(engine, "/services"));
  TRY(swarm.tasks, read_list(engine, "/tasks"));
  TRY(swarm.secrets, read_list(engine, "/secrets"));
  TRY(swarm.configs, read_list(engine, "/configs"));
  TRY(const auto networks, engine.networks().list({{"scope", "swarm"}}));
  for (const client::NetworkSummary& network : networks) {
    TRY(Json details, engine.networks().inspect_raw(network.id, {.swarm_scope_only = true}));
    swarm.networks.push_back(std::move(details));
  }
  for (Json& service : swarm.services) name_predefined_networks(engine, swarm.networks, service);
  return swarm;
}

Result<Inventory> read_inventory(const client::Client& engine, Scope scope) {
  Inventory inventory;
  TRY(inventory.info, engine.system().info());
  TRY(const auto listed, engine.containers().list({.all = true}));
  for (const client::ContainerSummary& summary : listed) {
    auto container = engine.containers().inspect_raw(summary.id);
    if (!container && container.error().code == Code::kNotFound) continue;
    if (!container) return fail(container.error());
    const bool is_other =
        is_task_container(*container) || summary.state == "dead" || summary.state == "removing";
    (is_other ? inventory.other_containers : inventory.containers).push_back(std::move(*container));
  }
  TRY(inventory.networks, read_list(engine, "/networks"));
  remove_if(inventory.networks, [](const Json& network) { return string_at(network, {"Scope"}) == "swarm"; });
  TRY(inventory.volumes, read_volumes(engine));
  TRY(inventory.images, read_list(engine, "/images/json?digests=1"));
  for (Json& image : inventory.images)
    for (const char* key : {"RepoTags", "RepoDigests"})
      if (JsonArray* names = image.as_object()[key].if_array())
        remove_if(*names, [](const Json& name) { return str(name).starts_with("<none>"); });
  // The list omits an untagged image that has a child, although a container may use it.
  for (const JsonArray* containers : {&inventory.containers, &inventory.other_containers})
    for (const Json& container : *containers) {
      const std::string id = string_at(container, {"Image"});
      if (find_by_id(inventory.images, id) || find_at(container, {"Config", "Labels", kMigrationLabel}))
        continue;
      if (auto image = engine.get("/images/" + id + "/json")) inventory.images.push_back(std::move(*image));
    }
  if (scope == Scope::kSwarm) {
    TRY(inventory.swarm, read_swarm(engine));
  }
  return inventory;
}

Result<std::set<std::string>> skip_objects(Inventory& inventory, const std::vector<std::string>& names) {
  std::vector<std::pair<std::string, JsonArray*>> lists = {{"container", &inventory.containers},
                                                           {"network", &inventory.networks},
                                                           {"volume", &inventory.volumes},
                                                           {"image", &inventory.images}};
  if (auto& swarm = inventory.swarm)
    lists.insert(lists.end(), {{"network", &swarm->networks},
                               {"secret", &swarm->secrets},
                               {"config", &swarm->configs},
                               {"service", &swarm->services}});
  std::set<std::string> matched;
  for (const std::string& name : names) {
    std::set<std::string> found;
    for (const auto& [kind, list] : lists)
      remove_if(*list, [&](const Json& object) {
        const std::string qualified = kind + "/" + display_name(object);
        if (name != display_name(object) && name != qualified) return false;
        if (list == &inventory.containers) inventory.other_containers.push_back(object);
        found.insert(qualified);
        return true;
      });
    if (found.size() > 1)
      return fail(Code::kInvalid, "--skip " + name + " is ambiguous: use one of " +
                                      join(std::vector(found.begin(), found.end()), ", "));
    if (!found.empty()) matched.insert(name);
    inventory.skipped.merge(found);
  }
  return matched;
}

}  // namespace panal::migration
