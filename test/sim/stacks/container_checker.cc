#include "sim/stacks/container_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace panal::sim {

static bool is_container_of(const Container& container, const StackFile::Entry& entry) {
  return container.service_name == entry.name && container.image == entry.image;
}

static bool is_of_shop(const Container& container) {
  return container.service_name.starts_with(kShopStack + "_");
}

static bool is_sound_migration(const Container& container) {
  return container.image.starts_with("batch") || container.image.starts_with("lengthy");
}

ContainerChecker::ContainerChecker(SimWorld& world, const Store& store) : world_(world), store_(store) {
  for (const auto& node : world_.nodes)
    node->machine->on_container_event = std::bind_front(&ContainerChecker::on_event, this);
}

ContainerChecker::~ContainerChecker() {
  for (const auto& node : world_.nodes) node->machine->on_container_event = nullptr;
}

void ContainerChecker::begin_round() {
  ordered_files_.clear();
  started_.clear();
  std::map<std::string, int> earlier_runs = std::exchange(allowed_runs_, {});
  for (const auto& [id, task] : store_.tasks) {
    const std::string& image = task.spec.container.image;
    if (task.status.state >= TaskState::kRunning || earlier_runs[image] <= 0) continue;
    allowed_runs_[image] = 1;
    started_.emplace(task.service_name, image);  // Its dependencies were those of the earlier round.
  }
  for (const auto& [id, service] : store_.services) initial_spec_versions_[id] = service.spec_version;
  healthy_.clear();
  for (const Container* container : running_containers())
    if (container->healthy) healthy_.emplace(container->service_name, container->image);
}

void ContainerChecker::allow_migration(const StackFile& file) {
  if (file.has(ShopRole::kMigration)) ++allowed_runs_[file.services.at(ShopRole::kMigration).image];
}

std::vector<const Container*> ContainerChecker::running_containers() const {
  std::vector<const Container*> running;
  for (const auto& node : world_.nodes)
    for (const auto& [id, container] : node->machine->containers)
      if (container.running && is_of_shop(container)) running.push_back(&container);
  return running;
}

// ---- The invariants

void ContainerChecker::on_event(const Machine& machine, const Container& container, ContainerEvent event) {
  if (!is_of_shop(container)) return;
  static constexpr const char* kVerbs[] = {"starts", "is healthy", "finishes"};
  world_.note(fmt::format("deployments: {} of {} {}", container.image, container.service_name,
                          kVerbs[static_cast<size_t>(event)]));
  if (event == ContainerEvent::kHealthy) healthy_.emplace(container.service_name, container.image);
  if (event == ContainerEvent::kFinished && is_sound_migration(container))
    finished_[container.image] = world_.timeline.now;
  if (event != ContainerEvent::kStarted) return;
  check_single_writer(machine, container);
  check_migration_is_allowed(container);
  if (started_.emplace(container.service_name, container.image).second) check_order(container);
}

// Only the database has tasks with a mount, so any other service with that mount is its predecessor.
void ContainerChecker::check_single_writer(const Machine& machine, const Container& started) {
  if (started.mounts.empty()) return;
  for (const auto& [id, other] : machine.containers)
    if (other.running && other.service_id != started.service_id && !other.mounts.empty() &&
        other.mounts.front().source == started.mounts.front().source)
      world_.violate(fmt::format("deployments: two writers: {} starts while {} still has its data",
                                 started.service_name, other.service_name));
}

void ContainerChecker::check_migration_is_allowed(const Container& started) {
  if (is_sound_migration(started) && --allowed_runs_[started.image] < 0)
    world_.violate("deployments: a migration runs again: " + started.image);
}

void ContainerChecker::check_order(const Container& started) {
  // The rolling update of an earlier round may still be under way.
  if (started.spec_version <= initial_spec_versions_[started.service_id]) return;
  bool is_too_early = false;
  for (const auto& [file, direction] : ordered_files_)
    for (const auto& [role, entry] : file.services) {
      if (!is_container_of(started, entry)) continue;
      if (are_dependencies_met(file, role, direction)) return;
      is_too_early = true;
    }
  if (is_too_early)
    world_.violate(fmt::format("deployments: a service starts before its dependency: {} of {}", started.image,
                               started.service_name));
}

// An undo may have stopped a dependency by the time that a container of the deployment starts.
bool ContainerChecker::are_dependencies_met(const StackFile& file, ShopRole role, Direction direction) const {
  return std::ranges::all_of(file.dependencies_of(role), [&](ShopRole dependency) {
    const StackFile::Entry& entry = file.services.at(dependency);
    if (dependency == ShopRole::kMigration)
      return direction == Direction::kRestored || finished_.contains(entry.image);
    return direction == Direction::kRestored ? find_idle_server(file, dependency).empty()
                                             : healthy_.contains({entry.name, entry.image});
  });
}

// ---- What runs

bool ContainerChecker::is_running(const StackFile::Entry& entry) const {
  return std::ranges::any_of(running_containers(),
                             [&](const Container* container) { return is_container_of(*container, entry); });
}

std::string ContainerChecker::find_idle_server(const StackFile& file, ShopRole role) const {
  if (role == ShopRole::kMigration) return "";
  const StackFile::Entry& entry = file.services.at(role);
  const bool must_listen = role == ShopRole::kWeb && (file.layout.has_port || file.layout.has_route);
  const auto serves = [&](const Container* container) {
    return is_container_of(*container, entry) && container->healthy && !container->is_stopping &&
           (!must_listen ||
            std::ranges::count(listening_ports(*container, world_.timeline.now), kServerPort) > 0);
  };
  const auto serving = static_cast<uint64_t>(std::ranges::count_if(running_containers(), serves));
  if (serving >= entry.replicas) return "";
  return fmt::format("{} of {} serves in {} of {} containers", entry.image, entry.name, serving,
                     entry.replicas);
}

std::string ContainerChecker::find_idle_server(const StackFile& file) const {
  for (const auto& [role, entry] : file.services)
    if (std::string idle = find_idle_server(file, role); !idle.empty()) return idle;
  return "";
}

std::string ContainerChecker::find_unfinished_migration(const StackFile& file, MonoTime since) const {
  if (!file.has(ShopRole::kMigration)) return "";
  const StackFile::Entry& entry = file.services.at(ShopRole::kMigration);
  const auto finished = finished_.find(entry.image);
  if (finished != finished_.end() && (!entry.is_job || finished->second >= since)) return "";
  return fmt::format("{} of {} has not finished", entry.image, entry.name);
}

std::string ContainerChecker::find_leftover(const StackFile& file) const {
  for (const Container* container : running_containers())
    if (std::ranges::none_of(
            file.services, [&](const auto& service) { return is_container_of(*container, service.second); }))
      return fmt::format("{} of {} still runs", container->image, container->service_name);
  return "";
}

}  // namespace panal::sim
