#include "migration/obstacles.h"

#include <fmt/core.h>

#include "migration/docker_state.h"
#include "migration/host_paths.h"
#include "migration/plan.h"
#include "migration/survey_reader.h"
#include "migration/swarm_slots.h"
#include "migration/volume_data.h"

namespace panal::migration {

static Result<std::vector<std::string>> find_data_obstacles(const Host& host, const Journal& journal,
                                                            const Inventory& panal, bool may_use_old_copies) {
  if (const auto checked = check_docker_state(host, journal); !checked)
    return std::vector{checked.error().message};
  if (const auto checked = check_data_root(journal); !checked)
    return may_use_old_copies ? std::vector<std::string>{} : std::vector{checked.error().message};
  TRY(auto obstacles, find_conflicts(journal, find_used_paths(panal)));
  if (const auto checked = check_space_for_rollback(journal); !checked)
    obstacles.push_back(checked.error().message);
  return obstacles;
}

static void check_added_nodes(const Journal& journal, const SwarmInventory& swarm,
                              std::vector<std::string>& obstacles) {
  for (const Json& node : swarm.nodes)
    if (const std::string name = display_name(node); !journal.availability.contains(id_of(node)) &&
                                                     !journal.ssh_hosts.contains(name) &&
                                                     name != journal.hostname)
      obstacles.push_back(fmt::format(
          "node {0} has joined under Panal, and would keep its tasks and volumes: drain it, move its data to "
          "another node, run 'panal swarm leave' there, and then 'panal node rm {0}'",
          name));
}

// Docker has its former constraints and node labels, which may exclude the node with the current data.
static void check_moved_services(const Journal& journal, const SwarmInventory& swarm,
                                 std::vector<std::string>& obstacles) {
  for (const auto& [id, placement] : find_placements(swarm)) {
    const Json& service = *find_by_id(swarm.services, id);
    const auto before = journal.constraints.find(display_name(service));
    if (before == journal.constraints.end() ||
        std::ranges::includes(describe_constraints(service, swarm.nodes), before->second.rules))
      continue;
    for (const Json& node : swarm.nodes)
      if (std::ranges::count(placement, id_of(node)) > 0 &&
          std::ranges::count(before->second.nodes, id_of(node)) == 0)
        obstacles.push_back(
            fmt::format("service {} has moved to {}, but its constraints in Docker may start it on outdated "
                        "data: move it "
                        "and its data back to its former node",
                        display_name(service), display_name(node)));
  }
}

Result<std::vector<std::string>> find_obstacles(const Host& host, const Journal& journal,
                                                const Inventory& panal, bool may_use_old_copies) {
  TRY(auto obstacles, find_data_obstacles(host, journal, panal, may_use_old_copies));
  if (const auto checked = host.run({"check-docker"}); !checked) obstacles.push_back(checked.error().message);
  TRY(const HostSurvey survey, read_survey(host, journal, panal));
  const HostPlan plan = plan_rollback(survey);
  for (const Blocker& blocker : plan.blockers) obstacles.push_back(blocker.reason + ": " + blocker.remedy);
  for (const Json& container : panal.containers)
    if (is_active(container) && bool_at(container, {"HostConfig", "AutoRemove"}))
      obstacles.push_back(
          "container " + display_name(container) +
          " runs with --rm, so a stop deletes it and its anonymous volumes: stop it yourself");
  for (const Json& volume : panal.volumes)
    if (string_at(volume, {"Driver"}) == "panal")
      obstacles.push_back("Docker cannot use the cluster volume " + display_name(volume) +
                          ": copy its data to a local volume, and remove it");
  if (panal.swarm) {
    check_added_nodes(journal, *panal.swarm, obstacles);
    check_moved_services(journal, *panal.swarm, obstacles);
  }
  return obstacles;
}

}  // namespace panal::migration
