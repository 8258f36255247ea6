#include "migration/obstacles.h"

#include <fmt/core.h>

#include "base/text.h"
#include "migration/docker_state.h"
#include "migration/host_paths.h"
#include "migration/plan.h"
#include "migration/survey_reader.h"
#include "migration/swarm_slots.h"
#include "migration/volume_data.h"

namespace panal::migration {

// Returns the mount options that select the data.
static std::vector<std::string> location_options(const std::string& text) {
  static const std::set<std::string> kKeys = {"addr", "ip", "lowerdir", "subvol", "subvolid", "upperdir"};
  std::vector<std::string> options = split(text, ',');
  std::erase_if(
      options, [](const std::string& option) { return !kKeys.contains(option.substr(0, option.find('='))); });
  std::ranges::sort(options);
  return options;
}

// Docker keeps the options of a volume that it knows, and would mount its former device, or none.
static Result<bool> has_other_device_in_docker(const Journal& journal, const Json& volume) {
  const std::string name = display_name(volume), directory = journal.docker_dir("volumes") + "/" + name;
  if (journal.volumes.contains(name)) return !has_local_data(volume);
  if (!exists(directory + "/opts.json")) return false;
  TRY(const std::string text, read_file(directory + "/opts.json", 1 << 20));
  TRY(const Json options, about("file", directory + "/opts.json", parse_json(text)));
  return string_at(options, {"MountDevice"}) != string_at(volume, {"Options", "device"}) ||
         location_options(string_at(options, {"MountOpts"})) !=
             location_options(string_at(volume, {"Options", "o"}));
}

static Result<std::vector<std::string>> find_data_obstacles(const Host& host, const Journal& journal,
                                                            const Inventory& panal, bool may_use_old_copies) {
  if (const auto checked = check_docker_state(host, journal); !checked)
    return std::vector{checked.error().message};
  if (const auto checked = check_data_root(journal); !checked)
    return may_use_old_copies ? std::vector<std::string>{} : std::vector{checked.error().message};
  TRY(auto obstacles, find_conflicts(journal, find_used_paths(panal, journal.docker_root)));
  for (const Json& volume : panal.volumes) {
    TRY(const bool is_changed, has_other_device_in_docker(journal, volume));
    if (is_changed)
      obstacles.push_back("volume " + display_name(volume) +
                          " has other options in Docker, which would not find its data: save the data, "
                          "recreate the volume with the options of any opts.json in " +
                          journal.docker_dir("volumes") + "/" + display_name(volume) +
                          ", and copy the data into it");
  }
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

std::vector<std::string> find_moved_services(const Journal& journal, const SwarmInventory& swarm) {
  std::vector<std::string> obstacles;
  for (const auto& [id, placement] : find_all_placements(swarm)) {
    const Json& service = *find_by_id(swarm.services, id);
    const auto before = journal.constraints.find(display_name(service));
    const bool is_recorded = before != journal.constraints.end();
    if (!is_recorded && !journal.placements.contains(id)) continue;
    // A journal from before 0.15.0 lacks the constraints, so any update may have changed them.
    const Placement& former = is_recorded ? before->second.nodes : journal.placements.at(id);
    const bool has_same_constraints =
        is_recorded ? std::ranges::includes(describe_constraints(service, swarm.nodes), before->second.rules)
                    : object_at(service, {"PreviousSpec"}).empty();
    for (const Json& node : swarm.nodes) {
      if (std::ranges::count(placement, id_of(node)) == 0 || std::ranges::count(former, id_of(node)) > 0)
        continue;
      const bool is_drained = !journal.availability.contains(id_of(node));
      if (is_drained || !has_same_constraints)
        obstacles.push_back(
            fmt::format("service {} has moved to {}, {}: move it and its data back to its former node",
                        display_name(service), display_name(node),
                        is_drained ? "which accepts no tasks in Docker"
                                   : "but its constraints in Docker may start it on outdated data"));
    }
  }
  return obstacles;
}

Result<> check_first_manager(const Journal& journal, const Json& info) {
  if (journal.ssh_hosts.empty()) return {};
  const std::string state = string_at(info, {"Swarm", "LocalNodeState"});
  const std::string cause = "this node cannot see where the services have their data: ";
  if (state == "locked") return fail(Code::kConflict, cause + "run 'panal swarm unlock'");
  if (state == "active" && !bool_at(info, {"Swarm", "ControlAvailable"}))
    return fail(Code::kConflict, cause + "run 'panal node promote " + journal.hostname + "' on a manager");
  return {};
}

int64_t count_docker_managers(const Journal& journal) {
  if (journal.manager_count > 0 || journal.ssh_hosts.empty()) return journal.manager_count;
  // Docker lists the managers in this file, which autolock does not encrypt.
  const std::string text = read_file(journal.docker_root + "/swarm/state.json", 1 << 20).value_or("");
  const Json peers = parse_json(text).value_or(nullptr);
  std::set<std::string> ids;
  for (const Json& peer : array_at(peers, {})) ids.insert(string_at(peer, {"node_id"}));
  ids.erase("");
  return std::ssize(ids);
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
  if (const auto checked = check_first_manager(journal, panal.info); !checked)
    obstacles.push_back(checked.error().message);
  if (panal.swarm) {
    check_added_nodes(journal, *panal.swarm, obstacles);
    std::ranges::move(find_moved_services(journal, *panal.swarm), std::back_inserter(obstacles));
  }
  return obstacles;
}

static JsonArray describe_idle_services(const Journal& journal, const SwarmInventory& swarm) {
  auto services = journal.constraints;
  // A journal from before 0.15.0 has only their IDs.
  for (const auto& [id, placement] : journal.placements)
    if (const Json* service = find_by_id(swarm.services, id))
      services.try_emplace(display_name(*service), ServiceConstraints{.nodes = placement});
  for (const auto& [id, placement] : find_all_placements(swarm))
    services.erase(display_name(*find_by_id(swarm.services, id)));

  JsonArray idle;
  for (auto& [name, before] : services) {
    const auto* namesake = std::ranges::find(swarm.services, name, display_name);
    const bool is_known = journal.has_sources() || namesake != swarm.services.end();
    if (is_known && !journal.has_sources()) before.sources = data_sources_of(*namesake);
    if (is_known && before.sources.empty()) continue;
    idle.emplace_back(
        JsonObject{{"Name", name},
                   {"Nodes", to_json(before.nodes)},
                   {"Sources", to_json(std::vector(before.sources.begin(), before.sources.end()))}});
  }
  return idle;
}

Json describe_data_locations(const Journal& journal, const Inventory& panal) {
  JsonArray volumes, idle;
  for (const Json& volume : panal.volumes)
    if (has_local_data(volume) && !is_anonymous_volume(volume)) volumes.emplace_back(display_name(volume));
  if (!journal.ssh_hosts.empty())
    idle = describe_idle_services(journal, panal.swarm.value_or(SwarmInventory{}));
  return JsonObject{{"NodeID", string_at(panal.info, {"Swarm", "NodeID"})},
                    {"Hostname", journal.hostname},
                    {"Volumes", std::move(volumes)},
                    {"IdleServices", std::move(idle)},
                    {"HasSwarm", panal.swarm.has_value()}};
}

// Describes the data on `node` that an idle service may have used, or returns an empty string.
static std::string describe_missed_data(const Json& service, const Json& node) {
  const std::string id = string_at(node, {"NodeID"});
  if (id.empty() || std::ranges::count(strings_at(service, {"Nodes"}), id) > 0) return "";
  // If the sources are unknown, any volume may be the service's.
  const std::vector<std::string> sources = strings_at(service, {"Sources"});
  for (const std::string& volume : strings_at(node, {"Volumes"})) {
    if (sources.empty()) return "may have data on " + string_at(node, {"Hostname"});
    if (std::ranges::count(sources, volume) > 0)
      return "would not get the volume " + volume + " of " + string_at(node, {"Hostname"});
  }
  return "";
}

void check_data_locations(const JsonArray& nodes, std::vector<std::string>& risks,
                          std::vector<std::string>& obstacles) {
  for (const Json& service : array_at(nodes.at(0), {"IdleServices"})) {
    const std::string name = string_at(service, {"Name"});
    risks.push_back("service " + name +
                    " has no known task, so it starts where it ran before the migration, even if another "
                    "node has newer data");
    // The way back must not depend on a swarm that works.
    if (!bool_at(nodes[0], {"HasSwarm"})) continue;
    for (const Json& node : nodes)
      if (const std::string missed = describe_missed_data(service, node); !missed.empty())
        obstacles.push_back(
            fmt::format("service {} has no task, and {}: run the service on the node with its current data",
                        name, missed));
  }
}

}  // namespace panal::migration
