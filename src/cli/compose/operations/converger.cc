#include "cli/compose/operations/converger.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/operations/subprocess.h"
#include "client/client.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/print/config_hash.h"

namespace panal::compose {
namespace {

std::string resource_label(const Json& resource, const std::string& name) {
  const Json* labels = resource.is_object() ? resource.get_object().if_contains("Labels") : nullptr;
  const Json* found = labels && labels->is_object() ? labels->get_object().if_contains(name) : nullptr;
  return found ? str(*found) : "";
}

// A worker does not know an overlay network until one of its containers attaches to it.
bool is_swarm_worker(const Api& api) {
  const auto info = get(api, "/info");
  return info && cli::string_at(*info, {"Swarm", "LocalNodeState"}) == "active" &&
         cli::string_at(*info, {"Swarm", "ControlAvailable"}) != "true";
}

}  // namespace

Result<> Converger::create_resources() {
  TRYV(select_services());
  TRY(images_, ensure_images(ctx_, project_, selected_, options_));
  TRYV(ensure_networks());
  TRYV(ensure_volumes());
  if (!options_.create_containers) return {};
  TRYV(handle_orphans());
  return converge_all();
}

Result<> Converger::select_services() {
  const YamlNode& services = project_.section("services");
  for (const std::string& name : options_.services) {
    if (!services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
    requested_.insert(name);
  }
  for (const auto& [name, count] : options_.scale)
    if (!services.find(name)) return fail(Code::kNotFound, "no such service: " + name);
  std::set<std::string> needed = requested_;
  std::vector<std::string> pending(needed.begin(), needed.end());
  while (!pending.empty() && options_.include_dependencies) {
    const YamlNode* depends_on = service_node(pending.back()).find("depends_on");
    pending.pop_back();
    if (!depends_on) continue;
    for (const YamlEntry& dependency : depends_on->entries) {
      const bool exists = find_sorted(services, dependency.key);
      if (!exists && dependency.value.text_of("required") != "false")
        return fail(Code::kNotFound, "no such service: " + dependency.key);
      if (exists && needed.insert(dependency.key).second) pending.push_back(dependency.key);
    }
  }
  for (const std::string& name : dependency_order(services)) {
    if (options_.services.empty() || needed.contains(name)) selected_.push_back(name);
    if (options_.services.empty()) requested_.insert(name);
  }
  if (selected_.empty()) return fail(Code::kInvalid, "no service selected");
  return check_container_names(services, selected_);
}

Result<> Converger::ensure_networks() {
  std::set<std::string> used;
  for (const std::string& name : selected_)
    if (const YamlNode* networks = service_node(name).find("networks"))
      for (const YamlEntry& network : networks->entries) used.insert(network.key);
  for (const YamlEntry& network : project_.section("networks").entries)
    if (ctx_.load_options.keep_unused_resources || used.contains(network.key))
      TRYV(ensure_network(network.key));
  return {};
}

Result<> Converger::ensure_network(const std::string& key) {
  const YamlNode& network = *project_.section("networks").find(key);
  const std::string name = network.text_of("name");
  const auto found = get(api_, "/networks/" + url_encode(name));
  const JsonObject request = make_network_request(project_, key, sha256);
  if (found) {
    if (is_enabled(network, "external")) return {};
    if (resource_label(*found, label::kNetwork) != key)
      return fail(Code::kConflict,
                  "network " + name + " was found but has incorrect label " + label::kNetwork + " set to \"" +
                      resource_label(*found, label::kNetwork) + "\" (expected: \"" + key + "\")");
    if (resource_label(*found, label::kProject) != project_.name)
      warn("a network with name " + name + " exists but was not created for project \"" + project_.name +
           "\".\nSet `external: true` to use an existing network");
    const std::string hash = resource_label(*found, label::kConfigHash);
    if (hash.empty() || is_current_network(project_, key, hash, sha256)) return {};
    // The network's containers are recreated too, because their addresses or aliases may have changed.
    TRY(const std::vector<ProjectContainer> containers, list_project_containers(api_, project_.name));
    for (const ProjectContainer& container : containers) {
      const YamlNode* service = project_.section("services").find(container.service);
      if (!service || !find_path(*service, {"networks", key})) continue;
      TRYV(stop_container(api_, container, service, options_.stop_timeout));
      TRYV(post(api_, "/networks/" + url_encode(name) + "/disconnect",
                JsonObject{{"Container", container.id}, {"Force", true}}));
      recreated_.insert(container.service);
    }
    TRYV(remove(api_, "/networks/" + url_encode(name)));
    report_progress("Network", name, "Removed");
  } else if (found.error().code != Code::kNotFound) {
    return fail(found.error());
  } else if (is_enabled(network, "external")) {
    if (is_swarm_worker(api_)) return {};
    return fail(Code::kNotFound, "network " + name + " declared as external, but could not be found");
  }
  TRYV(post(api_, "/networks/create", request));
  report_progress("Network", name, "Created");
  return {};
}

Result<> Converger::ensure_volumes() {
  for (const YamlEntry& volume : project_.section("volumes").entries) {
    const std::string name = volume.value.text_of("name");
    const auto found = get(api_, "/volumes/" + url_encode(name));
    const JsonObject request = make_volume_request(project_, volume.key, sha256);
    if (found) {
      if (is_enabled(volume.value, "external")) continue;
      const std::string owner = resource_label(*found, label::kProject);
      if (owner != project_.name) {
        warn("volume \"" + name + "\" already exists but was " +
             (owner.empty() ? "not created by Docker Compose" : "created for project \"" + owner + "\"") +
             ". Use `external: true` to use an existing volume");
        continue;
      }
      const std::string hash = resource_label(*found, label::kConfigHash);
      if (hash.empty() || hash == str(request.at("Labels").at(label::kConfigHash))) continue;
      if (!options_.recreate_volumes) {
        warn("volume \"" + name +
             "\" does not match its configuration in the Compose file and was left unchanged. Pass --yes to "
             "recreate it, which deletes its data");
        continue;
      }
      TRY(const std::vector<ProjectContainer> containers, list_project_containers(api_, project_.name));
      TRYV(stop_in_dependency_order(api_, containers, project_.section("services"), options_.stop_timeout));
      TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) {
        return remove_container(api_, container, false);
      }));
      TRYV(remove(api_, "/volumes/" + url_encode(name)));
    } else if (found.error().code != Code::kNotFound) {
      return fail(found.error());
    } else if (is_enabled(volume.value, "external")) {
      return fail(Code::kNotFound, "external volume \"" + name + "\" not found");
    }
    TRYV(post(api_, "/volumes/create", request));
    report_progress("Volume", name, "Created");
  }
  return {};
}

