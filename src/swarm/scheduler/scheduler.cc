#include "swarm/scheduler/scheduler.h"

#include <algorithm>
#include <unordered_set>

#include "swarm/scheduler/constraint.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/generic_resources.h"
#include "swarm/scheduler/node_preferences.h"
#include "swarm/scheduler/pending_message.h"
#include "swarm/scheduler/placement_trial.h"
#include "swarm/scheduler/schedulable_tasks.h"
#include "swarm/scheduler/service_loads.h"
#include "swarm/scheduler/volume_affinity.h"
#include "swarm/scheduler/volume_plugins.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/image_platforms.h"
#include "swarm/volumes/task_rules.h"

namespace panal {

bool satisfies_constraints(const TaskSpec& spec, const Node& node) {
  const auto& expressions = spec.placement.constraints;
  return expressions.empty() || matches_all(parse_constraints(expressions), node);
}

bool may_be_running(const ClusterTask& task, const Node& node, WallTime now) {
  return is_placed(task) && (node.state != NodeState::kDown || is_in_restart_grace(node, now));
}

bool satisfies_placement(const TaskSpec& spec, const Node& node) {
  return supports_platform(spec.placement, node.description) && satisfies_constraints(spec, node) &&
         offers_devices(node.description.device_offer, spec.devices);
}

namespace {

bool has_port_conflict(const ClusterTask& task, const Reservations& reserved) {
  return std::ranges::any_of(task.ports, [&](const PortConfig& port) {
    return port.mode == PublishMode::kHost && port.published &&
           reserved.host_ports.contains({port.protocol, port.published});
  });
}

DeviceClaim select_devices_on(const Node& node, const ClusterTask& task, const HeldDevices& held) {
  return select_devices(node.description.device_offer, task.spec.devices, held);
}

// Returns a stand-in for the slot's next task, with only the fields that the filters read.
ClusterTask make_next_task(const Service& service, uint64_t slot) {
  ClusterTask next;
  next.service_id = service.meta.id;
  next.service_name = service.spec.name;
  next.service_labels = service.spec.labels;
  next.slot = slot;
  next.spec = service.spec.task;
  next.ports = service.ports;
  return next;
}

class Scheduler {
 public:
  explicit Scheduler(Draft& draft) : draft_(draft), loads_(draft) {}

  // Assigns a pending task to a node, or records in its status why it has to wait.
  void schedule_task(ClusterTask task) {
    if (const ClusterTask* other = find_blocking_task(task)) {
      const Node* node = draft_.node(other->node_id);
      return keep_pending(
          std::move(task),
          {WaitReason::kPreviousTask, "waiting for the previous task to stop on " + display_name(*node)});
    }
    cache_requirements(task);
    if (waits_for_volume_reports(draft_, task, local_volumes_of(task))) return;
    // A task that mounts cluster volumes can run only on their primary node.
    if (auto placement = find_volume_placement(draft_, task.spec))
      return schedule_on_primary(std::move(task), std::move(*placement));
    if (const Wait wait = explain_local_volume_wait(task)) return wait_for_node(std::move(task), wait);
    const Node* node = is_known_unschedulable(task) ? nullptr : choose_node(task);
    if (!node) {
      const Wait wait = explain_no_node(task);
      return wait_for_node(std::move(task), wait);
    }
    assign(std::move(task), *node);
  }

  // Chooses the node that the slot's next task would get if this task had already stopped, and writes it to
  // this task's `next_node` in the draft.
  void choose_next_node(ClusterTask task) {
    ClusterTask next = make_next_task(*draft_.service(task.service_id), task.slot);
    // A task with cluster volumes is bound to their primary, so choose_node() checks only that node.
    if (const auto placement = find_volume_placement(draft_, next.spec)) next.node_id = placement->node_id;

    // Mark the task as stopped for the search, which frees its resources. The last put() restores it.
    ClusterTask stopped = task;
    stopped.status.state = TaskState::kShutdown;
    draft_.put(std::move(stopped));
    loads_.invalidate(task.service_id);
    cache_requirements(next);
    const Node* node = choose_node(next);
    task.next_node = node ? node->meta.id : kNoNextNode;
    loads_.invalidate(task.service_id);
    draft_.put(std::move(task));
  }

