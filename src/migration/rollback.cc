#include "migration/rollback.h"

#include "base/time.h"
#include "client/containers.h"
#include "client/swarm.h"
#include "client/volumes.h"
#include "migration/container_control.h"
#include "migration/docker_secrets.h"
#include "migration/docker_swarm.h"
#include "migration/files.h"
#include "migration/swarm_slots.h"
#include "migration/volume_data.h"
#include "model/docker_marker.h"

namespace panal::migration {

static constexpr Duration kHealthTimeout = 2min;
static constexpr Duration kSwarmTimeout = 2min;

Result<> Rollback::decide() {
  if (journal_.phase == Phase::kLeaving || journal_.phase == Phase::kReturning) return {};
  const bool has_swarm = !journal_.availability.empty() && journal_.has_served && host_.is_panal_responding();
  // Without a quorum, the placements from before the migration are the best that is known.
  const auto swarm = has_swarm ? read_swarm(host_.panal()) : fail(Code::kUnavailable, "");
  if (swarm && journal_.phase == Phase::kMigrated)
    for (auto& [id, placement] : find_placements(*swarm))
      if (const auto before = journal_.placements.find(id); before != journal_.placements.end())
        for (size_t i = 0; i < std::min(placement.size(), before->second.size()); ++i)
          if (!placement[i].empty()) before->second[i] = placement[i];
  TRYV(journal_.advance(Phase::kLeaving));
  // A task that stops must not start on another node. If it does, its new volume is only left over.
  if (swarm)
    for (const Json& node : swarm->nodes)
      if (string_at(node, {"Spec", "Availability"}) == "active" &&
          !set_availability(host_.panal(), id_of(node), "pause"))
        break;
  return {};
}

Result<> Rollback::stop_panal_containers() {
  TRY(const Inventory panal, read_inventory(host_.panal(), Scope::kHost));
  if (journal_.new_volumes.empty()) {
    std::ranges::copy(panal.volumes, std::back_inserter(journal_.new_volumes));
    std::erase_if(journal_.new_volumes,
                  [this](const Json& volume) { return journal_.volumes.contains(display_name(volume)); });
    TRYV(journal_.save());
  }
  JsonArray active;
  for (const JsonArray* containers : {&panal.containers, &panal.other_containers})
    std::ranges::copy_if(*containers, std::back_inserter(active), is_active);
  host_.report("Stopping the containers");
  return stop_containers(host_.panal(), active);
}

Result<> Rollback::leave_panal() {
  if (journal_.phase == Phase::kReturning) return {};
  if (journal_.phase != Phase::kLeaving) TRYV(journal_.advance(Phase::kLeaving));
  // If this fails, the next step stops the containers without regard to their order.
  if (journal_.has_served && host_.is_panal_responding()) (void)stop_panal_containers();
  host_.report("Stopping Panal");
  TRYV(host_.run({journal_.owns_panal ? "disable-panal" : "stop-panal", journal_.data_root}));
  const auto has_data_root = check_data_root(journal_);
  if (!has_data_root && !may_use_old_copies_) return has_data_root;
  if (journal_.has_stopped) host_.report("Moving the volumes back");
  TRYV(move_volumes_to_docker(journal_));
  // If the data root turns up again, it has the only copy of the newer data.
  if (!has_data_root) journal_.owns_panal = false;
  return journal_.advance(Phase::kReturning);
}

// Removes the containers that are on a network of the swarm, or depend on one that is, and returns them.
static JsonArray take_swarm_containers(JsonArray& containers, const JsonArray& local_networks) {
  const auto dependencies = find_dependencies(containers);
  const auto is_swarm_network = [&local_networks](const auto& network) {
    return std::ranges::count(local_networks, std::string(network.key()), display_name) == 0;
  };
  const std::function<bool(size_t)> needs_swarm = [&](size_t i) {
    return std::ranges::any_of(object_at(containers[i], {"NetworkSettings", "Networks"}), is_swarm_network) ||
           std::ranges::any_of(dependencies[i], needs_swarm);
  };
  JsonArray taken, others;
  for (size_t i = 0; i < containers.size(); ++i) (needs_swarm(i) ? taken : others).push_back(containers[i]);
  containers = std::move(others);
  return taken;
}

// Docker starts a container with the policy "always" even if it was stopped, as it does at every boot.
Result<> Rollback::restore_containers() {
  TRY(const Inventory docker, read_inventory(docker_, Scope::kHost));
  JsonArray to_start, to_stop;
  for (const Json& container : docker.containers)
    if (journal_.running.contains(id_of(container)) && !is_active(container))
      to_start.push_back(container);
    else if (journal_.stopped.contains(id_of(container)) && is_active(container))
      to_stop.push_back(container);
  TRYV(stop_containers(docker_, to_stop));
  if (!string_at(docker.info, {"Swarm", "NodeID"}).empty())
    swarm_containers_ = take_swarm_containers(to_start, docker.networks);
  if (!to_start.empty()) host_.report("Starting the containers");
  finish_start(start_containers(docker_, to_start, kHealthTimeout));
  return {};
}

// Docker attaches a container to a network of the swarm only once its node is active.
void Rollback::restore_swarm_containers() {
  if (swarm_containers_.empty()) return;
  host_.report("Starting the containers on the swarm's networks");
  finish_start(retry_until(kSwarmTimeout,
                           [this] { return start_containers(docker_, swarm_containers_, kHealthTimeout); }));
}

void Rollback::finish_start(const Result<>& started) {
  if (!started) notes_.push_back("Docker has failed to start " + started.error().message);
  // One that is paused already, or has not started, needs no pause.
  for (const std::string& id : journal_.paused) (void)docker_.containers().pause(id);
}

Result<> Rollback::start_docker(const std::string& unlock_key) {
  if (journal_.phase != Phase::kReturning)
    return fail(Code::kConflict, "Docker cannot start before it has its volumes");
  if (journal_.has_stopped) host_.report("Starting Docker");
  TRYV(remove_tree(kDockerDisabledFile));
  TRYV(host_.run({"start-docker"}));
  // The next step reports a manager that stays locked.
  if (!unlock_key.empty()) (void)docker_.swarm().unlock(unlock_key);
  // Docker finds the directory of a new volume by itself, so only its labels and options depend on this.
  for (const Json& volume : journal_.new_volumes)
    if (const auto created = docker_.volumes().create({{"Name", display_name(volume)},
                                                       {"Driver", string_at(volume, {"Driver"})},
                                                       {"Labels", object_at(volume, {"Labels"})},
                                                       {"DriverOpts", object_at(volume, {"Options"})}});
        !created)
      notes_.push_back("Docker has rejected the volume " + display_name(volume) + ": " +
                       created.error().message);
  if (journal_.has_stopped) TRYV(restore_containers());
  has_started_docker_ = true;
  return {};
}

// The images stay, so that another migration need not copy them.
Result<> Rollback::discard_panal_objects() {
  const std::string& root = journal_.data_root;
  if (!journal_.owns_panal || !exists(root + "/node.db")) return {};
  TRYV(remove_returned_volumes(journal_));
  std::string time = rfc3339(std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
  std::erase(time, ':');
  const std::string kept = root + "/rolled-back-" + time;
  for (const std::string name : {"containers", "swarm", "pool", "volume-records"}) {
    TRY(const auto names, read_names(root + "/" + name));
    if (!journal_.has_served || names.empty()) continue;
    TRYV(make_dirs(kept));
    TRYV(rename_path(root + "/" + name, kept + "/" + name));
  }
  if (exists(kept))
    notes_.push_back(
        "What containers wrote outside their volumes under Panal, and the state of any swarm with its keys, "
        "are in " +
        kept + ", which you can delete.");
  TRYV(host_.run({"forget-imports", root}));
  TRYV(remove_tree(journal_.staging_dir()));
  return sync_file_system(root);
}

Result<> Rollback::resume_swarm() {
  if (!has_started_docker_) return fail(Code::kConflict, "Docker has not started");
  if (journal_.availability.empty()) return {};
  if (!resumed_) {
    host_.report("Waiting for Docker's swarm");
    resumed_ = resume_docker_swarm(host_, journal_);
  }
  return *resumed_;
}

Result<std::vector<std::string>> Rollback::complete() {
  // A node that is missing must not keep this node's containers from starting.
  const auto resumed = resume_swarm();
  restore_swarm_containers();
  TRYV(Result<>(resumed));
  if (!journal_.availability.empty()) {
    TRYV(restore_paused_nodes(host_, journal_));
    journal_.availability.clear();
    TRYV(journal_.save());
  }
  if (!journal_.is_follower()) TRYV(remove_temporary_objects(docker_));
  TRYV(discard_panal_objects());
  TRYV(host_.run({"restore-settings"}));
  TRYV(Journal::remove());
  return std::move(notes_);
}

Result<std::vector<std::string>> Rollback::run() {
  TRYV(decide());
  TRYV(leave_panal());
  TRYV(start_docker(""));
  return complete();
}

}  // namespace panal::migration