Result<> Converger::handle_orphans() {
  TRY(std::vector<ProjectContainer> orphans, list_project_containers(api_, project_.name));
  std::erase_if(orphans, [&](const ProjectContainer& container) {
    return container.is_one_off || find_sorted(project_.section("services"), container.service) ||
           project_.disabled_services.find(container.service);
  });
  if (orphans.empty()) return {};
  if (options_.remove_orphans) {
    TRYV(stop_in_dependency_order(api_, orphans, project_.section("services"), options_.stop_timeout));
    return for_each_parallel(
        orphans, [&](const ProjectContainer& container) { return remove_container(api_, container, false); });
  }
  const auto ignored = project_.variables.find("COMPOSE_IGNORE_ORPHANS");
  if (ignored != project_.variables.end() && (ignored->second == "1" || ignored->second == "true")) return {};
  std::vector<std::string> names;
  for (const ProjectContainer& container : orphans) names.push_back(container.name);
  warn("Found orphan containers ([" + join(names, " ") +
       "]) for this project. If you removed or renamed this service in your compose file, you can run this "
       "command with the --remove-orphans flag to clean it up.");
  return {};
}

int Converger::replica_count(const std::string& service) const {
  if (const auto override_count = options_.scale.find(service); override_count != options_.scale.end())
    return override_count->second;
  const YamlNode& node = service_node(service);
  if (node.find("scale")) return static_cast<int>(integer_field(node, "scale"));
  const YamlNode* replicas = find_path(node, {"deploy", "replicas"});
  return replicas ? static_cast<int>(to_integer(*replicas)) : 1;
}

