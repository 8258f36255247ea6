#include "migration/rollback.h"

#include "base/text.h"
#include "base/time.h"
#include "client/containers.h"
#include "client/swarm.h"
#include "client/volumes.h"
#include "migration/container_control.h"
#include "migration/docker_secrets.h"
#include "migration/docker_swarm.h"
#include "migration/expectations.h"
#include "migration/files.h"
#include "migration/panal_return.h"
#include "migration/plan.h"
#include "migration/survey_reader.h"
#include "migration/swarm_slots.h"
#include "migration/volume_data.h"
#include "model/docker_marker.h"

namespace panal::migration {

static constexpr Duration kHealthTimeout = 2min;
static constexpr Duration kSwarmTimeout = 2min;

Result<> Rollback::record_panal(const std::optional<SwarmInventory>& swarm) {
  journal_.last_placements.clear();
  PanalState state;
  if (swarm) {
    journal_.working_services = find_working_services(*swarm);
    state.placements = find_placements(*swarm);
    for (const auto& [id, placement] : find_all_placements(*swarm))
      journal_.last_placements[display_name(*find_by_id(swarm->services, id))] = placement;
    state.availability = find_undrained_nodes(*swarm);
  }
  TRY(const Inventory panal, read_inventory(host_.panal(), Scope::kHost));
  TRY(survey_, read_survey(host_, journal_, panal));
  journal_.units = plan_rollback(survey_).units_to_start;
  journal_.working_containers = find_working_containers(panal.containers);
  for (const Json& container : panal.containers) {
    if (is_active(container)) state.running.insert(id_of(container));
    if (is_active(container) && journal_.stopped.contains(id_of(container)))
      notes_.push_back("The container " + display_name(container) + " is stopped, as before the migration.");
    if (bool_at(container, {"State", "Paused"})) state.paused.insert(id_of(container));
  }
  // With autolock, Panal's managers could not start by themselves.
  if (!swarm || !bool_at(swarm->cluster, {"Spec", "EncryptionConfig", "AutoLockManagers"}))
    journal_.panal_state = std::move(state);
  return {};
}

Result<> Rollback::decide() {
  if (journal_.phase == Phase::kLeaving || journal_.phase == Phase::kReturning) return {};
  const bool is_serving = journal_.has_served && host_.is_panal_responding();
  // Without a quorum, the placements from before the migration are the best that is known.
  std::optional<SwarmInventory> swarm;
  if (is_serving && !journal_.availability.empty())
    if (auto read = read_swarm(host_.panal())) swarm = std::move(*read);
  // The way back must not depend on a daemon that works.
  if (is_serving && (journal_.phase == Phase::kMigrated || journal_.phase == Phase::kFollowing))
    (void)record_panal(swarm);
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
  host_.report("Stopping the containers");
  return stop_containers(host_.panal(), active_containers(panal));
}

Result<> Rollback::leave_panal() {
  if (journal_.phase == Phase::kReturning) return {};
  TRYV(decide());
  // If this fails, the next step stops the containers without regard to their order.
  if (journal_.has_served && host_.is_panal_responding()) (void)stop_panal_containers();
  host_.report("Stopping Panal");
  TRYV(host_.run({journal_.owns_panal ? "disable-panal" : "stop-panal", journal_.data_root}));
  const auto has_data_root = check_data_root(journal_);
  if (!has_data_root && !may_use_old_copies_) return has_data_root;
  if (journal_.has_stopped) host_.report("Moving the volumes back");
  TRYV(move_volumes_to_docker(journal_));
  // If the data root turns up again, it has the only copy of the newer data.
  if (!has_data_root) {
    journal_.owns_panal = false;
    journal_.panal_state.reset();
  }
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
  if (!started) start_errors_.push_back("Docker has failed to start " + started.error().message);
  // One that is paused already, or has not started, needs no pause.
  for (const std::string& id : journal_.paused) (void)docker_.containers().pause(id);
}

// A container that was recreated under Panal may have had other ports and another health check.
static Expectation expect_of_namesake(const Json& container, std::vector<int64_t> ports) {
  std::erase_if(ports, [&container](int64_t port) {
    return array_at(container, {"HostConfig", "PortBindings", std::to_string(port) + "/tcp"}).empty();
  });
  return {.id = id_of(container),
          .name = display_name(container),
          .is_healthy = !string_at(container, {"State", "Health", "Status"}).empty(),
          .ports = std::move(ports)};
}

std::vector<Expectation> Rollback::expect_in_docker(const JsonArray& containers) const {
  std::vector<Expectation> expectations;
  for (Expectation expected : journal_.working_containers) {
    const auto* namesake = std::ranges::find(containers, expected.name, display_name);
    if (!journal_.running.contains(expected.id) && namesake != containers.end())
      expected = expect_of_namesake(*namesake, expected.ports);
    if (journal_.running.contains(expected.id) && !journal_.paused.contains(expected.id))
      expectations.push_back(std::move(expected));
  }
  return expectations;
}

Result<> Rollback::start_docker(const std::string& unlock_key, Duration timeout) {
  if (journal_.phase != Phase::kReturning)
    return fail(Code::kConflict, "Docker cannot start before it has its volumes");
  if (journal_.has_stopped) host_.report("Starting Docker");
  TRYV(remove_tree(kDockerDisabledFile));
  TRYV(host_.run({"start-docker"}));
  TRY(const Json info, docker_.get("/info"));
  if (const std::string root = string_at(info, {"DockerRootDir"}); !is_same_inode(root, journal_.docker_root))
    return fail(Code::kConflict, "Docker uses " + root + ", but its data is in " + journal_.docker_root +
                                     ": correct its data-root, and restart it");
  // Docker responds only once it has a leader. The next step reports a manager that has none or stays locked.
  if (!unlock_key.empty()) (void)docker_.with_timeout(kSwarmTimeout).swarm().unlock(unlock_key);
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
  // In a swarm, a container may need the services, which start later.
  if (can_return_to_panal(journal_) && !journal_.is_manager && !journal_.is_follower()) {
    host_.report("Waiting until everything that worked before works again");
    TRY(const Inventory docker, read_inventory(docker_, Scope::kHost));
    if (const auto faults = await_containers(host_, docker_, expect_in_docker(docker.containers), timeout);
        !faults.empty())
      return fail(Code::kUnavailable, "under Docker, " + join(faults, "; ") +
                                          "\nTo go back although a container fails, first stop it in Panal.");
  }
  has_started_docker_ = true;
  return {};
}

Result<> Rollback::make_final() {
  if (!has_started_docker_) return fail(Code::kConflict, "Docker has not started");
  if (!journal_.panal_state) return {};
  journal_.panal_state.reset();
  return journal_.save();
}

// The images stay, so that another migration need not copy them.
Result<> Rollback::discard_panal_objects() {
  const std::string& root = journal_.data_root;
  if (!journal_.owns_panal || !exists(root + "/node.db")) return {};
  TRYV(remove_returned_volumes(journal_));
  if (journal_.has_served && !journal_.volumes.empty())
    notes_.push_back("The volumes are in " + journal_.docker_root +
                     "/volumes again. Change any backup or script that uses " + root + "/volumes.");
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
    notes_.push_back(kept +
                     " has the only copy of what containers wrote outside their volumes under Panal, and the "
                     "state of any swarm with its keys.");
  TRYV(host_.run({"forget-imports", root}));
  TRYV(remove_tree(journal_.staging_dir()));
  return sync_file_system(root);
}

Result<> Rollback::resume_swarm() {
  TRYV(make_final());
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
  TRYV(host_.start_units(journal_.units));
  TRYV(journal_.remove());
  return std::move(notes_);
}

Result<std::vector<std::string>> Rollback::verify(Duration timeout) {
  std::vector<std::string> faults = start_errors_;
  if (!journal_.has_stopped) return faults;
  const auto add = [&faults](std::vector<std::string> more) {
    std::ranges::move(more, std::back_inserter(faults));
  };
  TRY(const Inventory docker, read_inventory(docker_, Scope::kHost));
  if (string_at(docker.info, {"Swarm", "LocalNodeState"}) == "locked")
    faults.emplace_back("this manager is locked, and runs no tasks: run 'docker swarm unlock'");
  std::vector<Expectation> expectations = expect_in_docker(docker.containers);
  add(await_services(docker_, journal_.working_services, timeout));
  if (!journal_.last_placements.empty()) {
    TRY(const SwarmInventory swarm, read_swarm(docker_));
    add(find_misplaced_services(swarm, journal_.last_placements));
  }
  add(await_containers(host_, docker_, expectations, timeout));
  TRY(const HostSurvey after, read_survey(host_, journal_, docker));
  add(find_losses(survey_, after));

  // These did not work before, either, so they get no time to recover, and are no faults.
  std::vector<Expectation> others;
  for (const Json& container : docker.containers)
    if (const std::string id = id_of(container); journal_.running.contains(id) &&
                                                 !journal_.paused.contains(id) &&
                                                 std::ranges::count(expectations, id, &Expectation::id) == 0)
      others.push_back({.id = id, .name = display_name(container)});
  for (const std::string& fault : await_containers(host_, docker_, others, 0s))
    host_.report("WARNING: " + fault);
  return faults;
}

Result<std::vector<std::string>> Rollback::run() {
  auto started = leave_panal();
  if (started) started = start_docker("", kDefaultVerifyTimeout);
  if (!started && can_return_to_panal(journal_) && !journal_.is_follower() && journal_.ssh_hosts.empty()) {
    host_.report("Returning to Panal, because the rollback has failed: " + started.error().message);
    TRYV(decide_return_to_panal(journal_));
    return return_to_panal(host_, journal_, kDefaultVerifyTimeout);
  }
  TRYV(std::move(started));
  TRY(auto notes, complete());
  TRY(const auto faults, verify(kDefaultVerifyTimeout));
  for (const std::string& fault : faults) notes.push_back("WARNING: " + fault);
  return notes;
}

}  // namespace panal::migration
