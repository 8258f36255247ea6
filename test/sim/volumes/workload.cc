#include "sim/volumes/workload.h"

#include "model/cluster_state.h"
#include "sim/control.h"
#include "sim/volumes/commands.h"
#include "swarm/control/nodes.h"
#include "swarm/control/services.h"
#include "swarm/control/volumes.h"
#include "swarm/volumes/failover_candidates.h"

namespace panal::volume_sim {

static Task<void> propose(ManagerPtr manager, Command command) {
  if (const auto result = co_await manager->propose(std::move(command)); !result)
    log::info("the request failed", {{"error", result.error().message}});
}

void Workload::submit(const std::string& description, const Request& request) {
  sim::SimNode* leader = world_.leader();
  if (!leader) return;
  world_.note("user: " + description);
  if (auto command = sim::if_valid(request(sim::control_context(*leader))))
    leader->process->scope.spawn(propose(leader->manager(), std::move(*command)));
}

std::map<std::string, std::string> Workload::draw_options() {
  const bool is_automatic = random_.chance(0.6);
  std::map<std::string, std::string> options = {
      {"replicas", std::to_string(random_.between(is_automatic ? 1 : 0, 2))},
      {"interval", std::to_string(random_.between(3, 10)) + "s"},
      {"failover", is_automatic ? "auto" : "manual"}};
  if (has_backups_) options["backup"] = std::string(kBackupDirectory) + ",hourly:1";
  return options;
}

bool Workload::deploy(bool has_backups) {
  has_backups_ = has_backups;
  using Layout = std::vector<std::vector<std::string>>;  // the volumes of each service
  static const std::vector<Layout> kLayouts = {{{"db"}},
                                               {{"db"}},
                                               {{"db"}},
                                               {{"db", "wal"}},
                                               {{"db"}, {"db"}},
                                               {{"db"}, {"wal"}},
                                               {{"db"}, {"db", "wal"}}};
  const auto options = draw_options();
  size_t count = 0;
  for (const auto& names : random_.pick(kLayouts)) {
    ServiceSpec spec;
    spec.name = "service" + std::to_string(++count);
    spec.task.container.image = "database";
    spec.task.restart.delay = Duration(1s).count();
    for (const std::string& name : names) {
      Mount& mount = spec.task.container.mounts.emplace_back();
      mount.type = "volume";
      mount.source = name;
      mount.target = "/" + name;
      mount.driver_name = kClusterVolumeDriver;
      mount.driver_options = options;
    }
    submit("create " + spec.name + " with failover=" + options.at("failover"),
           [&](const control::Context& context) -> Result<Command> {
             control::normalize_service_spec(context, spec);
             TRY(const Service service, control::new_service(context, spec));
             return control::create_service(context, service);
           });
    const auto is_created = [&] {
      return world_.leader() && world_.leader()->manager()->store().services.size() == count;
    };
    if (!world_.run_until(is_created, 10s)) return false;
  }
  return true;
}

void Workload::update_service(const Service& service, const std::string& description,
                              const std::function<void(ServiceSpec&)>& edit) {
  control::ServiceUpdate update{service.meta.version, service.spec};
  edit(*update.spec);
  submit(description + " " + service.spec.name, [&](const control::Context& context) {
    return control::update_service(context, service.meta.id, update);
  });
}

void Workload::set_availability(const Node& node, Availability availability) {
  NodeSpec spec = node.spec;
  spec.availability = availability;
  submit(std::string(name_of(availability)) + " " + display_name(node), [&](const control::Context& context) {
    return control::update_node(context, node.meta.id, node.meta.version, spec);
  });
}

// Only the first service gets a constraint, so that some node can always run both.
void Workload::change_placement(const Service& service, const Node& node) {
  if (service.spec.name != "service1") return;
  const std::string constraint = "node.hostname!=" + display_name(node);
  update_service(service, "constrain to " + constraint,
                 [&](ServiceSpec& spec) { spec.task.placement.constraints = {constraint}; });
}

// A user who could fail over every volume of a dead worker sometimes removes that node instead.
Task<void> Workload::replace_primary(sim::SimNode* manager_node, std::string volume_name) {
  const ManagerPtr manager = manager_node->manager();
  const auto statuses = co_await manager->volumes().statuses("");
  if (manager_node->process->dying || world_.leader() != manager_node) co_return;
  const Store& store = manager->store();
  const auto fail_over = [&](const control::Context& context, const std::string& name) {
    return control::fail_over_volume(context, name, "", statuses);
  };
  const std::string primary = store.volume_by_name(volume_name)->primary;
  const auto can_spare_it = [&](const auto& entry) {
    const ClusterVolume& volume = entry.second;
    return role_of(volume, primary) != VolumeRole::kReplica &&
           (volume.primary != primary || fail_over(sim::control_context(*manager_node), volume.name));
  };
  for (const auto& node : world_.nodes) {
    if (node->node_id() != primary || node->role() != NodeRole::kWorker || store.nodes.size() <= 3 ||
        !checker_.removed_nodes.empty() || !std::ranges::all_of(store.volumes, can_spare_it) ||
        !random_.chance(0.4))
      continue;
    checker_.removed_nodes.insert(node->index);
    world_.loop.post([this, index = node->index] { faults_.cut_power(index); });
    co_return submit("remove the primary of " + volume_name, [&](const control::Context& context) {
      return control::remove_node(context, primary, control::NodeRemoval::kForce);
    });
  }
  submit("fail over " + volume_name,
         [&](const control::Context& context) { return fail_over(context, volume_name); });
}

Task<void> Workload::request_failover(sim::SimNode* manager_node, std::string volume_name) {
  const auto statuses = co_await manager_node->manager()->volumes().statuses("");
  if (manager_node->process->dying || world_.leader() != manager_node) co_return;
  submit("fail over " + volume_name, [&](const control::Context& context) {
    return control::fail_over_volume(context, volume_name, "", statuses);
  });
}

void Workload::fail_over(const std::string& volume_name) {
  if (sim::SimNode* leader = world_.leader())
    leader->process->scope.spawn(request_failover(leader, volume_name));
}

void Workload::remove_node(int index) {
  checker_.removed_nodes.insert(index);
  const std::string& id = world_.node(index).node_id();
  submit("remove node " + id, [&](const control::Context& context) {
    return control::remove_node(context, id, control::NodeRemoval::kForce);
  });
}

Task<void> Workload::fail_over_stale(sim::SimNode* manager_node) {
  const auto statuses = co_await manager_node->manager()->volumes().statuses("");
  if (manager_node->process->dying || world_.leader() != manager_node) co_return;
  for (const VolumeStatus& status : statuses) {
    const auto report = status.reports.find(status.volume.primary);
    const VolumeProblem* stale =
        report == status.reports.end() ? nullptr : find_problem(report->second, "stale");
    const bool needs_failover = stale || judge_promotion(status) == Promotion::kLost;
    if (!needs_failover || !status.volume.failover_target.empty()) continue;
    co_return submit(stale ? stale->fix : "fail over " + status.volume.name + " again",
                     [&](const control::Context& context) {
                       return control::fail_over_volume(context, status.volume.name, "", statuses);
                     });
  }
}

void Workload::replace_stale_primaries() {
  if (sim::SimNode* leader = world_.leader()) leader->process->scope.spawn(fail_over_stale(leader));
}

Task<void> Workload::reject_stale(sim::SimNode* manager_node, std::string volume_name) {
  const auto statuses = co_await manager_node->manager()->volumes().statuses("");
  for (const VolumeStatus& status : statuses)
    if (const VolumeProblem* stale = find_stale_primary(status); stale && status.volume.name == volume_name)
      world_.violate("the new primary of " + volume_name + " does not serve: " + stale->message);
}

void Workload::check_is_current(const std::string& volume_name) {
  if (sim::SimNode* leader = world_.leader()) leader->process->scope.spawn(reject_stale(leader, volume_name));
}

void Workload::make_request() {
  sim::SimNode* leader = world_.leader();
  if (!leader || leader->process->loop.stalled_until() > world_.timeline.now) return;
  const Store& store = leader->manager()->store();
  const ClusterVolume& volume = sim::pick_object(store.volumes, random_);
  const Service& service = sim::pick_object(store.services, random_);
  const Node* primary = store.node(volume.primary);
  const Node& node = primary && random_.chance(0.6) ? *primary : sim::pick_object(store.nodes, random_);
  if (primary && primary->state == NodeState::kDown && random_.chance(0.8))
    return leader->process->scope.spawn(replace_primary(leader, volume.name));

  // Drains and stopped services would otherwise pile up, and leave few writes to lose.
  if (random_.chance(0.3) && restore_availability()) return;
  switch (random_.between(0, 9)) {
    case 0:
    case 1:
      return set_availability(node, random_.chance(0.9) ? Availability::kDrain : Availability::kPause);
    case 2:
      (void)restore_availability();  // Doing nothing is a valid request, too.
      return;
    case 3:
      return change_placement(service, node);
    case 4:
      return update_service(service, "force an update of",
                            [](ServiceSpec& spec) { ++spec.task.force_update; });
    case 5:
      return update_service(service, "scale", [](ServiceSpec& spec) { spec.replicas = 1 - spec.replicas; });
    case 6:
      return submit("change the options of " + volume.name, [&](const control::Context& context) {
        return control::create_volume(context, {.name = volume.name, .options = draw_options()});
      });
    case 7:
      return submit("rebalance " + service.spec.name, [&](const control::Context& context) {
        return control::rebalance_service(context, service.meta.id);
      });
    default:
      return submit("move " + volume.name, [&](const control::Context& context) {
        return control::move_volume(context, volume.name, &node == primary ? "" : node.meta.id);
      });
  }
}

bool Workload::restore_availability() {
  sim::SimNode* leader = world_.leader();
  if (!leader) return true;
  const Store& store = leader->manager()->store();
  for (const auto& [id, node] : store.nodes) {
    if (node.spec.availability == Availability::kActive) continue;
    set_availability(node, Availability::kActive);
    return true;
  }
  // The removal of a node may have failed.
  for (const int index : checker_.removed_nodes) {
    if (!store.node(world_.node(index).node_id())) continue;
    remove_node(index);
    return true;
  }
  for (const auto& [id, service] : store.services) {
    if (service.spec.replicas == 1) continue;
    update_service(service, "scale", [](ServiceSpec& spec) { spec.replicas = 1; });
    return true;
  }
  return false;
}

bool Workload::remove_next() {
  sim::SimNode* leader = world_.leader();
  if (!leader) return true;
  const Store& store = leader->manager()->store();
  if (!store.services.empty()) {
    const std::string id = store.services.begin()->first;
    submit("remove a service",
           [&](const control::Context& context) { return control::remove_service(context, id); });
  } else if (const auto& names = store.indexes.volumes_by_name.all(); !names.empty()) {
    const std::string name = names.begin()->first;
    submit("remove " + name, [&](const control::Context& context) {
      return control::remove_volume(context, name, control::Deletion::kImmediate);
    });
  }
  return std::ranges::any_of(store.volumes,
                             [](const auto& entry) { return !member_nodes(entry.second).empty(); });
}

}  // namespace panal::volume_sim