Result<> Converger::converge_all() {
  TRY(containers_, list_containers_by_service(api_, project_.name));
  for (const auto& [name, containers] : containers_)
    for (const ProjectContainer& container : containers)
      running_[name].push_back({container.id, container.name});
  for (const std::string& name : selected_)
    if (const YamlNode* depends_on = service_node(name).find("depends_on"))
      for (const YamlEntry& dependency : depends_on->entries)
        if (is_enabled(dependency.value, "restart")) restarts_with_.emplace(dependency.key, name);
  for (const std::string& name : selected_) TRYV(converge_service(name));
  if (recreated_.empty() || !options_.start_containers) return {};
  const std::set<std::string> selected(selected_.begin(), selected_.end());
  for (const std::string& name : dependency_order(project_.section("services"))) {
    if (selected.contains(name) || !has_lost_namespace(name)) continue;
    TRY(auto image, ensure_images(ctx_, project_, {name}, UpOptions{}));
    images_.merge(image);
    options_.scale.emplace(name, static_cast<int>(containers_[name].size()));
    recreated_.insert(name);
    adopted_.push_back(name);
    TRYV(converge_service(name));
  }
  return {};
}

// A running container that joined a namespace of a replaced container cannot reach it any more, and it could
// not start again, because it refers to the old container's ID.
bool Converger::has_lost_namespace(const std::string& name) {
  const std::vector<ProjectContainer>& containers = containers_[name];
  if (std::ranges::find(containers, "running", &ProjectContainer::state) == containers.end()) return false;
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    const std::string mode = service_node(name).text_of(field);
    if (mode.starts_with("service:") && recreated_.contains(mode.substr(8))) return true;
  }
  return false;
}

Result<> Converger::converge_service(const std::string& name) {
  const YamlNode service = resolve_container_references(service_node(name), running_);
  DesiredService desired;
  desired.count = replica_count(name);
  desired.hash = sha256(service_hash_input(service));
  desired.compose5_hash = sha256(service_hash_input(service, HashVariant::kCompose5));
  desired.panal05_hash = sha256(service_hash_input(service, HashVariant::kPanal05));
  desired.image_id = images_[name];
  desired.recreate = requested_.contains(name) ? options_.recreate : options_.recreate_dependencies;
  if (recreated_.contains(name)) desired.recreate = RecreatePolicy::kAlways;
  const ContainerChanges changes = plan_container_changes(containers_[name], desired);

  TRYV(for_each_parallel(changes.remove, [&](const ProjectContainer& container) -> Result<> {
    TRYV(stop_container(api_, container, &service_node(name), options_.stop_timeout));
    return remove_container(api_, container, false);
  }));
  std::vector<ContainerRef>& running = running_[name];
  running.clear();
  if (!changes.recreate.empty()) TRYV(stop_dependents(name));
  for (const ProjectContainer& old : changes.recreate) {
    TRY(const ProjectContainer created, create_container(name, old.number, &old));
    running.push_back({created.id, created.name});
    recreated_.insert(name);
  }
  for (const ProjectContainer& container : changes.keep) running.push_back({container.id, container.name});
  for (const int number : changes.create) {
    TRY(const ProjectContainer created, create_container(name, number, nullptr));
    running.push_back({created.id, created.name});
  }
  return {};
}

