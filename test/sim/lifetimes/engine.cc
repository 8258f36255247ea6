#include "sim/lifetimes/engine.h"

#include <algorithm>

#include "base/check.h"
#include "base/path.h"
#include "base/text.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"
#include "sys/tls/sha256_digest.h"

namespace panal::lifetime_sim {

static std::string with_tag(const std::string& reference) {
  return reference.contains(':') ? reference : reference + ":latest";
}

static std::set<std::string> list_host_ports(const SimContainer& container) {
  std::set<std::string> ports;
  for (const auto& [inner, bindings] : object_at(container.host_config, {"PortBindings"}))
    for (const Json& binding : array_at(bindings, {}))
      ports.insert(string_at(binding, {"HostPort"}) + "/tcp");
  return ports;
}

static bool passes_filter(const SimContainer& container, const std::string& filter,
                          const std::string& value) {
  if (filter == "network") return container.networks.contains(value);
  if (filter == "publish") return container.runs() && list_host_ports(container).contains(value);
  if (filter == "panal.joins") return container.owner_id() == value;
  const auto writes_there = [&value](const auto& entry) {
    return entry.second.is_writable && is_within(locate_source(entry.second), value);
  };
  if (filter == "panal.writes") return std::ranges::any_of(container.mounts, writes_there);
  CHECK(filter == "label");
  const std::vector<std::string> parts = split(value, '=');
  const std::string found = string_at(container.config, {"Labels", parts.front()});
  return parts.size() == 1 ? !found.empty() : found == parts.back();
}

std::string MemoryEngine::make_id() { return sha256_hex(std::to_string(++last_id_)); }

SimContainer* MemoryEngine::find_container(const std::string& id_or_name) {
  for (SimContainer& container : containers)
    if (container.id == id_or_name || container.name == id_or_name) return &container;
  return nullptr;
}

SimContainer* MemoryEngine::find_service(const std::string& project, const std::string& service) {
  for (SimContainer& container : containers)
    if (container.project == project && container.service == service) return &container;
  return nullptr;
}

Result<Json> MemoryEngine::inspect(Resource kind, const std::string& name) const {
  if (kind == Resource::kNetwork) return networks.contains(name) ? networks.at(name) : Json();
  if (kind == Resource::kVolume) return volumes.contains(name) ? volumes.at(name) : Json();
  if (kind == Resource::kContainer) {
    for (const SimContainer& container : containers)
      if (container.id == name || container.name == name) return container.inspect();
    return Json();
  }
  const auto image = images.find(tags.contains(with_tag(name)) ? tags.at(with_tag(name)) : name);
  if (image == images.end()) return Json();
  JsonObject out{{"Id", image->first}, {"Created", rfc3339(image->second.created)}};
  JsonObject& declared = out["Config"].emplace_object()["Volumes"].emplace_object();
  if (image->second.declares_volume) declared[image->second.data_path] = JsonObject();
  JsonArray& names = out["RepoTags"].emplace_array();
  for (const auto& [reference, id] : tags)
    if (id == image->first) names.emplace_back(reference);
  return out;
}

// A container needs all of the labels, but only one value of any other filter.
Result<std::vector<project::Container>> MemoryEngine::find(const std::string& filter,
                                                           const std::vector<std::string>& values) const {
  std::vector<project::Container> found;
  for (const SimContainer& container : containers) {
    const auto passes = [&](const std::string& value) { return passes_filter(container, filter, value); };
    if (filter == "label" ? std::ranges::all_of(values, passes) : std::ranges::any_of(values, passes))
      found.push_back(project::Container::decode(container.inspect()));
  }
  return found;
}

Result<std::vector<std::string>> MemoryEngine::list_networks(const std::string& project) const {
  std::vector<std::string> names;
  for (const auto& [name, network] : networks)
    if (string_at(network, {"Labels", compose::label::kProject}) == project) names.push_back(name);
  return names;
}

Result<project::Conduct> MemoryEngine::observe(const std::string& id) const {
  const auto found = std::ranges::find(containers, id, &SimContainer::id);
  if (found == containers.end()) return fail(Code::kNotFound, "No such container: " + id);
  return found->conduct;
}

void MemoryEngine::publish(const std::string& reference, SimImage image) {
  image.id = "sha256:" + make_id();
  image.created = host_.now;
  registry[reference] = std::move(image);
}

Result<> MemoryEngine::pull(const std::string& reference) {
  if (!registry.contains(reference)) return fail(Code::kNotFound, "manifest for " + reference + " not found");
  const SimImage& image = registry.at(reference);
  images[image.id] = image;
  return tag(image.id, reference);
}

// The cache gives the same sources the same image.
Result<> MemoryEngine::build(const std::string& context, const std::string& reference) {
  TRY(const std::string dockerfile, disk_.read_text(context + "/Dockerfile"));
  if (during_build) std::exchange(during_build, nullptr)();
  const SimImage image{.id = "sha256:" + sha256_hex(reference + dockerfile),
                       .created = host_.now,
                       .is_broken = dockerfile.contains("broken"),
                       .dockerfile = dockerfile};
  images.try_emplace(image.id, image);
  return tag(image.id, reference);
}

Result<project::ServiceImages> MemoryEngine::provide_images(const compose::Project& project,
                                                            const project::ImageRequest& request) {
  project::ServiceImages provided;
  for (const std::string& name : request.services) {
    if (request.kept.contains(name)) {
      provided[name].id = request.kept.at(name);
      continue;
    }
    const std::string reference = with_tag(compose::service_image(project, name));
    const YamlNode* built = project.find_service(name)->find("build");
    if (request.built.contains(name) || (built && !tags.contains(reference))) {
      TRYV(build(built->text_of("context"), reference));
    } else if (!built && (request.pulls || !tags.contains(reference))) {
      TRYV(pull(reference));
    }
    provided[name].id = tags.at(reference);
  }
  return provided;
}

Result<> MemoryEngine::tag(const std::string& image_id, const std::string& reference) {
  TRYV(host_.step());
  if (!images.contains(image_id)) return fail(Code::kNotFound, "No such image: " + image_id);
  tags[with_tag(reference)] = image_id;
  return {};
}

bool MemoryEngine::is_image_used(const std::string& id) const {
  return revision_images.contains(id) ||
         std::ranges::any_of(containers, [&id](const SimContainer& user) { return user.image.id == id; });
}

Result<> MemoryEngine::release_images(const std::vector<std::string>& ids) {
  for (const std::string& id : ids) {
    TRYV(host_.step());
    if (is_image_used(id)) continue;
    images.erase(id);
    std::erase_if(tags, [&id](const auto& entry) { return entry.second == id; });
  }
  return {};
}

Result<> MemoryEngine::create(Resource kind, const JsonObject& request) {
  TRYV(host_.step());
  JsonObject object = request;
  const std::string name = string_at(object, {"Name"});
  if (kind == Resource::kNetwork) {
    object["Scope"] = "local";
    return networks.emplace(name, object).second
               ? Result<>{}
               : fail(Code::kConflict, "network " + name + " already exists");
  }
  object["Driver"] = "local";
  object["Mountpoint"] = locate_source({name});
  if (volumes.emplace(name, object).second) disk_.make_directories(locate_source({name}));
  return {};
}

void MemoryEngine::remove_volume(const std::string& name) {
  disk_.erase(parent_of(locate_source({name})));
  volumes.erase(name);
}

void MemoryEngine::add_mount(SimContainer& container, const std::string& target, project::Mount mount) {
  if (container.mounts.contains(target)) return;
  if (mount.source.empty()) mount.source = make_id();
  if (!mount.is_path() && !volumes.contains(mount.source)) {
    volumes[mount.source] = JsonObject{{"Driver", "local"}, {"Mountpoint", locate_source(mount)}};
    disk_.make_directories(locate_source(mount));
  }
  container.mounts[target] = std::move(mount);
}

Result<std::string> MemoryEngine::create_container(const JsonObject& request, const std::string& name,
                                                   const std::string&) {
  TRYV(host_.step());
  const Json body = request;
  const std::string image_id = string_at(body, {project::kImageIdKey});
  if (find_container(name)) return fail(Code::kConflict, "the container name " + name + " is already in use");
  if (!images.contains(image_id)) return fail(Code::kNotFound, "No such image: " + image_id);
  SimContainer container{.id = make_id(),
                         .name = name,
                         .project = string_at(body, {"Labels", compose::label::kProject}),
                         .service = string_at(body, {"Labels", compose::label::kService}),
                         .config = body,
                         .host_config = object_at(body, {"HostConfig"}),
                         .image = images.at(image_id),
                         .networks = object_at(body, {"NetworkingConfig", "EndpointsConfig"}),
                         .created = host_.now};
  for (const char* key : {"HostConfig", "NetworkingConfig", project::kImageIdKey})
    container.config.get_object().erase(key);
  if (const SimContainer* owner = find_container(container.owner_id()))
    container.host_config.get_object()["NetworkMode"] = "container:" + owner->id;
  for (const std::string& bind : strings_at(container.host_config, {"Binds"}))
    add_mount(container, split(bind, ':').at(1), {split(bind, ':').front(), !bind.ends_with(":ro")});
  for (const Json& mount : array_at(container.host_config, {"Mounts"}))
    add_mount(container, string_at(mount, {"Target"}),
              {string_at(mount, {"Source"}), !bool_at(mount, {"ReadOnly"})});
  for (const auto& [target, empty] : object_at(body, {"Volumes"})) add_mount(container, target, {"", true});
  if (container.image.declares_volume) {
    add_mount(container, container.image.data_path, {"", true});
    project::edit_object(container.config, {"Volumes"})[container.image.data_path] = JsonObject();
  }
  return containers.emplace_back(std::move(container)).id;
}

// The daemon records only the projects that Panal has a directory for.
void MemoryEngine::record_last_run(const SimContainer& container) {
  const std::string directory = kDataRoot + "/project-state/" + container.project;
  if (container.started == WallTime()) return;
  if (!disk_.exists(directory)) {
    workloads.last_runs.erase(container.service);
    return;
  }
  const std::string path = directory + "/last-run/" + container.service + ".json";
  const Json earlier = parse_json(disk_.text(path)).value_or(nullptr), now = container.inspect();
  if (parse_rfc3339(string_at(earlier, {"State", "StartedAt"})) > container.started) return;
  JsonObject run{{"Created", rfc3339(container.created)},
                 {"Image", container.image.id},
                 {"Mounts", array_at(now, {"Mounts"})}};
  run["Config"] = JsonObject{{"Image", string_at(now, {"Config", "Image"})},
                             {"Labels", object_at(now, {"Config", "Labels"})}};
  run["State"].emplace_object()["StartedAt"] = rfc3339(container.started);
  disk_.put(path, dump(run));
}

Result<> MemoryEngine::remove(Resource kind, const std::string& name) {
  TRYV(host_.step());
  if (kind == Resource::kNetwork) {
    for (const SimContainer& user : containers)
      if (user.runs() && user.networks.contains(name))
        return fail(Code::kConflict, name + " has active endpoints");
    networks.erase(name);
  } else if (SimContainer* container = find_container(name)) {
    workloads.end(*container);
    record_last_run(*container);
    containers.remove_if([container](const SimContainer& other) { return &other == container; });
  }
  return {};
}

Result<> MemoryEngine::rename(const std::string& id, const std::string& name) {
  TRYV(host_.step());
  if (find_container(name) || !find_container(id)) return fail(Code::kConflict, "cannot rename to " + name);
  find_container(id)->name = name;
  return {};
}

Result<> MemoryEngine::connect(const std::string& network, const std::string& id,
                               const JsonObject& endpoint) {
  TRYV(host_.step());
  find_container(id)->networks[network] = endpoint;
  return {};
}

Result<> MemoryEngine::disconnect(const std::string& network, const std::string& id) {
  TRYV(host_.step());
  find_container(id)->networks.erase(network);
  return {};
}

Result<> MemoryEngine::rejoin(const std::string& id, const std::string&, const std::string& owner) {
  TRYV(host_.step());
  SimContainer& guest = *find_container(id);
  guest.host_config.get_object()["NetworkMode"] = "container:" + owner;
  stop_container(guest);
  return start_container(guest);
}

void MemoryEngine::stop_container(SimContainer& container) {
  container.is_stopped |= std::exchange(container.is_restarting, false) || container.runs();
  workloads.end(container);
}

Result<> MemoryEngine::stop(const compose::Project&, const std::vector<project::Container>& stopped) {
  for (const bool has_owner : {true, false})
    for (const project::Container& listed : stopped)
      if (SimContainer* container = find_container(listed.id);
          container && container->owner_id().empty() != has_owner) {
        TRYV(host_.step());
        stop_container(*container);
      }
  return {};
}

Result<> MemoryEngine::start_container(SimContainer& container) {
  if (container.runs()) return {};
  TRYV(host_.step());
  return container.runs() ? Result<>{} : launch(container);
}

Result<> MemoryEngine::launch(SimContainer& container) {
  if (disk_.exists(kDataRoot + "/project-state/" + container.project + "/exchange.json"))
    return fail(Code::kConflict, "the data of the project " + container.project + " is being exchanged");
  const SimContainer* owner = find_container(container.owner_id());
  if (!container.owner_id().empty() && !(owner && owner->runs()))
    return fail(Code::kConflict, "cannot join the network of a container that is not running");
  for (const auto& [name, endpoint] : container.networks)
    if (!networks.contains(name)) return fail(Code::kNotFound, "network " + std::string(name) + " not found");
  for (const std::string& port : list_host_ports(container))
    for (const SimContainer& other : containers)
      if (passes_filter(other, "publish", port)) return fail(Code::kConflict, "port is already allocated");
  TRYV(workloads.start(container, owner ? owner->pid : 0));
  after_start(container);
  return {};
}

// A service without hooks and dependencies is not in `lifecycle`.
Result<> MemoryEngine::start(const compose::Project& lifecycle, const std::vector<std::string>& services) {
  const std::vector<std::string> order = compose::dependency_order(lifecycle.section("services"));
  std::vector<SimContainer*> selected;
  for (SimContainer& container : containers)
    if (container.project == lifecycle.name && std::ranges::count(services, container.service) > 0)
      selected.push_back(&container);
  std::ranges::stable_sort(selected, {}, [&order](const SimContainer* container) {
    const auto place = std::ranges::find(order, container->service);
    return std::pair(!container->owner_id().empty(), place == order.end() ? -1 : place - order.begin());
  });
  for (SimContainer* container : selected) {
    if (const YamlNode* service = lifecycle.find_service(container->service))
      for (const compose::Dependency& dependency : compose::dependencies_of(*service))
        if (std::ranges::count(services, dependency.service) > 0) TRYV(await_dependency(dependency));
    TRYV(start_container(*container));
  }
  return {};
}

Result<> MemoryEngine::while_paused(const std::vector<std::string>& ids, Duration deadline,
                                    const std::function<Result<>()>& work) {
  TRYV(host_.step());
  const auto pause_until = [&](WallTime time) {
    for (const std::string& id : ids)
      if (SimContainer* container = find_container(id)) container->paused_until = time;
  };
  const WallTime end = host_.now + deadline;
  pause_until(end);
  const Result<> result = work();
  pause_until({});
  TRYV(result);
  if (!ids.empty() && host_.now >= end) return fail(Code::kTimeout, "the pause has reached its deadline");
  return host_.step();
}

}  // namespace panal::lifetime_sim