  bool is_blocked_by(const ClusterTask& next, const ClusterTask& old) {
    cache_requirements(next);
    // `next` waits for the node with its local volumes, where `old` holds the resources that it needs.
    if (local_volumes_of(next).waits_for(old)) return true;
    // The error of `next` dates from an earlier pass, and another node may have become available since.
    return waits_for_resources_of(next, old) && !choose_node(next);
  }

  std::optional<TaskMove> find_better_node(const Service& service) {
    // The candidate is a task on the most loaded node. The target is where a new task would be scheduled.
    const ClusterTask* candidate = nullptr;
    std::vector<size_t> highest_load;
    for (const auto& id : draft_.tasks_of(service.meta.id)) {
      const ClusterTask* task = draft_.task(id);
      if (!is_placed(*task) || !should_run(*task)) continue;
      auto load = loads_.load_vector(service, task->node_id);
      if (candidate && load <= highest_load) continue;
      candidate = task;
      highest_load = std::move(load);
    }
    if (!candidate) return std::nullopt;
    ClusterTask next = *candidate;
    next.node_id.clear();
    cache_requirements(next);
    const Node* target = choose_node(next);
    if (!target || !loads_.improves_balance(service, candidate->node_id, target->meta.id))
      return std::nullopt;
    return TaskMove{candidate->meta.id, target->meta.id};
  }

  std::optional<ClusterTask> try_place(ClusterTask task, const Node& node) {
    cache_requirements(task);
    if (failed_filter(task, node)) return std::nullopt;
    claim_node(task, node);
    return task;
  }

  std::expected<ClusterTask, Wait> place_successor(const ClusterTask& task) {
    const Service& service = *draft_.service(task.service_id);
    ClusterTask next = make_next_task(service, task.slot);
    next.ports = service.spec.ports;  // The allocator may not have seen the new spec yet.
    next.next_node = task.next_node;
    if (const auto placement = find_volume_placement(draft_, next.spec)) next.node_id = placement->node_id;
    if (task.slot == 0) next.node_id = task.node_id;

    ServiceTaskCounts& task_counts = loads_.task_counts_of(task.service_id);
    const bool is_counted = is_placed(task) && should_run(task);
    if (is_counted) task_counts.remove(task.node_id, task.slot);
    loads_.invalidate_spread_tree(task.service_id);
    cache_requirements(next);
    requirements_->no_node = {};
    const Node* node = choose_node(next);
    // The wait for a node that is only preferred ends by itself.
    Wait wait = node ? Wait{} : explain_binding_wait(next);
    if (!node && next.node_id.empty() && !wait) node = choose_free_node(next);
    if (node) {
      task_counts.add(node->meta.id, task.slot);
      claim_node(next, *node);
      return next;
    }
    if (!wait) wait = explain_no_node(next);
    if (is_counted) task_counts.add(task.node_id, task.slot);
    return std::unexpected(std::move(wait));
  }

 private:
  // Assigns a task with cluster volumes to their primary node, or keeps it pending. If the primary fails a
  // filter, the volumes cannot move either, so the task gets the usual explanation.
  void schedule_on_primary(ClusterTask task, VolumePlacement placement) {
    const Node* primary = draft_.node(placement.node_id);
    if (!placement.wait_reason.empty())
      return wait_for_node(std::move(task), {WaitReason::kVolume, placement.wait_reason});
    if (!primary || failed_filter(task, *primary)) {
      const Wait wait = explain_no_node(task);
      return wait_for_node(std::move(task), wait);
    }
    task.volumes = std::move(placement.volumes);
    assign(std::move(task), *primary);
  }

  // Whether `next` could get the host ports and devices that it needs if `old` stopped, either alone or
  // together with the tasks that earlier updates are replacing.
  bool waits_for_resources_of(const ClusterTask& next, const ClusterTask& old) {
    const Node* node = draft_.node(old.node_id);
    // Devices and ports are checked last, so the node passes all other filters. If it passes every filter,
    // the result is nullopt, which compares as less.
    if (node && failed_filter(next, *node) >= SchedulingFilter::kDevicesInUse) {
      Reservations remaining = draft_.inventory.reservations_on(old.node_id);
      for (const auto& port : old.ports)
        if (port.mode == PublishMode::kHost) remaining.host_ports.erase({port.protocol, port.published});
      release_devices(old.devices, remaining.devices);
      if (select_devices_on(*node, next, remaining.devices) && !has_port_conflict(next, remaining))
        return true;
    }
    return has_exclusive_device(old.devices) && waits_for_earlier_update(next, old);
  }

