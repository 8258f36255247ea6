#include "recovery/restore/homes.h"

#include <fmt/core.h>

#include "model/cluster_state.h"
#include "swarm/stacks/home.h"

namespace panal {

// A home that is back has newer data than the backup.
static bool moves_to(const Store& store, const ProjectHome& home, const Node* successor) {
  const Node* current = stacks::find_home_node(store, home);
  return !current || current == successor || current->state != NodeState::kReady;
}

HomeReleases list_moving_releases(const Store& store, const BackupNode& former,
                                  const std::string& successor_id) {
  HomeReleases releases = list_home_releases(store, former);
  std::erase_if(releases, [&](const auto& entry) {
    return !moves_to(store, *store.stacks.at(entry.first).home, store.node(successor_id));
  });
  return releases;
}

Command move_homes(const Store& store, const BackupNode& former, const Node& successor, WallTime now,
                   std::vector<std::string>& notes) {
  Command command;
  command.time = now;
  for (const auto& [project, history] : store.stacks) {
    if (!history.home || !is_home(*history.home, former) || !moves_to(store, *history.home, &successor))
      continue;
    command.home_changes.push_back(
        {project, HomeChange::Action::kMove, stacks::make_project_home(successor)});
    if (stacks::find_home_node(store, *history.home) != &successor && history.has_services())
      notes.push_back(fmt::format("the home of project {} is now {}", project, display_name(successor)));
  }
  return command;
}

}  // namespace panal