// Services with `depends_on.restart` stop before their dependency is replaced, and start() starts them again.
// As in Docker Compose, this applies only to the selected services.
Result<> Converger::stop_dependents(const std::string& name) {
  const auto [first, last] = restarts_with_.equal_range(name);
  for (auto dependent = first; dependent != last; ++dependent) {
    std::vector<ProjectContainer>& containers = containers_[dependent->second];
    TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) {
      return stop_container(api_, container, &service_node(dependent->second), options_.stop_timeout);
    }));
    for (ProjectContainer& container : containers)
      if (container.state != "created") container.state = "exited";
  }
  return {};
}

// A replacement is created under a temporary name before the old container is removed. If the daemon rejects
// the request, the old container keeps running.
Result<ProjectContainer> Converger::create_container(const std::string& name, int number,
                                                     const ProjectContainer* replaced) {
  ContainerParams params;
  params.service = name;
  params.number = number;
  params.name = service_container_name(project_, name, number);
  params.image_id = images_[name];
  const YamlNode service = resolve_container_references(service_node(name), running_);
  params.hash = sha256(service_hash_input(service));
  if (replaced) {
    params.replaces = name + "-" + std::to_string(number);
    if (!options_.renew_anonymous_volumes) {
      TRY(params.anonymous_volumes, list_anonymous_volumes(api_, replaced->id));
    }
  }
  TRY(const JsonObject body, make_container_request(project_, service, params, running_));
  const std::string initial_name = replaced ? replaced->id.substr(0, 12) + "_" + params.name : params.name;
  const std::string platform = service.text_of("platform");
  const std::string query =
      "?name=" + url_encode(initial_name) + (platform.empty() ? "" : "&platform=" + url_encode(platform));
  TRY(const Json created, post(api_, "/containers/create" + query, body));
  ProjectContainer out;
  out.id = str(created.at("Id"));
  out.name = params.name;
  out.service = name;
  out.number = number;
  if (replaced) {
    TRYV(stop_container(api_, *replaced, &service_node(name), options_.stop_timeout));
    TRYV(remove(api_, "/containers/" + replaced->id + "?force=1"));
    TRYV(post(api_, "/containers/" + out.id + "/rename?name=" + url_encode(params.name)));
  }
  report_progress("Container", params.name, replaced ? "Recreated" : "Created");
  return out;
}

Result<std::string> Converger::create_one_off(ContainerParams params) {
  const std::string& name = params.service;
  if (params.name.empty()) params.name = project_.name + "-" + name + "-run-" + params.slug.substr(0, 12);
  params.image_id = images_[name];
  TRY(containers_, list_containers_by_service(api_, project_.name));
  for (const auto& [other, containers] : containers_)
    for (const ProjectContainer& container : containers)
      running_[other].push_back({container.id, container.name});
  const YamlNode service = resolve_container_references(service_node(name), running_);
  params.hash = sha256(service_hash_input(service));
  TRY(JsonObject body, make_container_request(project_, service, params, running_));
  // The process must see the end of its input when the client's input ends.
  body["AttachStdin"] = is_enabled(service, "stdin_open");
  body["StdinOnce"] = is_enabled(service, "stdin_open");
  const std::string platform = service.text_of("platform");
  const std::string query =
      "?name=" + url_encode(params.name) + (platform.empty() ? "" : "&platform=" + url_encode(platform));
  TRY(const Json created, post(api_, "/containers/create" + query, body));
  const std::string id = cli::string_at(created, {"Id"});
  TRYV(inject_files(api_, id, project_, service));
  return id;
}

Result<> Converger::start(const std::atomic<bool>* cancelled) const {
  StartOptions options{.services = selected_,
                       .ignores_other_services = true,
                       .timeout_seconds = options_.wait_timeout_seconds,
                       .cancelled = cancelled};
  options.services.insert(options.services.end(), adopted_.begin(), adopted_.end());
  return start_services(api_, project_, options);
}

Result<> Converger::wait() const {
  return wait_until_ready(api_, project_, selected_, options_.wait_timeout_seconds);
}

}  // namespace panal::compose
