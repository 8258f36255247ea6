#include "swarm/plan/draft.h"

namespace panal {

Draft::Draft(const Store& store, Inventory& base_inventory, const WaitConditions& previous_conditions,
             WallTime time, Entropy& id_source)
    : base(store),
      inventory(base_inventory),
      now(time),
      entropy(id_source),
      previous_conditions_(previous_conditions) {}

Draft::~Draft() {
  // The inventory outlives the draft. Each changed object is released, and its stored version is held again.
  const auto undo = [this](const auto& changed, const auto& table) {
    for (const auto& [id, object] : changed) {
      inventory.release(object);
      if (const auto it = table.find(id); it != table.end()) inventory.hold(it->second);
    }
  };
  undo(nodes_, base.nodes);
  undo(services_, base.services);
  for (const auto& [id, t] : tasks_) {
    if (t) inventory.release(*t);
    if (const auto* original = base.task(id)) inventory.hold(*original);
  }
}

const ClusterTask* Draft::task(const std::string& id) const {
  if (auto it = tasks_.find(id); it != tasks_.end()) return it->second ? &*it->second : nullptr;
  const auto [found, is_new] = base_task_cache_.try_emplace(id);
  if (is_new) found->second = base.task(id);
  return found->second;
}
const Service* Draft::service(const std::string& id) const {
  auto it = services_.find(id);
  return it != services_.end() ? &it->second : base.service(id);
}

const ClusterVolume* Draft::volume(const std::string& id) const {
  const auto it = volumes_.find(id);
  if (it == volumes_.end()) return base.volume(id);
  return it->second ? &*it->second : nullptr;
}

const std::set<std::string>& Draft::tasks_of(const std::string& id) const {
  auto it = tasks_by_service_.find(id);
  return it == tasks_by_service_.end() ? base.indexes.tasks_by_service(id) : it->second;
}
// Returns the draft's own set of the service's task IDs, which starts as a copy of the store's.
std::set<std::string>& Draft::mutable_tasks_of(const std::string& id) {
  const auto it = tasks_by_service_.find(id);
  return it != tasks_by_service_.end() ? it->second
                                       : tasks_by_service_[id] = base.indexes.tasks_by_service(id);
}

void Draft::put(ClusterTask t) {
  changed_.insert(subject_of(t));
  if (const auto* old = task(t.meta.id))
    inventory.release(*old);
  else
    mutable_tasks_of(t.service_id).insert(t.meta.id);
  inventory.hold(t);
  tasks_[t.meta.id] = std::move(t);
}
void Draft::put(Service s) {
  changed_.insert(s.meta.id);
  if (const auto* old = service(s.meta.id)) inventory.release(*old);
  inventory.hold(s);
  services_[s.meta.id] = std::move(s);
}
void Draft::put(Node n) {
  const auto it = nodes_.find(n.meta.id);
  if (const auto* old = it != nodes_.end() ? &it->second : base.node(n.meta.id)) inventory.release(*old);
  inventory.hold(n);
  nodes_[n.meta.id] = std::move(n);
}
void Draft::put(ClusterVolume v) {
  const std::string id = v.meta.id;
  changed_.insert(id);
  volumes_[id] = std::move(v);
}
void Draft::erase_volume(const std::string& id) {
  changed_.insert(id);
  volumes_[id] = std::nullopt;
}
void Draft::erase_task(const std::string& id) {
  if (const auto* t = task(id)) {
    changed_.insert(subject_of(*t));
    inventory.release(*t);
    mutable_tasks_of(t->service_id).erase(id);
  }
  tasks_[id] = std::nullopt;
}

void Draft::add_waiting_subjects(bool WaitCondition::* reason) {
  for (const auto& [id, condition] : previous_conditions_)
    if (condition.*reason) subjects_.insert(id);
}
void Draft::for_each_task(const std::function<void(const ClusterTask&)>& visit) const {
  for (const auto& subject : subjects_) {
    // The subject of an attachment is the ID of its own task.
    if (const auto* t = task(subject); t && t->service_id.empty()) visit(*t);
    for (const auto& id : tasks_of(subject)) visit(*task(id));
  }
}

void Draft::wake_at(const std::string& subject, WallTime time) {
  if (time <= now) return;
  auto& deadline = wait_condition(subject).deadline;
  if (!deadline || time < *deadline) deadline = time;
}
bool Draft::has_elapsed(const std::string& subject, WallTime since, Duration duration) {
  if (since - now > duration) {  // The clock was set back, which must not cause a long wait.
    // The result changes when the clock reaches this time, so the subject is checked again then.
    wake_at(subject, since - duration);
    return true;
  }
  if (now - since >= duration) return true;
  wake_at(subject, since + duration);
  return false;
}
void Draft::wait_for_drain(const ClusterTask& t) {
  wait_condition(subject_of(t)).draining.insert(t.meta.id);
  // This is the timeout after which the leader's DrainTracker stops waiting for acknowledgements.
  wake_at(subject_of(t), t.meta.updated + 5s);
}

void Draft::wait_for_prefetch(const ClusterTask& t) {
  wait_condition(subject_of(t)).prefetching.insert(t.meta.id);
  wake_at(subject_of(t), t.meta.updated + kPrefetchTimeout);
}

bool Draft::has_room_for(const std::string& subject) {
  if (!is_full()) return true;
  deferred_.insert(subject);
  return false;
}

Command Draft::command() const {
  Command command;
  command.time = now;
  command.base_index = base.index;  // any concurrent write voids the whole plan
  for (const auto& [id, n] : nodes_) command.put(Kind::kNode, n);
  for (const auto& [id, s] : services_) command.put(Kind::kService, s);
  for (const auto& [id, v] : volumes_) {
    if (v)
      command.put(Kind::kVolume, *v);
    else
      command.remove(Kind::kVolume, id);
  }
  for (const auto& [id, t] : tasks_) {
    if (t)
      command.put(Kind::kTask, *t);
    else if (base.task(id))  // A task that this draft both created and deleted needs no change.
      command.remove(Kind::kTask, id);
  }
  return command;
}

}  // namespace panal