  // Whether `next` waits for devices that an earlier update of another service is about to release. That
  // update may in turn wait for the devices of `old`, so the later update gives way.
  bool waits_for_earlier_update(const ClusterTask& next, const ClusterTask& old) {
    const uint64_t version = draft_.service(next.service_id)->meta.user_version;
    // Look for a node that rejects `next` for its devices in use, but would have enough of them without `old`
    // and without the outdated tasks of earlier updates. `user_version` is the Raft index of a user's last
    // change to a service, so it orders the updates.
    return std::ranges::any_of(draft_.base.nodes, [&](const auto& entry) {
      const auto& [node_id, node] = entry;
      if (!next.node_id.empty() && next.node_id != node_id) return false;
      if (failed_filter(next, node) != SchedulingFilter::kDevicesInUse) return false;
      HeldDevices remaining = draft_.inventory.reservations_on(node_id).devices;
      for (const auto& id : draft_.base.indexes.tasks_by_node(node_id)) {
        const ClusterTask* task = draft_.task(id);
        const Service* service = task && is_placed(*task) ? draft_.service(task->service_id) : nullptr;
        const bool is_being_replaced =
            service && task->spec_version != service->spec_version &&
            (is_rollout_active(*service) || is_paused_without_failures(*service)) &&
            service->meta.user_version < version;
        if (is_being_replaced || id == old.meta.id) release_devices(task->devices, remaining);
      }
      return select_devices_on(node, next, remaining).has_value();
    });
  }

  // Sets the task's node, its generic resources and devices there, and the state "assigned". It changes only
  // `task`; assign() also updates the draft and the counts.
  void claim_node(ClusterTask& task, const Node& node) {
    task.node_id = node.meta.id;
    task.next_node.clear();
    task.generic_resources = select_generic_resources(node, task).value_or(std::vector<GenericResource>{});
    task.devices = select_devices_on(node, task, draft_.inventory.reservations_on(node.meta.id).devices)
                       .value_or(std::vector<NamedDevice>{});
    task.status = {
        .state = TaskState::kAssigned, .time = draft_.now, .message = "scheduler assigned task to node"};
  }

  void assign(ClusterTask task, const Node& node) {
    const LocalVolumePlacement volumes = local_volumes_of(task);
    task.volume_warning = volumes.warning_on(node);
    found_volumes_.record(draft_, volumes);
    claim_node(task, node);
    loads_.add(task);
    // The reservation changes what is free, so the cached explanation is outdated.
    if (reserves_resources(task)) requirements_->no_node = {};
    draft_.put(std::move(task));
  }

  // Makes `requirements_` describe this task. The cached results stay if its spec and ports equal those of
  // the previous task.
  void cache_requirements(const ClusterTask& task) {
    if (!requirements_ || requirements_->ports != task.ports || !(requirements_->spec == task.spec))
      requirements_ =
          Requirements{task.spec, task.ports, parse_constraints(task.spec.placement.constraints), {}, {}};
  }

  std::optional<std::vector<GenericResource>> select_generic_resources(const Node& node,
                                                                       const ClusterTask& task) const {
    if (task.spec.reservations.generic.empty()) return std::vector<GenericResource>{};
    return select_resources(subtract_resources(node.description.generic_resources,
                                               draft_.inventory.reservations_on(node.meta.id).generic),
                            task.spec.reservations.generic);
  }

  // Returns how the task's `local` volumes affect its placement. Call cache_requirements() first.
  LocalVolumePlacement local_volumes_of(const ClusterTask& task) {
    return {draft_, task, [this, &task](const Node& node) { return failed_filter(task, node); }};
  }

  // Returns no wait unless the task has to wait for the node that has its local volumes.
  Wait explain_local_volume_wait(const ClusterTask& task) {
    const LocalVolumePlacement volumes = local_volumes_of(task);
    const VolumeLocation* location = volumes.awaited_location();
    return location ? volumes.explain_wait(*location) : Wait{};
  }

