#include "compose/plan/selection.h"

#include <algorithm>

#include "compose/plan/convert.h"

namespace panal::compose {
namespace {

// Returns the enabled services and those that have a container, each after its dependencies. A dependency on
// any other service is left out. So is one that would close a cycle, which outdated labels can form.
std::vector<SelectedService> order_known_services(const Project& project,
                                                  const std::vector<ProjectContainer>& containers) {
  std::map<std::string, std::vector<Dependency>> declared;
  for (const YamlEntry& service : project.section("services").entries)
    declared.emplace(service.key, dependencies_of(service.value));
  for (const ProjectContainer& container : containers)
    if (!container.is_one_off) declared.emplace(container.service, container.dependencies);
  for (const ProjectContainer& container : containers) declared.try_emplace(container.service);

  YamlNode graph = YamlNode::map();
  for (const auto& [name, dependencies] : declared) {
    YamlNode edges = YamlNode::map();
    for (const Dependency& dependency : dependencies) edges.at(dependency.service) = YamlNode::map();
    graph.entries.push_back({name, {}, YamlNode::map()});
    graph.entries.back().value.at("depends_on") = std::move(edges);
  }
  std::vector<SelectedService> out;
  std::set<std::string> earlier;
  for (const std::string& name : dependency_order(graph)) {
    std::vector<Dependency>& dependencies = declared[name];
    std::erase_if(dependencies,
                  [&](const Dependency& dependency) { return !earlier.contains(dependency.service); });
    out.push_back({.name = name, .dependencies = std::move(dependencies)});
    earlier.insert(name);
  }
  return out;
}

// Whether `section` defines a resource with this name, and no entry calls it external.
bool is_managed_resource(const YamlNode& section, const std::string& name) {
  bool is_defined = false;
  for (const YamlEntry& resource : section.entries) {
    if (resource.value.text_of("name") != name) continue;
    if (is_enabled(resource.value, "external")) return false;
    is_defined = true;
  }
  return is_defined;
}

bool has_no_replicas(const YamlNode& service) {
  return service.text_of("scale") == "0" || field_or_empty(service, "deploy").text_of("replicas") == "0";
}

class TargetSelector {
 public:
  TargetSelector(const Project& project, const SelectionRequest& request, const ActualState& actual)
      : project_(project),
        request_(request),
        actual_(actual),
        known_(order_known_services(project, actual.containers)) {}

  Result<Selection> run() {
    TRYV(select_named());
    if (request_.follows_dependencies && is(SelectionKind::kRestart)) add_restarting_dependents();
    if (request_.follows_dependencies && (needs_definitions() || is(SelectionKind::kStart)))
      TRYV(add_dependencies());
    for (const SelectedService& service : known_)
      if (selected_.contains(service.name)) add_service(service);
    for (const ProjectContainer& container : actual_.containers) {
      if (is_selected(container)) out_.containers.push_back(container);
      if (is_orphan(container)) out_.orphans.push_back(container);
    }
    if (converges()) {
      add_used_resources();
      add_namespace_users();
    }
    // Networks and volumes are removed only together with the whole project.
    if (is(SelectionKind::kDown) && request_.services.empty()) {
      out_.networks = removable(actual_.networks, "networks");
      out_.volumes = removable(actual_.volumes, "volumes");
    }
    if (is(SelectionKind::kInspect)) add_listed_volumes();
    out_.is_by_labels = selects_by_labels();
    return std::move(out_);
  }

 private:
  bool is(SelectionKind kind) const { return request_.kind == kind; }
  bool converges() const { return is(SelectionKind::kConverge) || is(SelectionKind::kRun); }
  bool needs_definitions() const { return converges() || is(SelectionKind::kDefinitions); }
  bool has_files() const { return !project_.files.empty(); }
  bool selects_by_labels() const {
    return !needs_definitions() && (request_.selects_by_labels || !has_files());
  }
  bool is_active_service(const std::string& name) const {
    return selects_by_labels() || project_.find_service(name);
  }

  Result<> select_named() {
    for (const std::string& name : request_.services) {
      // The containers of a service that the files no longer define can still be managed by its name.
      const bool is_known = std::ranges::find(known_, name, &SelectedService::name) != known_.end();
      if (!is_known || (needs_definitions() && !project_.find_service(name)))
        return fail(Code::kNotFound, "no such service: " + name);
      named_.insert(name);
    }
    const bool sees_all =
        is(SelectionKind::kInspect) || (is(SelectionKind::kKill) && request_.includes_orphans);
    for (const SelectedService& service : known_)
      if (request_.services.empty() && (sees_all || is_active_service(service.name)))
        named_.insert(service.name);
    selected_ = named_;
    return {};
  }

  Result<> add_dependencies() {
    // Backward, each service comes before its dependencies, so one pass finds them all.
    for (auto service = known_.rbegin(); service != known_.rend(); ++service) {
      if (!selected_.contains(service->name)) continue;
      for (const Dependency& dependency : service->dependencies)
        if (is_active_service(dependency.service)) selected_.insert(dependency.service);
      if (!converges() || request_.services.empty()) continue;
      for (const Dependency& dependency : dependencies_of(*project_.find_service(service->name)))
        if (dependency.is_required && !project_.find_service(dependency.service))
          return fail(Code::kNotFound, "no such service: " + dependency.service);
    }
    return {};
  }

  void add_restarting_dependents() {
    const auto restarts = [&](const Dependency& dependency) {
      return dependency.restart && selected_.contains(dependency.service);
    };
    for (const SelectedService& service : known_)
      if (is_active_service(service.name) && std::ranges::any_of(service.dependencies, restarts))
        selected_.insert(service.name);
  }

