#include "cli/compose/operations/converger.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/operations/startup.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/print/config_hash.h"
#include "compose/spec/map_index.h"
#include "sys/tls/sha256_digest.h"

namespace panal::compose {

Result<> Converger::create_resources() {
  TRYV(select_services());
  TRY(images_, ensure_images(ctx_, project_, selected_, options_.images));
  TRYV(ensure_networks());
  for (const YamlEntry& volume : project_.section("volumes").entries)
    TRYV(ensure_volume(ctx_, project_, volume, options_.outdated_volumes, options_.stop));
  if (!options_.create_containers) return {};
  TRYV(handle_orphans());
  return converge_all();
}

// Fills `requested_` with the named services, or all if none is named, and `selected_` with these and their
// dependencies in dependency order.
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
    const std::vector<Dependency> dependencies = dependencies_of(service_node(pending.back()));
    pending.pop_back();
    for (const Dependency& dependency : dependencies) {
      // A dependency with `required: false` may be absent, for example because its profile is disabled.
      const bool exists = project_.find_service(dependency.service);
      if (!exists && dependency.is_required)
        return fail(Code::kNotFound, "no such service: " + dependency.service);
      if (exists && needed.insert(dependency.service).second) pending.push_back(dependency.service);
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
  for (const YamlEntry& network : project_.section("networks").entries) {
    if (!ctx_.all_resources && !used.contains(network.key)) continue;
    // Services that a replaced network has disconnected are marked, so that converge_service() recreates
    // them.
    TRY(std::set<std::string> disconnected, ensure_network(ctx_, project_, network, options_.stop));
    recreated_.merge(disconnected);
  }
  return {};
}

// Removes or warns about orphans, which are containers of services that the files no longer define.
Result<> Converger::handle_orphans() {
  TRY(std::vector<ProjectContainer> orphans, list_project_containers(ctx_, project_.name));
  std::erase_if(orphans, [&](const ProjectContainer& container) {
    return container.is_one_off || project_.defines_service(container.service);
  });
  if (orphans.empty()) return {};
  if (options_.remove_orphans) {
    TRYV(stop_dependents_first(ctx_, project_, orphans, options_.stop));
    return remove_containers(ctx_, orphans);
  }
  const auto ignored = project_.variables.find("COMPOSE_IGNORE_ORPHANS");
  if (ignored != project_.variables.end() && (ignored->second == "1" || ignored->second == "true")) return {};
  std::vector<std::string> names;
  names.reserve(orphans.size());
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

// Fills `containers_` and `container_refs_`. The latter includes stopped containers too.
Result<> Converger::list_containers() {
  TRY(containers_, list_containers_by_service(ctx_, project_.name));
  for (const auto& [name, containers] : containers_)
    for (const ProjectContainer& container : containers)
      container_refs_[name].push_back({container.id, container.name});
  return {};
}

// Converges the containers of the selected services in dependency order, and then those of the other services
// that lost a shared namespace in the process.
Result<> Converger::converge_all() {
  TRYV(list_containers());
  for (const std::string& name : selected_)
    for (const Dependency& dependency : dependencies_of(service_node(name)))
      if (dependency.restart) restarts_with_.emplace(dependency.service, name);
  for (const std::string& name : selected_) TRYV(converge_service(name));
  // The services below are running, so they are replaced only if the caller will also start the replacements.
  if (recreated_.empty() || !options_.start_containers) return {};
  // A service that is not selected is recreated too, at its current scale, if it shared a namespace with a
  // replaced container.
  const std::set<std::string> selected(selected_.begin(), selected_.end());
  for (const std::string& name : dependency_order(project_.section("services"))) {
    if (selected.contains(name) || !has_lost_namespace(name)) continue;
    TRY(auto image, ensure_images(ctx_, project_, {name}, ImageOptions{}));
    images_.merge(image);
    options_.scale.emplace(name, static_cast<int>(containers_[name].size()));
    recreated_.insert(name);
    adopted_.push_back(name);
    TRYV(converge_service(name));
  }
  return {};
}

// Whether the service runs in the network, IPC or PID namespace of a recreated service. Such a container
// cannot reach the replacement, and it could not start again, because it refers to the old container's ID.
bool Converger::has_lost_namespace(const std::string& name) {
  const std::vector<ProjectContainer>& containers = containers_[name];
  if (std::ranges::find(containers, "running", &ProjectContainer::state) == containers.end()) return false;
  for (const std::string_view field : {"network_mode", "ipc", "pid"}) {
    const std::string mode = service_node(name).text_of(field);
    if (mode.starts_with("service:") && recreated_.contains(mode.substr(8))) return true;
  }
  return false;
}

// Loads the Compose files again by the merge rules of another Compose version, and returns the service. If
// those rules reject the files, it returns the project's own definition.
YamlNode Converger::reloaded_service(const std::string& name, MergeRules rules) {
  const YamlNode* service = nullptr;
  if (project_.reload_services) {
    if (!reloaded_services_.contains(rules))
      reloaded_services_.emplace(rules, project_.reload_services(rules));
    if (const Result<YamlNode>& services = reloaded_services_.at(rules))
      service = find_sorted(*services, name);
  }
  return resolve_container_references(service ? *service : service_node(name), container_refs_);
}

// Adds the hashes that Compose 5 and earlier Panal releases compute for the same files.
void Converger::add_other_hashes(const std::string& name, DesiredService& desired) {
  const YamlNode compose5 = reloaded_service(name, MergeRules::kCompose5);
  const YamlNode earlier = reloaded_service(name, MergeRules::kPanal06);
  desired.compose5_hash = sha256_hex(service_hash_input(compose5, HashVariant::kCompose5));
  desired.earlier_hashes = {sha256_hex(service_hash_input(earlier)),
                            sha256_hex(service_hash_input(earlier, HashVariant::kPanal05))};
}

// Removes, recreates and creates containers until the service matches its definition. It starts none.
Result<> Converger::converge_service(const std::string& name) {
  const YamlNode service = resolve_container_references(service_node(name), container_refs_);
  DesiredService desired;
  desired.count = replica_count(name);
  desired.hash = sha256_hex(service_hash_input(service));
  // A container can have a different hash although the files are unchanged, if another version of Compose
  // created it. The hashes of those versions require reloading the files, so they are computed only after a
  // mismatch.
  const auto has_other_hash = [&](const ProjectContainer& container) {
    return container.hash != desired.hash;
  };
  if (std::ranges::any_of(containers_[name], has_other_hash)) add_other_hashes(name, desired);
  desired.image_id = images_[name];
  desired.recreate = requested_.contains(name) ? options_.recreate : options_.recreate_dependencies;
  if (recreated_.contains(name)) desired.recreate = RecreatePolicy::kAlways;
  const ContainerChanges changes = plan_container_changes(containers_[name], desired);

  TRYV(for_each_parallel(ctx_, changes.remove, [&](const ProjectContainer& container) -> Result<> {
    TRYV(stop_container(ctx_, project_, container, options_.stop));
    return remove_container(ctx_, container);
  }));
  // Services that converge later take this service's container IDs from `container_refs_`.
  std::vector<ContainerRef>& refs = container_refs_[name];
  refs.clear();
  if (!changes.recreate.empty()) TRYV(stop_dependents(name));
  for (const ProjectContainer& old : changes.recreate) {
    TRY(const ContainerRef created, create_container(name, old.number, &old));
    refs.push_back(created);
    recreated_.insert(name);
  }
  for (const ProjectContainer& container : changes.keep) refs.push_back({container.id, container.name});
  for (const int number : changes.create) {
    TRY(const ContainerRef created, create_container(name, number, /*replaced=*/nullptr));
    refs.push_back(created);
  }
  return {};
}

// Stops the services that depend on `name` with `restart: true`, before its containers are replaced. start()
// starts them again. As in Docker Compose, this applies only to the selected services.
Result<> Converger::stop_dependents(const std::string& name) {
  const auto [first, last] = restarts_with_.equal_range(name);
  for (auto dependent = first; dependent != last; ++dependent) {
    std::vector<ProjectContainer>& containers = containers_[dependent->second];
    TRYV(for_each_parallel(ctx_, containers, [&](const ProjectContainer& container) {
      return stop_container(ctx_, project_, container, options_.stop);
    }));
    // Updating the cached state keeps a later step from stopping these containers again.
    for (ProjectContainer& container : containers)
      if (container.state != "created") container.state = "exited";
  }
  return {};
}

// Creates replica `number` of the service without starting it. If `replaced` is set, the new container has a
// temporary name until the old one is stopped and removed, so the old one keeps running if the daemon rejects
// the request.
Result<ContainerRef> Converger::create_container(const std::string& name, int number,
                                                 const ProjectContainer* replaced) {
  ContainerParams params;
  params.service = name;
  params.number = number;
  params.name = service_container_name(project_, name, number);
  params.image_id = images_[name];
  const YamlNode service = resolve_container_references(service_node(name), container_refs_);
  params.hash = sha256_hex(service_hash_input(service));
  if (replaced) {
    // This becomes the label by which Docker Compose marks a replacement.
    params.replaces = name + "-" + std::to_string(number);
    if (!options_.renew_anonymous_volumes) {
      TRY(params.anonymous_volumes, list_anonymous_volumes(ctx_, replaced->id));
    }
  }
  TRY(const JsonObject body, make_container_request(project_, service, params, container_refs_));
  const std::string initial_name = replaced ? replaced->id.substr(0, 12) + "_" + params.name : params.name;
  auto result = ctx_.client.containers().create(body, initial_name, service.text_of("platform"));
  if (!result && result.error().code == Code::kConflict && replica_count(name) > 1 &&
      !service.text_of("container_name").empty())
    result.error().message +=
        "\nTo scale the service " + name + ", remove its container_name from the Compose file.";
  TRY(const client::WriteResult created, std::move(result));
  if (replaced) {
    TRYV(stop_container(ctx_, project_, *replaced, options_.stop));
    TRYV(ignore_not_found(ctx_.client.containers().remove(replaced->id, {.force = true})));
    TRYV(ctx_.client.containers().rename(created.id, params.name));
  }
  ctx_.report("Container", params.name, replaced ? "Recreated" : "Created");
  return ContainerRef{created.id, params.name};
}

Result<std::string> Converger::create_one_off(ContainerParams params) {
  const std::string& name = params.service;
  if (params.name.empty()) params.name = project_.name + "-" + name + "-run-" + params.slug.substr(0, 12);
  params.image_id = images_[name];
  TRYV(list_containers());
  const YamlNode service = resolve_container_references(service_node(name), container_refs_);
  params.hash = sha256_hex(service_hash_input(service));
  TRY(JsonObject body, make_container_request(project_, service, params, container_refs_));
  // The process must see the end of its input when the client's input ends.
  body["AttachStdin"] = is_enabled(service, "stdin_open");
  body["StdinOnce"] = is_enabled(service, "stdin_open");
  TRY(const client::WriteResult created,
      ctx_.client.containers().create(body, params.name, service.text_of("platform")));
  TRYV(inject_files(ctx_, project_, service, created.id));
  return created.id;
}

Result<> Converger::start(const std::atomic<bool>* cancelled) const {
  StartOptions options{.services = selected_,
                       .ignores_other_services = true,
                       .timeout_seconds = options_.wait_timeout_seconds,
                       .cancelled = cancelled};
  options.services.insert(options.services.end(), adopted_.begin(), adopted_.end());
  return start_services(ctx_, project_, options);
}

Result<> Converger::wait() const {
  return wait_until_ready(ctx_, project_, selected_, options_.wait_timeout_seconds);
}

}  // namespace panal::compose