  Wait explain_binding_wait(const ClusterTask& task) {
    const LocalVolumePlacement volumes = local_volumes_of(task);
    const VolumeLocation* location = volumes.awaited_location();
    return location && volumes.is_binding(*location) ? volumes.explain_wait(*location) : Wait{};
  }

  // Keeps the task pending, and has the planner try again when a node changes or, if the task reserves
  // resources, when reservations change.
  void wait_for_node(ClusterTask task, const Wait& wait) {
    WaitCondition& condition = draft_.wait_condition(task.service_id);
    condition.needs_node = true;
    condition.needs_resources |= reserves_resources(task);
    keep_pending(std::move(task), wait);
  }

  void keep_pending(ClusterTask task, const Wait& wait) {
    // Writing the same reason again would trigger another pass, without end.
    if (task.status.error == wait.message && task.status.state == TaskState::kPending) return;
    task.status.state = TaskState::kPending;
    task.status.error = wait.message;
    task.status.wait_reason = wait.reason;
    task.status.message = "pending task scheduling";
    task.status.time = draft_.now;
    draft_.put(std::move(task));
  }

  // Returns another task of a singleton service that may still be running, if there is one.
  // A singleton has one replica and the stop-first order. A task whose cluster volume has a new primary is
  // fenced, and does not count.
  const ClusterTask* find_blocking_task(const ClusterTask& task) const {
    const Service* service = draft_.service(task.service_id);
    if (!service || !is_singleton(*service)) return nullptr;
    for (const auto& id : draft_.tasks_of(task.service_id)) {
      const ClusterTask* other = draft_.task(id);
      const Node* node = other ? draft_.node(other->node_id) : nullptr;
      if (id != task.meta.id && node && may_be_running(*other, *node, draft_.now) &&
          !is_fenced(draft_, *other))
        return other;
    }
    return nullptr;
  }

  // Returns the first filter that rejects the node, or nullopt if it fits. Call cache_requirements() first.
  std::optional<SchedulingFilter> failed_filter(const ClusterTask& task, const Node& node) {
    if (!is_schedulable(node)) return SchedulingFilter::kAvailability;
    if (!supports_platform(task.spec.placement, node.description)) return SchedulingFilter::kPlatform;
    if (!matches_all(requirements_->constraints, node)) return SchedulingFilter::kConstraints;
    if (find_missing_volume_plugin(task.spec, node)) return SchedulingFilter::kVolumePlugins;
    if (!offers_devices(node.description.device_offer, task.spec.devices))
      return SchedulingFilter::kDeviceOffer;
    if (!restore_allows_node(draft_.base, task, node.meta.id)) return SchedulingFilter::kRestore;
    const Reservations& reserved = draft_.inventory.reservations_on(node.meta.id);
    const auto& requested = task.spec.reservations;
    if (requested.nano_cpus > 0 && reserved.nano_cpus + requested.nano_cpus > node.description.nano_cpus)
      return SchedulingFilter::kResources;
    if (requested.memory_bytes > 0 &&
        reserved.memory_bytes + requested.memory_bytes > node.description.memory_bytes)
      return SchedulingFilter::kResources;
    if (!select_generic_resources(node, task)) return SchedulingFilter::kResources;
    if (task.spec.placement.max_replicas > 0 &&
        loads_.task_counts_of(task.service_id).other_slots_on(node.meta.id, task.slot) >=
            task.spec.placement.max_replicas)
      return SchedulingFilter::kMaxReplicas;
    if (!select_devices_on(node, task, reserved.devices)) return SchedulingFilter::kDevicesInUse;
    if (has_port_conflict(task, reserved)) return SchedulingFilter::kHostPorts;
    return std::nullopt;
  }

  // Returns the best node that passes all filters, or null.
  const Node* choose_node(const ClusterTask& task) {
    if (!task.node_id.empty()) {  // a global or rebalanced task already has its node
      const Node* node = draft_.node(task.node_id);
      return node && !failed_filter(task, *node) ? node : nullptr;
    }
    // The node that has the task's local volumes comes first, and the task may have to wait for it.
    const LocalVolumePlacement volumes = local_volumes_of(task);
    if (volumes.awaited_location()) return nullptr;
    if (const Node* node = volumes.preferred_node()) return node;
    return choose_free_node(task);
  }

