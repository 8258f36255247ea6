#include "cli/compose/operations/converger.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/operations/startup.h"
#include "client/projects.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/print/config_hash.h"
#include "compose/spec/map_index.h"
#include "project/placement/parts.h"
#include "sys/tls/sha256_digest.h"

namespace panal::compose {

// Returns the short ID of the container that `container` was created to replace, or "" if it has its final
// name.
static std::string replaced_id_of(const Project& project, const ProjectContainer& container) {
  const std::string id = container.name.substr(0, kReplacedIdLength);
  const std::string name = service_container_name(project, container.service, container.number);
  return container.name == id + "_" + name ? id : "";
}

static void warn_about_ignored_fields(const YamlNode& service, const std::string& name) {
  const YamlNode& check = field_or_empty(service, "healthcheck");
  if (check.find("start_interval") && !check.find("start_period"))
    warn("services." + name +
         ".healthcheck.start_interval has no effect without start_period, unless the image sets one");
}

// Only a deployment knows which services run in the swarm, and connects the containers to those. A worker has
// no list of projects, but has the overlay networks that its containers have joined.
static Result<> check_has_no_swarm_services(const Context& ctx, const Project& project,
                                            const std::vector<ProjectContainer>& containers) {
  const auto projects = client::list_projects(ctx.client).value_or(std::vector<client::ProjectInfo>());
  const auto listed = std::ranges::find(projects, project.name, &client::ProjectInfo::name);
  const auto has_joined_overlay = [&project](const ProjectContainer& container) {
    return std::ranges::any_of(project.section("networks").entries, [&container](const YamlEntry& network) {
      return std::ranges::count(container.networks, network.value.text_of("name") + kOverlaySuffix) > 0;
    });
  };
  if (listed == projects.end() ? std::ranges::none_of(containers, has_joined_overlay)
                               : !listed->has_swarm_services())
    return {};
  return fail(Code::kConflict,
              "some services of " + project.name + " run in the swarm: use \"panal deploy\"");
}

Result<> Converger::create_resources() {
  TRYV(refresh_selection());
  if (!options_.is_one_off) TRYV(check_has_no_swarm_services(ctx_, project_, selection_.containers));
  for (const auto& [name, count] : options_.scale)
    if (!project_.find_service(name)) return fail(Code::kNotFound, "no such service: " + name);
  const std::vector<std::string> names = selection_.service_names();
  TRYV(check_container_names(project_.section("services"), names));
  TRY(images_, ensure_images(ctx_, project_, names, options_.images));
  TRYV(ensure_resources());
  // Builds can take long, and replacing a network or volume changes containers.
  TRYV(refresh_selection());
  TRYV(handle_orphans());
  return converge_all();
}

// Lists the project's containers, and fills `selection_`, `containers_` and `container_refs_`.
Result<> Converger::refresh_selection() {
  ActualState actual;
  TRY(actual.containers, list_project_containers(ctx_, project_.name));
  const SelectionRequest request{.kind = options_.is_one_off ? SelectionKind::kRun : SelectionKind::kConverge,
                                 .services = options_.services,
                                 .follows_dependencies = options_.include_dependencies,
                                 .all_resources = ctx_.all_resources};
  TRY(selection_, select_targets(project_, request, actual));
  containers_ = group_by_service(actual.containers);
  container_refs_.clear();
  for (const auto& [name, containers] : containers_)
    for (const ProjectContainer& container : containers)
      container_refs_[name].push_back({container.id, container.name});
  return read_env_files();
}

// Reads the env files of the services that may get new containers. Those of other services need not exist.
Result<> Converger::read_env_files() {
  std::set<std::string> names;
  for (const SelectedService& service : selection_.services) names.insert(service.name);
  std::set<std::string> with_users = names;
  for (const SelectedService& service : selection_.namespace_users) with_users.insert(service.name);
  const auto has_unread_file = [&](const std::string& name) {
    return service_node(name).find("env_file") != nullptr;
  };
  if (std::ranges::none_of(with_users, has_unread_file)) return {};
  Result<Project> attempt = project_.reload_with_env_files(with_users);
  // The services that merely share a namespace must not block the selected ones.
  if (!attempt && with_users != names) attempt = project_.reload_with_env_files(names);
  TRY(Project reloaded, std::move(attempt));
  for (const std::string& warning : reloaded.warnings)
    if (std::ranges::count(project_.warnings, warning) == 0) warn(warning);
  reloaded.default_environment = project_.default_environment;
  project_ = std::move(reloaded);
  return {};
}

Result<> Converger::ensure_resources() {
  ReplaceOptions replace{.stop = options_.stop, .deletes_data = options_.recreate_volumes};
  for (const ProjectContainer& container : selection_.containers) replace.containers.insert(container.id);
  for (const ProjectContainer& container : selection_.orphans)
    if (options_.remove_orphans) replace.containers.insert(container.id);
  for (const YamlEntry& network : project_.section("networks").entries) {
    if (!selection_.networks.contains(network.key)) continue;
    TRY(EnsuredNetwork ensured, ensure_network(ctx_, project_, network, replace));
    network_names_[network.key] = ensured.name;
    recreated_.merge(ensured.disconnected);
  }
  for (const YamlEntry& volume : project_.section("volumes").entries)
    if (selection_.volumes.contains(volume.key)) TRYV(ensure_volume(ctx_, project_, volume, replace));
  return {};
}

// Creates the volumes that `service` mounts beyond the selected ones. The daemon would create them without
// the project's labels and options.
Result<> Converger::ensure_other_volumes(const YamlNode& service) {
  const std::set<std::string> keys = volume_keys_of(service);
  for (const YamlEntry& volume : project_.section("volumes").entries) {
    if (keys.contains(volume.key) && !selection_.volumes.contains(volume.key))
      TRYV(ensure_volume(ctx_, project_, volume, ReplaceOptions{}));
  }
  return {};
}

Result<> Converger::handle_orphans() {
  const std::vector<ProjectContainer>& orphans = selection_.orphans;
  if (orphans.empty()) return {};
  if (options_.remove_orphans) {
    TRYV(stop_dependents_first(ctx_, project_, orphans, options_.stop));
    return remove_containers(ctx_, orphans);
  }
  if (project_.is_variable_true("COMPOSE_IGNORE_ORPHANS")) return {};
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

// Converges the containers of the selected services in dependency order, and then those of the other services
// that lost a shared namespace in the process.
Result<> Converger::converge_all() {
  std::vector<SelectedService> services = selection_.services;
  std::erase_if(services,
                [&](const SelectedService& service) { return options_.is_one_off && service.is_named; });
  for (const SelectedService& service : services)
    for (const Dependency& dependency : service.dependencies)
      if (dependency.restart) restarts_with_.emplace(dependency.service, service.name);
  for (const SelectedService& service : services) {
    const RecreatePolicy policy = service.is_named ? options_.recreate : options_.recreate_dependencies;
    TRYV(
        converge_service(service.name, recreated_.contains(service.name) ? RecreatePolicy::kAlways : policy));
  }
  // The services below are running, so they are replaced only if the caller will also start the replacements.
  if (!options_.start_containers) return {};
  // A container in the namespace of a replaced one cannot reach the replacement. It could not start again
  // either, because it refers to the old container's ID. Its service keeps its current scale.
  const auto is_recreated = [&](const std::string& name) { return recreated_.contains(name); };
  for (const SelectedService& service : selection_.namespace_users) {
    const std::vector<std::string> owners = namespace_owners(service_node(service.name));
    if (std::ranges::none_of(owners, is_recreated)) continue;
    if (service_node(service.name).find("env_file")) {
      warn("service " + service.name +
           " has lost a shared namespace, and was not recreated because an env file could not be read");
      continue;
    }
    TRY(auto images, ensure_images(ctx_, project_, {service.name}, {}));
    images_.merge(images);
    TRYV(ensure_other_volumes(service_node(service.name)));
    options_.scale.emplace(service.name, static_cast<int>(containers_[service.name].size()));
    adopted_.push_back(service);
    TRYV(converge_service(service.name, RecreatePolicy::kAlways));
  }
  return {};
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

DesiredService Converger::desired_state(const std::string& name, RecreatePolicy policy) {
  const YamlNode service = resolve_container_references(service_node(name), container_refs_);
  DesiredService desired;
  desired.count = replica_count(name);
  desired.recreate = policy;
  if (policy != RecreatePolicy::kIfChanged || containers_[name].empty()) return desired;
  desired.hash = sha256_hex(service_hash_input(service));
  desired.own_hash = sha256_hex(service_hash_input(service, HashVariant::kCompose5));
  // A container can have a different hash although the files are unchanged, if another version of Compose
  // created it. The hashes of those versions require reloading the files, so they are computed only after a
  // mismatch.
  const auto has_other_hash = [&](const ProjectContainer& container) {
    return container.hash != desired.hash && container.hash != desired.own_hash;
  };
  if (std::ranges::any_of(containers_[name], has_other_hash)) add_other_hashes(name, desired);
  desired.image_id = images_[name].id;
  desired.manifest_digest = images_[name].manifest_digest;
  desired.attachments = expected_mounts(project_, service);
  desired.attachments.images = images_[name].mounted;
  for (const YamlEntry& network : field_or_empty(service, "networks").entries) {
    const std::string written = field_or_empty(project_.section("networks"), network.key).text_of("name");
    desired.attachments.networks.push_back(std::set<std::string>{written, network_names_[network.key]});
  }
  // Every start injects the files again, so only an active container can have outdated ones. It needs no
  // variable that is unset now.
  const auto files = injected_files(project_, service);
  for (const ProjectContainer& container : containers_[name]) {
    if (files && container.is_active() && has_outdated_files(ctx_, container, *files))
      desired.with_outdated_files.insert(container.id);
  }
  return desired;
}

// Removes, recreates and creates containers until the service matches its definition. It starts none.
Result<> Converger::converge_service(const std::string& name, RecreatePolicy policy) {
  TRYV(remove_unused_replacements(name));
  const ContainerChanges changes = plan_container_changes(containers_[name], desired_state(name, policy));
  // Nothing is stopped for a container that is known not to work.
  if (!changes.recreate.empty() || !changes.create.empty()) {
    TRYV(check_supported_fields(service_node(name), name));
    TRYV(check_container_references(service_node(name), name, container_refs_));
    if (options_.start_containers) TRYV(check_startable(project_, name));
    warn_about_ignored_fields(service_node(name), name);
  }
  TRYV(for_each_parallel(ctx_, changes.remove, [&](const ProjectContainer& container) -> Result<> {
    TRYV(stop_container(ctx_, project_, container, options_.stop));
    return remove_container(ctx_, container);
  }));
  if (!changes.recreate.empty()) TRYV(stop_dependents(name));
  std::multimap<int, ContainerRef> by_number;
  for (const ProjectContainer& container : changes.keep) {
    TRY(const ContainerRef kept, keep_container(container));
    by_number.emplace(container.number, kept);
  }
  for (const ProjectContainer& old : changes.recreate) {
    TRY(const ContainerRef created, create_container(name, old.number, &old));
    by_number.emplace(old.number, created);
    recreated_.insert(name);
  }
  for (const int number : changes.create) {
    TRY(const ContainerRef created, create_container(name, number, /*replaced=*/nullptr));
    by_number.emplace(number, created);
  }
  // Services that converge later refer to the first of these, and the next command must find the same one.
  std::vector<ContainerRef>& refs = container_refs_[name];
  refs.clear();
  for (const auto& [number, container] : by_number) refs.push_back(container);
  return {};
}

// An interrupted command can leave both a container and its replacement, which has then never run.
Result<> Converger::remove_unused_replacements(const std::string& name) {
  std::vector<ProjectContainer>& containers = containers_[name];
  for (const ProjectContainer& container : std::vector(containers)) {
    const std::string replaced = replaced_id_of(project_, container);
    const auto is_replaced = [&](const ProjectContainer& other) { return other.id.starts_with(replaced); };
    if (replaced.empty() || container.state != "created" || std::ranges::none_of(containers, is_replaced))
      continue;
    TRYV(remove_container(ctx_, container));
    std::erase_if(containers, [&](const ProjectContainer& other) { return other.id == container.id; });
  }
  return {};
}

// Reports a container that is up to date, and gives it its final name if an interrupted command did not.
Result<ContainerRef> Converger::keep_container(const ProjectContainer& container) {
  ContainerRef out{container.id, container.name};
  if (!replaced_id_of(project_, container).empty()) {
    const std::string name = container.name.substr(kReplacedIdLength + 1);
    ctx_.report("Container", name, "Recreate");
    const Result<> renamed = ctx_.client.containers().rename(container.id, name);
    if (!renamed && renamed.error().code != Code::kConflict) return fail(renamed.error());
    if (renamed) {
      out.name = name;
      ctx_.report("Container", name, "Recreated");
    } else {
      warn("container " + container.name + " keeps its temporary name: " + renamed.error().message);
    }
  }
  if (container.is_running()) ctx_.report("Container", out.name, "Running");
  return out;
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
  params.image_id = images_[name].id;
  params.manifest_digest = images_[name].manifest_digest;
  params.mounted_images = mounted_images_label(images_[name].mounted);
  const YamlNode service = resolve_container_references(service_node(name), container_refs_);
  params.hash = sha256_hex(service_hash_input(service, HashVariant::kCompose5));
  if (replaced) {
    // This becomes the label by which Docker Compose marks a replacement.
    params.replaces = name + "-" + std::to_string(number);
    if (!options_.renew_anonymous_volumes) {
      TRY(params.anonymous_volumes, list_anonymous_volumes(ctx_, replaced->id));
    }
  }
  TRY(JsonObject body, make_container_request(project_, service, params, container_refs_));
  const std::string initial_name =
      replaced ? replaced->id.substr(0, kReplacedIdLength) + "_" + params.name : params.name;
  ctx_.report("Container", params.name, replaced ? "Recreate" : "Creating");
  auto result = ctx_.client.containers().create(body, initial_name, service.text_of("platform"));
  if (!result && result.error().code == Code::kConflict && replica_count(name) > 1 &&
      !service.text_of("container_name").empty())
    result.error().message +=
        "\nTo scale the service " + name + ", remove its container_name from the Compose file.";
  TRY(const client::WriteResult created, std::move(result));
  if (replaced) {
    TRYV(stop_without_report(ctx_, project_, *replaced, options_.stop));
    TRYV(ignore_not_found(ctx_.client.containers().remove(replaced->id, {.force = true})));
    TRYV(ctx_.client.containers().rename(created.id, params.name));
  }
  ctx_.report("Container", params.name, replaced ? "Recreated" : "Created");
  return ContainerRef{created.id, params.name};
}

Result<std::string> Converger::create_one_off(const YamlNode& definition, ContainerParams params) {
  const std::string& name = params.service;
  if (params.name.empty()) params.name = project_.name + "-" + name + "-run-" + params.slug.substr(0, 12);
  params.image_id = images_[name].id;
  TRYV(check_container_references(definition, name, container_refs_));
  TRYV(ensure_other_volumes(definition));
  const YamlNode service = resolve_container_references(definition, container_refs_);
  params.hash = sha256_hex(service_hash_input(service, HashVariant::kCompose5));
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
  StartOptions options{.services = selection_.services,
                       .awaiting_service = options_.is_one_off ? options_.services.front() : "",
                       .timeout_seconds = options_.wait_timeout_seconds,
                       .cancelled = cancelled};
  for (const SelectedService& service : adopted_) {
    if (service.name == options.awaiting_service)
      options.awaiting_service.clear();
    else
      options.services.push_back(service);
  }
  return start_services(ctx_, project_, options);
}

Result<> Converger::wait() const {
  return wait_until_ready(ctx_, project_, selection_.service_names(), options_.wait_timeout_seconds);
}

}  // namespace panal::compose
