#include "swarm/planner.h"

#include <algorithm>

#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/orchestrator.h"
#include "swarm/orchestrator/volumes/reconciler.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/verdict/reported_facts.h"

namespace panal {

Planner::Planner(const Store& store) : store_(store) {}
Planner::~Planner() {
  if (watched_store_) watched_store_->observer.target = nullptr;
}
void Planner::watch(Store& store) {
  watched_store_ = &store;
  store.observer.target = this;
}

// ---- Tracking writes

// Compares only the fields that the orchestrator and the scheduler read.
static bool is_same_for_scheduling(const Node& a, const Node& b) {
  return a.state == b.state && a.address == b.address && a.description == b.description &&
         a.spec.name == b.spec.name && a.spec.labels == b.spec.labels && a.spec.role == b.spec.role &&
         a.spec.availability == b.spec.availability && a.restart_grace_until == b.restart_grace_until &&
         a.is_in_boot_grace == b.is_in_boot_grace && a.local_volumes == b.local_volumes &&
         a.bind_mounts == b.bind_mounts;
}

// Takes the old object out of the inventory, and enqueues the subjects that depended on it. That happens once
// per object and pass. process_writes() does the same for the new object.
void Planner::before_write(Kind kind, const std::string& id) {
  if (kind == Kind::kCluster) needs_full_pass_ = true;
  if (needs_rebuild_ || !written_.insert({kind, id}).second) return;
  if (const auto* n = kind == Kind::kNode ? store_.node(id) : nullptr) {
    inventory_.release(*n);
    nodes_before_.emplace(id, *n);
  }
  if (const auto* service = kind == Kind::kService ? store_.service(id) : nullptr) {
    inventory_.release(*service);
    global_services_.erase(id);
    add_mounted_volumes(store_, service->spec.task, queue_);
  }
  if (const auto* task = kind == Kind::kTask ? store_.task(id) : nullptr) {
    inventory_.release(*task);
    add_mounted_volumes(store_, task->spec, queue_);
    queue_.insert(subject_of(*task));
  }
  // The tasks that mount a cluster volume follow its primary, so a write to it affects their services.
  if (const auto* volume = kind == Kind::kVolume ? store_.volume(id) : nullptr)
    for (const auto& service_id : store_.indexes.services_by_volume(volume->name)) queue_.insert(service_id);
  if (const auto* n = kind == Kind::kNetwork ? store_.network(id) : nullptr) {
    inventory_.release(*n);
    on_network_changed(*n);
  }
}

void Planner::on_service_changed(const Service& service) {
  queue_.insert(service.meta.id);
  if (service.spec.mode == ServiceMode::kGlobal || service.spec.mode == ServiceMode::kGlobalJob)
    global_services_.insert(service.meta.id);
}

// Enqueues the network's services, and every subject that waits for an address.
void Planner::on_network_changed(const ClusterNetwork& network) {
  if (network.network.ingress) needs_rebuild_ = true;  // every node's mesh address changes
  for (const auto* target : {&network.meta.id, &network.network.name})
    for (const auto& id : store_.indexes.services_by_network(*target)) queue_.insert(id);
  for (const auto& [id, condition] : wait_conditions_)
    if (condition.needs_allocation) queue_.insert(id);
}

// Enqueues what the node can affect: its own tasks, the global services, and subjects that wait for a node.
void Planner::on_node_changed(const std::string& id) {
  unallocated_nodes_.insert(id);
  const Node* current = store_.node(id);
  const auto before = nodes_before_.find(id);
  if (current && before != nodes_before_.end() && is_same_for_scheduling(before->second, *current)) return;
  for (const auto& task_id : store_.indexes.tasks_by_node(id))
    queue_.insert(subject_of(*store_.task(task_id)));
  for (const auto& volume_id : store_.indexes.volumes_by_node(id)) queue_.insert(volume_id);
  queue_.insert(global_services_.begin(), global_services_.end());
  for (const auto& [subject, condition] : wait_conditions_)
    if (condition.needs_node) queue_.insert(subject);
}

// Adds the objects that were written since the last pass to the inventory, and enqueues their subjects.
void Planner::process_writes() {
  for (const auto& [kind, id] : written_) {
    if (needs_rebuild_) break;
    if (kind == Kind::kNode) on_node_changed(id);
    if (const auto* n = kind == Kind::kNode ? store_.node(id) : nullptr) inventory_.hold(*n);
    if (const auto* service = kind == Kind::kService ? store_.service(id) : nullptr) {
      inventory_.hold(*service);
      on_service_changed(*service);
    }
    if (const auto* task = kind == Kind::kTask ? store_.task(id) : nullptr) {
      inventory_.hold(*task);
      queue_.insert(subject_of(*task));
    }
    if (const auto* n = kind == Kind::kNetwork ? store_.network(id) : nullptr) {
      inventory_.hold(*n);
      on_network_changed(*n);
    }
    // A removed service is still a subject, because its tasks must be shut down.
    if (kind == Kind::kService || kind == Kind::kVolume) queue_.insert(id);
  }
  written_.clear();
  nodes_before_.clear();
  if (needs_rebuild_) rebuild();
}

// Discards all incremental state and derives it from the store again. The next pass covers every subject.
void Planner::rebuild() {
  needs_rebuild_ = false;
  needs_full_pass_ = true;
  inventory_ = Inventory(store_);
  wait_conditions_.clear();
  queue_.clear();
  global_services_.clear();
  unallocated_nodes_.clear();
  for (const auto& [id, n] : store_.nodes) unallocated_nodes_.insert(id);
  for (const auto& [id, service] : store_.services) on_service_changed(service);
}

// ---- Planning

void Planner::enqueue_all() {
  for (const auto& [id, s] : store_.services) queue_.insert(id);
  for (const auto& [id, volume] : store_.volumes) queue_.insert(id);
  // This adds removed services that still have tasks, and attachments, which have the service ID "".
  for (const auto& [id, tasks] : store_.indexes.tasks_by_service.all())
    if (id.empty())
      queue_.insert(tasks.begin(), tasks.end());
    else
      queue_.insert(id);
}

// Enqueues the cluster volumes whose wait condition has the flag `reason` set.
void Planner::enqueue_waiting_volumes(bool WaitCondition::* reason) {
  for (const auto& [id, condition] : wait_conditions_)
    if (condition.*reason && store_.volume(id)) queue_.insert(id);
}

void Planner::on_volumes_observed(const VolumeObservations::Changes& changes) {
  queue_.insert(changes.volume_ids.begin(), changes.volume_ids.end());
  if (changes.has_node_changes) enqueue_waiting_volumes(&WaitCondition::needs_node);
}

// Enqueues the subjects whose deadline has passed, or one of whose drains or image prefetches has ended, and
// those whose update waits. If the nodes report other volumes, it adds those that wait for a node.
void Planner::enqueue_due(WallTime now, const AgentProgress& agents) {
  const auto is_drained = [&](const std::string& id) {
    const auto* task = store_.task(id);
    return !task || agents.is_endpoint_withdrawn(*task);
  };
  const auto is_prefetched = [&](const std::string& id) {
    const auto* task = store_.task(id);
    return !task || agents.is_image_prefetched(*task);
  };
  const uint64_t version = agents.facts ? agents.facts->volumes_version() : 0;
  const bool has_new_volumes = std::exchange(reported_volumes_version_, version) != version;
  for (const auto& [id, condition] : wait_conditions_)
    if (condition.needs_every_pass || (has_new_volumes && condition.needs_node) ||
        (condition.deadline && *condition.deadline <= now) ||
        std::ranges::any_of(condition.draining, is_drained) ||
        std::ranges::any_of(condition.prefetching, is_prefetched))
      queue_.insert(id);
}

static std::optional<ReportedVolumes> reported_volumes_of(const ReportedFacts* facts) {
  if (!facts) return std::nullopt;
  const auto has_reported = [facts](const std::string& node_id) {
    // A volume that is missing from an incomplete list may still have data.
    const NodeFacts* reported = facts->of(node_id);
    return reported && reported->omitted_volumes == 0;
  };
  return ReportedVolumes{has_reported,
                         [facts](const std::string& name) { return facts->nodes_with_volume(name); }};
}

static bool reports_full_disk(const ReportedFacts* facts, const std::string& node_id) {
  const NodeFacts* reported = facts->of(node_id);
  return reported && reported->has_full_disk;
}

Plan Planner::plan(WallTime now, Entropy& entropy, const AgentProgress& agents) {
  process_writes();
  if (std::exchange(needs_full_pass_, false) || now < last_pass_time_) enqueue_all();
  last_pass_time_ = now;
  enqueue_due(now, agents);
  if (!store_.volumes.empty() && inventory_.have_reservations_changed())
    enqueue_waiting_volumes(&WaitCondition::needs_resources);
  add_volume_subjects(store_, queue_);
  const std::optional<ReportedVolumes> reports = reported_volumes_of(agents.facts);
  // Changes in the location of local volumes are committed first, because the scheduler reads the locations
  // from the store. The queue is kept for the next pass, which follows at once.
  if (Command records = record_local_volumes(store_, queue_, now, reports); !records.empty())
    return {.command = std::move(records), .deadline = now};
  Plan plan;
  bool is_full = false;
  {
    Draft draft(store_, inventory_, wait_conditions_, now, entropy);
    draft.reported_volumes = reports;
    if (agents.facts) draft.has_full_disk = std::bind_front(reports_full_disk, agents.facts);
    for (const auto& id : queue_) draft.add_subject(id);
    if (agents.volumes) reconcile_volumes(draft, *agents.volumes);
    orchestrate(draft, agents);
    remove_orphans(draft, agents);
    allocate(draft, unallocated_nodes_);
    schedule(draft);
    plan.command = draft.command();
    plan.subject_count = draft.subjects().size();
    is_full = draft.is_full();
    const auto reconciled = std::exchange(queue_, {});
    record_pass(draft, reconciled);
  }
  // The next pass sees only what is freed or reserved after this point as a change.
  inventory_.checkpoint();
  // The draft has reached its size limit, so the next pass must follow at once.
  if (is_full) {
    plan.deadline = now;
    return plan;
  }
  for (const auto& [id, condition] : wait_conditions_)
    if (condition.deadline && (!plan.deadline || *condition.deadline < *plan.deadline))
      plan.deadline = condition.deadline;
  return plan;
}

Plan Planner::plan_policies(WallTime now, Entropy& entropy, const std::function<void(Draft&)>& decide) {
  Plan plan;
  {
    Draft draft(store_, inventory_, wait_conditions_, now, entropy);
    decide(draft);
    plan.command = draft.command();
    for (const auto& [id, condition] : draft.wait_conditions())
      if (condition.deadline && (!plan.deadline || *condition.deadline < *plan.deadline))
        plan.deadline = condition.deadline;
  }
  inventory_.checkpoint();
  return plan;
}

// Stores the draft's wait conditions and fills the queue of the next pass. The plan may be rejected, so the
// next pass revisits every subject that the draft changed, and every subject that found nothing free given
// those changes.
void Planner::record_pass(const Draft& draft, const std::set<std::string>& reconciled) {
  const bool is_converged = draft.empty();
  queue_ = draft.changed();
  queue_.insert(draft.deferred().begin(), draft.deferred().end());
  for (const auto& id : reconciled) wait_conditions_.erase(id);
  for (const auto& [id, latest] : draft.wait_conditions()) {
    // A subject that was not in `reconciled` still has its earlier condition, so the two are merged.
    WaitCondition& condition = wait_conditions_[id];
    if (!condition.deadline || (latest.deadline && *latest.deadline < *condition.deadline))
      condition.deadline = latest.deadline;
    condition.draining.insert(latest.draining.begin(), latest.draining.end());
    condition.prefetching.insert(latest.prefetching.begin(), latest.prefetching.end());
    condition.needs_allocation |= latest.needs_allocation;
    condition.needs_every_pass |= latest.needs_every_pass;
    condition.needs_node |= latest.needs_node;
    condition.needs_resources |= latest.needs_resources;
    if (!is_converged && (latest.needs_allocation || latest.needs_node)) queue_.insert(id);
  }
}

Plan reconcile(const Store& store, WallTime now, Entropy& entropy, const AgentProgress& agents) {
  return Planner(store).plan(now, entropy, agents);
}

}  // namespace panal