  // Like choose_node(), for a task that is not tied to a node. It adopts each preference that some node meets
  // together with those adopted so far.
  const Node* choose_free_node(const ClusterTask& task) {
    std::vector<NodePreference> adopted;
    const NodePreference is_wanted = [&adopted](const Node& node) {
      return std::ranges::all_of(adopted, [&node](const NodePreference& prefers) { return prefers(node); });
    };
    const Node* best = choose_by_load(task, is_wanted);
    if (!best) return nullptr;
    for (NodePreference& preference : node_preferences(draft_, task)) {
      adopted.push_back(std::move(preference));
      const Node* node = adopted.back()(*best) ? best : choose_by_load(task, is_wanted);
      if (node)
        best = node;
      else
        adopted.pop_back();
    }
    return best;
  }

  // Ranks the wanted nodes by recent failures, then by tasks of this service, then by all tasks, then by ID.
  const Node* choose_by_load(const ClusterTask& task, const NodePreference& is_wanted) {
    // The node that has prefetched the image wins, if it still qualifies.
    if (const Node* node = draft_.node(task.next_node);
        node && is_wanted(*node) && !failed_filter(task, *node))
      return node;
    if (!task.spec.placement.spread.empty()) return choose_by_spread(task, is_wanted);
    const Node* unused = choose_unused_node(task, is_wanted);
    return unused ? unused : choose_used_node(task, is_wanted);
  }

  // Returns the least loaded node that passes the filters and has no tasks or repeated failures of the
  // service, or null. Such a node outranks all others, and the inventory has the nodes in order of their
  // load.
  const Node* choose_unused_node(const ClusterTask& task, const NodePreference& is_wanted) {
    const ServiceTaskCounts& task_counts = loads_.task_counts_of(task.service_id);
    for (const auto& [tasks, id] : draft_.inventory.nodes_by_load()) {
      if (requirements_->ineligible.contains(id) || task_counts.has_history_on(id)) continue;
      const Node* node = draft_.node(id);
      if (node && !is_wanted(*node)) continue;
      const auto filter = node ? failed_filter(task, *node) : SchedulingFilter::kAvailability;
      if (!filter) return node;
      // The filters up to the device offer do not depend on the node's load, so their result can be cached.
      if (*filter <= SchedulingFilter::kDeviceOffer) requirements_->ineligible.insert(id);
    }
    return nullptr;
  }

  // Returns the best node among those that have tasks or repeated failures of the service, or null.
  const Node* choose_used_node(const ClusterTask& task, const NodePreference& is_wanted) {
    const ServiceTaskCounts& task_counts = loads_.task_counts_of(task.service_id);
    const Node* best = nullptr;
    std::tuple<size_t, size_t, size_t, std::string> best_rank;
    task_counts.for_each_node_with_history([&](const std::string& id) {
      const Node* node = draft_.node(id);
      if (!node || !is_wanted(*node)) return;
      std::tuple rank(task_counts.failures_on(id), task_counts.tasks_on(id),
                      draft_.inventory.task_count_on(id), id);
      if ((best && rank >= best_rank) || failed_filter(task, *node)) return;
      best = node;
      best_rank = std::move(rank);
    });
    return best;
  }

  // Ranks nodes like choose_by_load(), but compares the service's task counts in the spread branches directly
  // after the failures. A branch is a group of nodes with the same value for a placement preference.
  const Node* choose_by_spread(const ClusterTask& task, const NodePreference& is_wanted) {
    const ServiceTaskCounts& task_counts = loads_.task_counts_of(task.service_id);
    const SpreadTree& tree = loads_.spread_tree_of(task.service_id, task.spec.placement.spread);
    const SpreadTree::Leaf* best = nullptr;
    const auto is_better = [&](const std::string& id, const SpreadTree::Leaf& leaf) {
      const std::string& other = best->node->meta.id;
      if (const auto order = task_counts.failures_on(id) <=> task_counts.failures_on(other); order != 0)
        return order < 0;
      for (size_t i = 0; i < leaf.branches.size(); ++i)
        if (const auto order = *leaf.branches[i] <=> *best->branches[i]; order != 0) return order < 0;
      const auto by_tasks = task_counts.tasks_on(id) <=> task_counts.tasks_on(other);
      if (by_tasks != 0) return by_tasks < 0;
      return draft_.inventory.task_count_on(id) < draft_.inventory.task_count_on(other);
    };
    for (const auto& [id, leaf] : tree.leaves())
      if ((!best || is_better(id, leaf)) && is_wanted(*leaf.node) && !failed_filter(task, *leaf.node))
        best = &leaf;
    return best ? best->node : nullptr;
  }

