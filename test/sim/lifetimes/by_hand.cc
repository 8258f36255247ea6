#include "sim/lifetimes/by_hand.h"

#include <algorithm>

#include "base/check.h"
#include "base/path.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"
#include "project/model/services.h"

namespace panal::lifetime_sim {

using project::Resource;

static Result<> up_service(World& world, const project::ResolvedService& service, UpOptions options,
                           project::OwnerIds& ids) {
  MemoryEngine& engine = world.engine;
  const SimContainer* old = engine.find_service(kProjectName, service.name);
  const JsonObject request = project::make_request(service, 1, ids, old ? old->mounts : project::Mounts());
  const JsonPath hash = {"Labels", compose::label::kConfigHash};
  const bool is_current =
      old && old->image.id == service.image_id && string_at(old->config, hash) == string_at(request, hash);
  if (options.recreates || !is_current) {
    if (old) TRYV(engine.remove(Resource::kContainer, std::string(old->id)));
    TRYV(engine.create_container(request, service.container_name, ""));
  }
  SimContainer& container = *engine.find_service(kProjectName, service.name);
  ids[service.name] = container.id;
  TRYV(engine.start_container(container));
  // A service that the deployed release lacks may belong to another Compose file with the same name.
  const bool is_own = world.deployed_services.empty() || world.deployed_services.contains(service.name);
  if (is_own && (options.recreates || !is_current)) world.directory = container.directory();
  return {};
}

Result<> compose_up(World& world, const std::string& directory, UpOptions options) {
  compose::LoadOptions load;
  load.name = kProjectName;
  load.working_dir = directory;
  load.environment = {{"HOME", kPersonHome}};
  if (world.compose_file != "compose.yaml") load.files = {directory + "/" + world.compose_file};
  if (options.has_tools) load.profiles = {"tools"};
  TRY(const compose::Project loaded,
      compose::load_project(load, [&world](const std::string& path) { return world.disk.read_text(path); }));
  project::ImageRequest wanted{.pulls = options.pulls};
  for (const YamlEntry& service : loaded.section("services").entries) wanted.services.push_back(service.key);
  TRY(const project::ServiceImages images, world.engine.provide_images(loaded, wanted));
  project::Release release;
  TRYV(project::resolve_services(loaded, images, release));
  for (const auto& [name, request] : release.networks)
    if (!world.engine.networks.contains(name))
      TRYV(world.engine.create(Resource::kNetwork, project::parse_request(request).get_object()));
  for (const auto& [name, request] : release.volumes)
    TRYV(world.engine.create(Resource::kVolume, project::parse_request(request).get_object()));
  project::OwnerIds ids;
  for (const project::ResolvedService& service : release.services)
    TRYV(up_service(world, service, options, ids));
  return {};
}

void compose_stop(World& world) {
  for (SimContainer& container : world.engine.containers)
    if (container.project == kProjectName) world.engine.stop_container(container);
}

void compose_down(World& world) {
  for (const SimContainer& container : std::list(world.engine.containers))
    if (container.project == kProjectName) CHECK(world.engine.remove(Resource::kContainer, container.id));
  CHECK(world.engine.remove(Resource::kNetwork, kProjectName + "_default"));
}

void remove_project_volumes(World& world) {
  for (const auto& [name, volume] : std::map(world.engine.volumes)) world.engine.remove_volume(name);
}

void prune_system(World& world) {
  MemoryEngine& engine = world.engine;
  for (const SimContainer& container : std::list(engine.containers))
    if (!container.runs() && !container.is_restarting)
      CHECK(engine.remove(Resource::kContainer, container.id));
  (void)engine.remove(Resource::kNetwork, kProjectName + "_default");  // It stays if it is used.
  std::vector<std::string> ids;
  ids.reserve(engine.images.size());
  for (const auto& [id, image] : engine.images) ids.push_back(id);
  CHECK(engine.release_images(ids));
}

void start_guest(World& world, const SimContainer& owner) {
  MemoryEngine& engine = world.engine;
  CHECK(engine.remove(Resource::kContainer, "guest"));
  if (!engine.tags.contains("guest:1")) CHECK(engine.pull("guest:1"));
  Json request = JsonObject{{"Image", "guest:1"}, {project::kImageIdKey, engine.tags.at("guest:1")}};
  project::edit_object(request, {"HostConfig"})["NetworkMode"] = "container:" + owner.id;
  project::edit_object(request, {"Labels"}) = {{compose::label::kProject, "sibling"},
                                               {compose::label::kService, "guest"}};
  CHECK(engine.create_container(request.get_object(), "guest", ""));
  CHECK(engine.start_container(*engine.find_container("guest")));
}

void reboot(World& world, bool has_second_disk) {
  for (SimContainer& container : world.engine.containers) world.engine.workloads.end(container);
  world.disk.mount_second_disk(has_second_disk);
  const auto is_absent = [&](const auto& entry) {
    return !has_second_disk && is_within(entry.second.source, kSecondDisk);
  };
  for (const bool has_owner : {false, true})
    for (SimContainer& container : world.engine.containers)
      if (container.owner_id().empty() != has_owner && !container.is_stopped &&
          container.started != WallTime() && std::ranges::none_of(container.mounts, is_absent))
        (void)world.engine.start_container(container);  // It stays down if it cannot start.
}

}  // namespace panal::lifetime_sim
