#include "recovery/restore/homes.h"

#include <fmt/core.h>

#include "model/cluster_state.h"
#include "swarm/stacks/home.h"

namespace panal {

// The machine may have joined again since the project's last deployment.
static bool is_former_home(const ProjectHome& home, const BackupNode& former) {
  return home.node_id == former.id ||
         (!former.machine.empty() && home.machine_id == former.machine && home.hostname == former.name);
}

Command move_homes(const Store& store, const BackupNode& former, const Node& successor, WallTime now,
                   std::vector<std::string>& notes) {
  Command command;
  command.time = now;
  for (const auto& [project, history] : store.stacks) {
    if (!history.home || !is_former_home(*history.home, former)) continue;
    // A home that is back has newer data than the backup.
    const Node* current = stacks::find_home_node(store, *history.home);
    if (current && current != &successor && current->state == NodeState::kReady) continue;

    command.home_changes.push_back(
        {project, HomeChange::Action::kMove, stacks::make_project_home(successor)});
    if (current != &successor && history.has_services())
      notes.push_back(
          fmt::format("the home of project {} is now {}: put back the files that were only in its directory, "
                      "such as .env, "
                      "and then run `panal deploy` or `panal git redeploy`, which sends the others again",
                      project, display_name(successor)));
  }
  return command;
}

}  // namespace panal