  void add_service(SelectedService service) {
    service.is_named = named_.contains(service.name);
    for (Dependency& dependency : service.dependencies) {
      const YamlNode* definition = project_.find_service(dependency.service);
      // These dependencies only set the order. `up` can override the number of replicas, so it keeps the
      // condition.
      const bool is_absent = !converges() && definition && has_no_replicas(*definition);
      if (is_absent || (is(SelectionKind::kRestart) && !dependency.restart))
        dependency.condition = Condition::kStarted;
    }
    // Even if the labels select the containers, the files say whose data the user wants to delete.
    if (!has_files() || !request_.services.empty() || project_.find_service(service.name))
      out_.anonymous_volume_owners.insert(service.name);
    out_.services.push_back(std::move(service));
  }

  bool is_orphan(const ProjectContainer& container) const {
    if (container.is_one_off) return container.state == "exited" || container.state == "dead";
    return has_files() && !project_.defines_service(container.service);
  }

  // Whether the command acts on the service's regular containers.
  bool acts_on(const std::string& service) const {
    return selected_.contains(service) && !(is(SelectionKind::kRun) && named_.contains(service));
  }

  bool is_selected(const ProjectContainer& container) const {
    if (is(SelectionKind::kDown) && request_.includes_orphans)
      return acts_on(container.service) || is_orphan(container) ||
             (has_files() && !project_.defines_service(container.service));
    const bool sees_one_offs = is(SelectionKind::kInspect) || is(SelectionKind::kKill);
    return acts_on(container.service) && (!container.is_one_off || sees_one_offs);
  }

  void add_used_resources() {
    for (const std::string& name : selected_) {
      const YamlNode& service = *project_.find_service(name);
      for (const YamlEntry& network : field_or_empty(service, "networks").entries)
        out_.networks.insert(network.key);
      out_.volumes.merge(volume_keys_of(service));
    }
    if (!request_.all_resources) return;
    for (const YamlEntry& network : project_.section("networks").entries) out_.networks.insert(network.key);
    for (const YamlEntry& volume : project_.section("volumes").entries) out_.volumes.insert(volume.key);
  }

  void add_namespace_users() {
    std::set<std::string> running;
    for (const ProjectContainer& container : actual_.containers)
      if (!container.is_one_off && container.is_running()) running.insert(container.service);
    std::set<std::string> users;
    const auto may_be_replaced = [&](const std::string& name) {
      return acts_on(name) || users.contains(name);
    };
    for (const SelectedService& service : known_) {
      const YamlNode* definition = project_.find_service(service.name);
      if (!definition || acts_on(service.name) || !running.contains(service.name)) continue;
      const std::vector<std::string> owners = namespace_owners(*definition);
      if (std::ranges::none_of(owners, may_be_replaced)) continue;
      users.insert(service.name);
      out_.namespace_users.push_back(service);
    }
  }

  // The label alone decides only without a Compose file.
  std::set<std::string> removable(const std::vector<ProjectResource>& resources,
                                  std::string_view section) const {
    std::set<std::string> out;
    for (const ProjectResource& resource : resources)
      if (!has_files() || is_managed_resource(project_.section(section), resource.name))
        out.insert(resource.name);
    return out;
  }

  void add_listed_volumes() {
    std::set<std::string> keys;
    for (const std::string& name : request_.services)
      if (const YamlNode* service = project_.find_service(name)) keys.merge(volume_keys_of(*service));
    std::set<std::string> mounted;
    for (const ProjectContainer& container : out_.containers)
      for (const auto& [path, source] : container.mounts) mounted.insert(source);
    for (const ProjectResource& volume : actual_.volumes)
      if (request_.services.empty() || keys.contains(volume.key) || mounted.contains(volume.name))
        out_.volumes.insert(volume.name);
  }

  const Project& project_;
  const SelectionRequest& request_;
  const ActualState& actual_;
  const std::vector<SelectedService> known_;
  std::set<std::string> named_;
  std::set<std::string> selected_;  // `named_` and the services that dependencies add
  Selection out_;
};

}  // namespace

std::vector<std::string> Selection::service_names() const {
  std::vector<std::string> out;
  out.reserve(services.size());
  for (const SelectedService& service : services) out.push_back(service.name);
  return out;
}

Result<Selection> select_targets(const Project& project, const SelectionRequest& request,
                                 const ActualState& actual) {
  return TargetSelector(project, request, actual).run();
}

std::vector<std::vector<ProjectContainer>> group_by_stop_order(
    const Project& project, const std::vector<ProjectContainer>& containers) {
  // A service's depth is the length of the longest chain of dependencies below it.
  std::map<std::string, size_t> depths;
  for (const SelectedService& service : order_known_services(project, containers)) {
    size_t depth = 0;
    for (const Dependency& dependency : service.dependencies)
      depth = std::max(depth, depths[dependency.service] + 1);
    depths[service.name] = depth;
  }
  std::map<size_t, std::vector<ProjectContainer>> levels;
  for (const ProjectContainer& container : containers) levels[depths[container.service]].push_back(container);
  std::vector<std::vector<ProjectContainer>> out;
  for (auto level = levels.rbegin(); level != levels.rend(); ++level) out.push_back(std::move(level->second));
  return out;
}

std::set<std::string> volume_keys_of(const YamlNode& service) {
  std::set<std::string> out;
  for (const YamlNode& mount : field_or_empty(service, "volumes").items)
    if (mount.text_of("type") == "volume" && !mount.text_of("source").empty())
      out.insert(mount.text_of("source"));
  return out;
}

}  // namespace panal::compose
