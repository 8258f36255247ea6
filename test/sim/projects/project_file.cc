#include "sim/projects/project_file.h"

#include "base/text.h"
#include "sim/alerts/operator.h"
#include "swarm/control/services.h"

namespace panal::project_sim {

// Each exceeds the life of a container that crashes or quits at once.
static constexpr Duration kHomeMonitor = 1500ms, kTaskMonitor = 3s;

bool ProjectFile::is_at_home(const std::string& service) const {
  return services.contains(service) && !services.at(service).is_in_swarm;
}

std::string ProjectFile::describe() const {
  std::vector<std::string> parts;
  parts.reserve(services.size());
  for (const auto& [name, entry] : services)
    parts.push_back(name + "=" + entry.image + (entry.is_in_swarm ? "(swarm)" : ""));
  return join(parts, " ");
}

HomeRelease make_home_release(const ProjectFile& file) {
  HomeRelease release{.content = " "};
  for (const auto& [name, entry] : file.services) {
    if (entry.is_in_swarm) continue;
    release.services.push_back({.name = name,
                                .image = entry.image,
                                .image_id = entry.image,
                                .fingerprint = entry.image,
                                .monitor = kHomeMonitor.count(),
                                .must_complete = name == "migrate",
                                .has_writable_mount = name == "db"});
    if (name == "web") release.services.back().uses = {"db"};
    for (const std::string& dependency : entry.dependencies) release.content += name + ">" + dependency + " ";
  }
  return release;
}

bool depends_on(const HomeRelease& release, const std::string& service, const std::string& dependency) {
  return release.content.contains(" " + service + ">" + dependency + " ");
}

static StepDependency make_dependency(const std::string& service) {
  return {.service = scope_service(service), .must_complete = is_command(service)};
}

static DeploymentStep make_swarm_step(const control::Context& context, const std::string& name,
                                      const ProjectFile::Entry& entry) {
  ServiceSpec spec = sim::simple_service(scope_service(name), entry.image);
  spec.labels[kStackLabel] = kProjectName;
  spec.task.restart = {.condition = is_command(name) ? RestartCondition::kNone : RestartCondition::kAny,
                       .delay = Duration(500ms).count()};
  if (is_command(name))
    spec.mode = ServiceMode::kReplicatedJob;
  else
    spec.update = spec.rollback = UpdateConfig{.monitor = kTaskMonitor.count()};
  control::normalize_service_spec(context, spec);

  DeploymentStep step{{std::move(spec)}};
  for (const std::string& dependency : entry.dependencies)
    step.dependencies.push_back(make_dependency(dependency));
  step.service.dependencies = step.dependencies;
  return step;
}

// As in the client, a service's level is even at home and odd in the swarm.
static std::map<size_t, std::vector<std::string>> group_by_level(const ProjectFile& file) {
  std::map<std::string, size_t> levels;
  std::map<size_t, std::vector<std::string>> groups = {{0, {}}};
  for (const std::string& name : kServiceOrder) {
    if (!file.services.contains(name)) continue;
    size_t level = 0;
    for (const std::string& dependency : file.services.at(name).dependencies)
      level = std::max(level, levels.at(dependency));
    if ((level % 2 == 0) != file.is_at_home(name)) ++level;
    levels[name] = level;
    groups[level].push_back(name);
  }
  return groups;
}

DeploymentPlan plan_project(const control::Context& context, const ProjectFile& file) {
  DeploymentPlan plan{.home = HomePlan{make_home_release(file)}};
  for (const auto& [level, names] : group_by_level(file)) {
    if (level % 2 == 1) {
      for (const std::string& name : names)
        plan.steps.push_back(make_swarm_step(context, name, file.services.at(name)));
      continue;
    }
    HomeStep& step = plan.home->steps.emplace_back(HomeStep{plan.steps.size(), names});
    for (const std::string& name : names)
      for (const std::string& dependency : file.services.at(name).dependencies)
        if (!file.is_at_home(dependency)) step.dependencies.push_back(make_dependency(dependency));
  }

  for (const std::string& id : context.store.indexes.services_by_stack(kProjectName)) {
    const std::string name = context.store.service(id)->spec.name.substr(kProjectName.size() + 1);
    if (file.is_at_home(name)) plan.displaced.push_back(id);
    if (!file.services.contains(name)) plan.pruned.push_back(id);
  }
  return plan;
}

// ---- Releases

void ProjectReleases::set_program(ProjectFile& file, const std::string& service, const std::string& program) {
  file.services[service].image = program + ":" + std::to_string(++version_);
}

void ProjectReleases::add_optional_service(ProjectFile& file, const std::string& service) {
  set_program(file, service, service == "seed" ? "quitting" : "app");
  ProjectFile::Entry& entry = file.services[service];
  entry.is_in_swarm = is_mixed_ && service == "extra" && random_.chance(0.5);
  if (service == "proxy") entry.dependencies = {"web"};
}

ProjectFile ProjectReleases::first() {
  ProjectFile file;
  set_program(file, "db", "database-1");
  set_program(file, "web", "app");
  ProjectFile::Entry& web = file.services["web"];
  web.is_in_swarm = is_mixed_ && random_.chance(0.7);
  if (random_.chance(0.7)) web.dependencies.emplace_back("db");
  if (random_.chance(0.5)) {
    set_program(file, "migrate", "quitting");
    file.services["migrate"].is_in_swarm = is_mixed_ && random_.chance(0.3);
    file.services["migrate"].dependencies = {"db"};
    web.dependencies.emplace_back("migrate");
  }
  for (const char* service : {"seed", "proxy", "extra"})
    if (random_.chance(0.35)) add_optional_service(file, service);
  return file;
}

ProjectFile ProjectReleases::next(ProjectFile file) {
  for (auto& [name, entry] : file.services) {
    if (name == "web" || is_command(name) || random_.chance(0.3))
      set_program(file, name, is_command(name) ? "quitting" : entry.image.substr(0, entry.image.find(':')));
    if (is_mixed_ && (name == "web" || name == "extra") && random_.chance(0.25))
      entry.is_in_swarm = !entry.is_in_swarm;
  }
  // A new command that replaces a server is refused, so `seed` is never added.
  for (const char* service : {"proxy", "extra"})
    if (random_.chance(0.35) && file.services.erase(service) == 0) add_optional_service(file, service);
  if (random_.chance(0.2)) file.services.erase("seed");
  return file;
}

std::string ProjectReleases::break_service(ProjectFile& file) {
  static const std::vector<std::string> kPrograms = {"crashing", "broken", "missing", "unhealthy"};
  std::string service = random_.pick(kServiceOrder);
  if (!file.services.contains(service)) service = "web";
  const std::string& program =
      kPrograms[random_.below(is_command(service) || !file.is_at_home(service) ? 2 : 4)];
  set_program(file, service, program);
  return program;
}

}  // namespace panal::project_sim