  // Whether all nodes have rejected an identical task, and nothing has changed that result since.
  // The result for a task with a fixed node or a replica limit, or during a restore, depends on its node or
  // slot, and is not reused.
  bool is_known_unschedulable(const ClusterTask& task) const {
    return requirements_->no_node && task.node_id.empty() && task.spec.placement.max_replicas == 0 &&
           draft_.base.cluster.restore_holds.empty();
  }

  // Returns the "no suitable node" error of the task, and caches it for identical tasks.
  Wait explain_no_node(const ClusterTask& task) {
    if (is_known_unschedulable(task)) return requirements_->no_node;
    PendingMessageBuilder failures;
    std::vector<const NodeDescription*> without_variant;  // the nodes that a build would make eligible
    const auto check_node = [&](const Node& node) {
      const auto reason = failed_filter(task, node);
      if (reason) failures.add(*reason, describe_failure(draft_, *reason, task, node));
      if (reason == SchedulingFilter::kPlatform && matches_all(requirements_->constraints, node))
        without_variant.push_back(&node.description);
    };
    // A task that is bound to a node, such as a global one, is explained by that node alone and is not
    // cached.
    if (task.node_id.empty())
      for (const auto& [id, node] : draft_.base.nodes) check_node(node);
    else if (const Node* node = draft_.node(task.node_id))
      check_node(*node);
    Wait wait{failures.reason(), failures.message(build_advice(task.spec, without_variant))};
    if (task.node_id.empty()) requirements_->no_node = wait;
    return wait;
  }

  // Caches results for the most recent task, because consecutive tasks usually have the same requirements.
  struct Requirements {
    TaskSpec spec;
    std::vector<PortConfig> ports;
    Result<std::vector<Constraint>> constraints;
    std::unordered_set<std::string> ineligible;  // nodes that fail a filter regardless of their load
    Wait no_node;                                // why no node fits; unset if one may
  };

  Draft& draft_;
  ServiceLoads loads_;
  FoundVolumeRecorder found_volumes_;
  std::optional<Requirements> requirements_;
};

}  // namespace

bool is_blocked_by(Draft& draft, const ClusterTask& next, const ClusterTask& old) {
  return Scheduler(draft).is_blocked_by(next, old);
}

std::optional<ClusterTask> try_place(Draft& draft, const Service& service, const Node& node) {
  return Scheduler(draft).try_place(make_next_task(service, /*slot=*/1), node);
}

DryRunScheduler make_dry_run_scheduler(Draft& draft) {
  return std::bind_front(&Scheduler::place_successor, std::make_shared<Scheduler>(draft));
}

std::optional<TaskMove> find_better_node(Draft& draft, const Service& service) {
  return Scheduler(draft).find_better_node(service);
}

void schedule(Draft& draft) {
  auto task_ids = schedulable_tasks(draft);
  // When resources are freed or claimed, the tasks that already wait for them take part, too.
  const auto reserves = [&](const std::string& id) { return reserves_resources(*draft.task(id)); };
  if (draft.inventory.have_reservations_changed() || std::ranges::any_of(task_ids, reserves)) {
    draft.add_waiting_subjects(&WaitCondition::needs_resources);
    task_ids = schedulable_tasks(draft);
  }

  // A pass has a limited size. can_change() defers a service to the next pass once the draft is full.
  Scheduler scheduler(draft);
  for (const auto& id : task_ids)
    if (const auto& task = *draft.task(id); draft.can_change(task.service_id)) scheduler.schedule_task(task);
  // These tasks are about to stop. Their successors' nodes are chosen now, so that they can prefetch the
  // image.
  for (const auto& id : draft.next_node_requests())
    if (const auto& task = *draft.task(id); draft.can_change(task.service_id))
      scheduler.choose_next_node(task);
}

}  // namespace panal
