#include "swarm/planner.h"

#include <algorithm>

#include "store/rules.h"
#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/orchestrator.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

Planner::Planner(const Store& store) : store_(store) {}
Planner::~Planner() {
  if (followed_) followed_->follower.reader = nullptr;
}
void Planner::follow(Store& store) {
  followed_ = &store;
  store.follower.reader = this;
}

// ---- what was written

// As far as decisions read it.
static bool same_for_tasks(const Node& a, const Node& b) {
  return a.state == b.state && a.address == b.address && a.description == b.description &&
         a.spec.name == b.spec.name && a.spec.labels == b.spec.labels && a.spec.role == b.spec.role &&
         a.spec.availability == b.spec.availability && a.keeps_until == b.keeps_until;
}

void Planner::before(Kind kind, const std::string& id) {
  if (kind == Kind::kCluster) all_ = true;
  if (stale_ || !written_.insert({kind, id}).second) return;
  if (const auto* n = kind == Kind::kNode ? store_.node(id) : nullptr) {
    inventory_.release(*n);
    nodes_before_.emplace(id, *n);
  }
  if (const auto* s = kind == Kind::kService ? store_.service(id) : nullptr) {
    inventory_.release(*s);
    global_.erase(id);
  }
  if (const auto* t = kind == Kind::kTask ? store_.task(id) : nullptr) {
    inventory_.release(*t);
    subjects_.insert(subject_of(*t));
  }
  if (const auto* n = kind == Kind::kNetwork ? store_.network(id) : nullptr) {
    inventory_.release(*n);
    note_network(*n);
  }
}

void Planner::note_service(const Service& s) {
  subjects_.insert(s.meta.id);
  if (s.spec.mode == ServiceMode::kGlobal || s.spec.mode == ServiceMode::kGlobalJob)
    global_.insert(s.meta.id);
}

void Planner::note_network(const ClusterNetwork& n) {
  if (n.network.ingress) stale_ = true;  // every node has another place
  for (const auto* target : {&n.meta.id, &n.network.name})
    for (const auto& id : store_.by.attached(*target)) subjects_.insert(id);
  for (const auto& [id, outlook] : outlooks_)
    if (outlook.lacks_room) subjects_.insert(id);
}

void Planner::note_node(const std::string& id) {
  nodes_.insert(id);
  const Node* now = store_.node(id);
  const auto before = nodes_before_.find(id);
  if (now && before != nodes_before_.end() && same_for_tasks(before->second, *now)) return;
  for (const auto& task_id : store_.by.tasks_on(id)) subjects_.insert(subject_of(*store_.task(task_id)));
  subjects_.insert(global_.begin(), global_.end());
  for (const auto& [subject, outlook] : outlooks_)
    if (outlook.lacks_node) subjects_.insert(subject);
}

void Planner::catch_up() {
  for (const auto& [kind, id] : written_) {
    if (stale_) break;
    if (kind == Kind::kNode) note_node(id);
    if (const auto* n = kind == Kind::kNode ? store_.node(id) : nullptr) inventory_.hold(*n);
    if (const auto* s = kind == Kind::kService ? store_.service(id) : nullptr) {
      inventory_.hold(*s);
      note_service(*s);
    }
    if (const auto* t = kind == Kind::kTask ? store_.task(id) : nullptr) {
      inventory_.hold(*t);
      subjects_.insert(subject_of(*t));
    }
    if (const auto* n = kind == Kind::kNetwork ? store_.network(id) : nullptr) {
      inventory_.hold(*n);
      note_network(*n);
    }
    if (kind == Kind::kService) subjects_.insert(id);
  }
  written_.clear();
  nodes_before_.clear();
  if (stale_) begin_anew();
}

void Planner::begin_anew() {
  stale_ = false;
  all_ = true;
  inventory_ = Inventory(store_);
  outlooks_.clear();
  subjects_.clear();
  global_.clear();
  nodes_.clear();
  for (const auto& [id, n] : store_.nodes) nodes_.insert(id);
  for (const auto& [id, s] : store_.services) note_service(s);
}

// ---- what to look at

void Planner::look_at_all() {
  for (const auto& [id, s] : store_.services) subjects_.insert(id);
  for (const auto& [id, tasks] : store_.by.tasks_of.all())
    if (id.empty())
      subjects_.insert(tasks.begin(), tasks.end());
    else
      subjects_.insert(id);
}

void Planner::look_at_due(WallTime now, const Situation& situation) {
  const auto left = [&](const std::string& id) {
    const auto* t = store_.task(id);
    return !t || situation.out_of_tables(*t);
  };
  const auto may_stop = [&](const std::string& id) {
    const auto* t = store_.task(id);
    return !t || situation.next_has_image(*t);
  };
  for (const auto& [id, outlook] : outlooks_)
    if ((outlook.due && *outlook.due <= now) || std::ranges::any_of(outlook.leaving, left) ||
        std::ranges::any_of(outlook.staying, may_stop))
      subjects_.insert(id);
}

Plan Planner::plan(WallTime now, Entropy& entropy, const Situation& situation) {
  catch_up();
  if (std::exchange(all_, false) || now < last_) look_at_all();
  last_ = now;
  look_at_due(now, situation);
  Plan plan;
  bool full = false;
  {
    Draft draft(store_, inventory_, outlooks_, now, entropy);
    for (const auto& id : subjects_) draft.look_at(id);
    orchestrate(draft, situation);
    remove_orphans(draft, situation);
    allocate(draft, nodes_);
    schedule(draft);
    plan.command = draft.command();
    plan.looked_at = draft.looked_at().size();
    full = draft.is_full();
    const auto tended = std::exchange(subjects_, {});
    remember(draft, tended);
  }
  inventory_.rest();
  if (full) {
    plan.due = now;
    return plan;
  }
  for (const auto& [id, outlook] : outlooks_)
    if (outlook.due && (!plan.due || *outlook.due < *plan.due)) plan.due = outlook.due;
  return plan;
}

Plan Planner::further(WallTime now, Entropy& entropy, const std::function<void(Draft&)>& decide) {
  Plan plan;
  {
    Draft draft(store_, inventory_, outlooks_, now, entropy);
    decide(draft);
    plan.command = draft.command();
    for (const auto& [id, outlook] : draft.outlooks())
      if (outlook.due && (!plan.due || *outlook.due < *plan.due)) plan.due = outlook.due;
  }
  inventory_.rest();
  return plan;
}

// The plan may come to nothing. So what it changes is looked at again, and what found nothing free in it.
void Planner::remember(const Draft& draft, const std::set<std::string>& tended) {
  const bool at_rest = draft.empty();
  subjects_ = draft.changed();
  subjects_.insert(draft.put_off().begin(), draft.put_off().end());
  for (const auto& id : tended) outlooks_.erase(id);
  for (const auto& [id, found] : draft.outlooks()) {
    Outlook& outlook = outlooks_[id];
    if (!outlook.due || (found.due && *found.due < *outlook.due)) outlook.due = found.due;
    outlook.leaving.insert(found.leaving.begin(), found.leaving.end());
    outlook.staying.insert(found.staying.begin(), found.staying.end());
    outlook.lacks_room |= found.lacks_room;
    outlook.lacks_node |= found.lacks_node;
    outlook.lacks_resources |= found.lacks_resources;
    if (!at_rest && (found.lacks_room || found.lacks_node)) subjects_.insert(id);
  }
}

Plan reconcile(const Store& store, WallTime now, Entropy& entropy, const Situation& situation) {
  return Planner(store).plan(now, entropy, situation);
}

}  // namespace panal
