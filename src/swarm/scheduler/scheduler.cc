#include "swarm/scheduler/scheduler.h"

#include <array>
#include <unordered_set>

#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/constraint.h"
#include "swarm/scheduler/filter_report.h"
#include "swarm/scheduler/generic_resources.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

static bool hold(const Result<std::vector<Constraint>>& constraints, const Node& node) {
  return constraints &&
         std::ranges::all_of(*constraints, [&](const Constraint& c) { return matches(c, node); });
}

bool constraints_hold(const TaskSpec& spec, const Node& node) {
  const auto& texts = spec.placement.constraints;
  return texts.empty() || hold(parse_constraints(texts), node);
}

static std::string_view canonical(std::string_view architecture) {
  return architecture == "x86_64"                                      ? "amd64"
         : architecture == "aarch64"                                   ? "arm64"
         : architecture.starts_with("armv") || architecture == "armhf" ? "arm"
                                                                       : architecture;
}
static bool runs_on(const std::vector<Platform>& platforms, const Node& n) {
  return platforms.empty() || std::ranges::any_of(platforms, [&](const Platform& p) {
           return (p.os.empty() || p.os == n.description.os) &&
                  (p.architecture.empty() ||
                   canonical(p.architecture) == canonical(n.description.architecture));
         });
}

bool suits(const TaskSpec& spec, const Node& node) {
  return runs_on(spec.placement.platforms, node) && constraints_hold(spec, node);
}

bool node_takes_tasks(const Node& n) {
  return n.state == NodeState::kReady && n.spec.availability == Availability::kActive;
}

namespace {

/// What of a service's tasks bears on where another one goes, gathered once for each service.
struct Neighbours {
  std::map<std::string, size_t> failures;  // by node, of the last minutes
  std::map<std::string, size_t> tasks;     // by node, those that are wanted there
  // By node: slots that have a task there, also one that only makes room for the next. That one may come
  // beside it.
  std::map<std::string, std::set<uint64_t>> slots;

  static size_t count(const std::map<std::string, size_t>& counts, const std::string& node_id) {
    const auto it = counts.find(node_id);
    return it == counts.end() ? 0 : it->second;
  }
  // Recent failures on a node count against it, so that a broken node does not win by being empty.
  size_t failures_on(const std::string& node_id) const {
    const size_t counted = count(failures, node_id);
    return counted < 5 ? 0 : counted;
  }
  bool any_on(const std::string& node_id) const {
    return tasks.contains(node_id) || failures_on(node_id) > 0;
  }
};

/// With preferences, first comes the branch of the label tree with the fewest tasks of the service, the outer
/// levels before the inner.
class Spread {
 public:
  struct Place {
    const Node* node = nullptr;
    std::vector<size_t*> branches;  // how many tasks each has, the outer first
  };

  Spread(const Store& store, const std::vector<std::string>& labels, const Neighbours& around)
      : labels_(labels) {
    for (const auto& [id, n] : store.nodes) {
      Place place{&n, {}};
      std::string path;
      for (const auto& key : labels) {
        size_t& tasks = tasks_[path += node_value(key, n) + "\n"];
        tasks += Neighbours::count(around.tasks, id);
        place.branches.push_back(&tasks);
      }
      places_.emplace(id, std::move(place));
    }
  }
  const std::vector<std::string>& labels() const { return labels_; }
  const std::map<std::string, Place>& places() const { return places_; }
  void add(const std::string& node_id) {
    for (size_t* tasks : places_.at(node_id).branches) ++*tasks;
  }

 private:
  const std::vector<std::string> labels_;
  std::map<std::string, size_t> tasks_;
  std::map<std::string, Place> places_;
};

class Scheduler {
 public:
  explicit Scheduler(Draft& draft) : draft_(draft) {}

  void place(ClusterTask task) {
    if (const ClusterTask* other = in_the_way(task)) {
      const Node* n = draft_.node(other->node_id);
      return wait(std::move(task),
                  "waiting for the previous task to stop on " +
                      (n->description.hostname.empty() ? n->meta.id : n->description.hostname));
    }
    note_wish(task);
    const Node* node = fits_nowhere(task) ? nullptr : choose(task);
    if (!node) {
      Outlook& outlook = draft_.outlook(task.service_id);
      outlook.lacks_node = true;
      outlook.lacks_resources |= takes_resources(task);
      const std::string why = why_nowhere(task);
      return wait(std::move(task), why);
    }
    const std::string id = node->meta.id;
    task.node_id = id;
    task.next_node.clear();
    task.generic_resources = resources_on(*node, task).value_or(std::vector<GenericResource>{});
    task.status = {};
    task.status.state = TaskState::kAssigned;
    task.status.message = "scheduler assigned task to node";
    task.status.time = draft_.now;
    Neighbours& around = neighbours(task.service_id);
    around.slots[id].insert(task.slot);
    ++around.tasks[id];
    if (const auto spread = spreads_.find(task.service_id); spread != spreads_.end()) spread->second.add(id);
    if (takes_resources(task)) wish_->nowhere.clear();
    draft_.put(std::move(task));
  }

  /// Where the next task of its slot would go if this one had gone.
  void foresee(ClusterTask task) {
    const Service& s = *draft_.service(task.service_id);
    ClusterTask next;
    next.service_id = task.service_id;
    next.slot = task.slot;
    next.spec = s.spec.task;
    next.ports = s.ports;

    ClusterTask gone = task;
    gone.status.state = TaskState::kShutdown;
    draft_.put(std::move(gone));
    forget_around(task.service_id);
    note_wish(next);
    const Node* node = choose(next);
    task.next_node = node ? node->meta.id : kNowhere;
    forget_around(task.service_id);
    draft_.put(std::move(task));
  }

  bool waits_for_ports_of(const ClusterTask& next, const ClusterTask& old) {
    const Node* node = draft_.node(old.node_id);
    note_wish(next);
    if (!node || refusal(next, *node) != kHostPorts) return false;  // ports are checked last
    auto taken = draft_.inventory.needs_on(old.node_id).host_ports;
    for (const auto& p : old.ports)
      if (p.mode == "host") taken.erase({p.protocol, p.published});
    return std::ranges::none_of(next.ports, [&](const PortConfig& p) {
      return p.mode == "host" && taken.contains({p.protocol, p.published});
    });
  }

  std::optional<BetterPlace> better_place(const Service& service) {
    const ClusterTask* crowded = nullptr;
    std::vector<size_t> most;
    for (const auto& id : draft_.tasks_of(service.meta.id)) {
      const ClusterTask* t = draft_.task(id);
      if (!is_placed(*t) || t->desired > TaskState::kRunning) continue;
      auto crowd = crowd_around(service, t->node_id);
      if (crowded && crowd <= most) continue;
      crowded = t;
      most = std::move(crowd);
    }
    if (!crowded) return std::nullopt;
    ClusterTask next = *crowded;
    next.node_id.clear();
    note_wish(next);
    const Node* to = choose(next);
    if (!to || !evens_out(service, crowded->node_id, to->meta.id)) return std::nullopt;
    return BetterPlace{crowded->meta.id, to->meta.id};
  }

 private:
  void forget_around(const std::string& service_id) {
    neighbours_.erase(service_id);
    spreads_.erase(service_id);
  }

  void note_wish(const ClusterTask& task) {
    if (!wish_ || wish_->ports != task.ports || !(wish_->spec == task.spec))
      wish_ = Wish{task.spec, task.ports, parse_constraints(task.spec.placement.constraints), {}, {}};
  }

  // How many tasks there are around a node, in the order in which a place is chosen: of the service in each
  // branch of the label tree and on the node itself, then of all but jobs: no task moves for those.
  std::vector<size_t> crowd_around(const Service& service, const std::string& node_id) {
    std::vector<size_t> crowd;
    if (const auto* branches = branches_of(service, node_id))
      for (const size_t* tasks : *branches) crowd.push_back(*tasks);
    crowd.push_back(Neighbours::count(neighbours(service.meta.id).tasks, node_id));
    crowd.push_back(draft_.inventory.lasting_on(node_id));
    return crowd;
  }

  // The first difference of two or more decides; among all tasks of the nodes also a quarter, since those
  // come and go. Where there is one task more the two only change places, and what comes after it decides.
  // Each such move makes the sums of squares smaller, so that none is ever undone.
  bool evens_out(const Service& service, const std::string& from, const std::string& to) {
    const auto crowded = crowd_around(service, from), free = crowd_around(service, to);
    const auto* here = branches_of(service, from);
    const auto* there = branches_of(service, to);
    for (size_t i = 0; i < crowded.size(); ++i) {
      const bool same_branch = here && there && i < here->size() && (*here)[i] == (*there)[i];
      if (same_branch) continue;
      const size_t much = i + 1 == crowded.size() ? std::max<size_t>(crowded[i] / 4, 2) : 2;
      if (crowded[i] >= free[i] + much) return true;
      if (crowded[i] != free[i] + 1) return false;
    }
    return false;
  }

  const std::vector<size_t*>* branches_of(const Service& service, const std::string& node_id) {
    if (service.spec.task.placement.spread.empty()) return nullptr;
    const auto& places = spread_of(service.meta.id, service.spec.task.placement.spread).places();
    const auto place = places.find(node_id);
    return place == places.end() ? nullptr : &place->second.branches;
  }

  std::optional<std::vector<GenericResource>> resources_on(const Node& n, const ClusterTask& t) const {
    if (t.spec.reservations.generic.empty()) return std::vector<GenericResource>{};
    return take_resources(
        without_resources(n.description.generic_resources, draft_.inventory.needs_on(n.meta.id).generic),
        t.spec.reservations.generic);
  }

  void wait(ClusterTask task, const std::string& why) {
    if (task.status.error == why && task.status.state == TaskState::kPending) return;
    task.status.state = TaskState::kPending;
    task.status.error = why;
    task.status.message = "pending task scheduling";
    task.status.time = draft_.now;
    draft_.put(std::move(task));
  }

  // What must not run beside this one and may still do so.
  const ClusterTask* in_the_way(const ClusterTask& t) const {
    const Service* s = draft_.service(t.service_id);
    if (!s || !one_copy(*s)) return nullptr;
    for (const auto& id : draft_.tasks_of(t.service_id)) {
      const ClusterTask* other = draft_.task(id);
      const Node* n = other ? draft_.node(other->node_id) : nullptr;
      if (id != t.meta.id && n && (n->state != NodeState::kDown || keeps_singles(*n, draft_.now)) &&
          other->status.state >= TaskState::kAssigned && !terminal(other->status.state))
        return other;
    }
    return nullptr;
  }

  std::optional<Refusal> refusal(const ClusterTask& t, const Node& n) {
    if (!node_takes_tasks(n)) return kAvailability;
    if (!knows(n, t)) return kRelease;
    if (!runs_on(t.spec.placement.platforms, n)) return kPlatform;
    if (!hold(wish_->constraints, n)) return kConstraints;
    const Needs& taken = draft_.inventory.needs_on(n.meta.id);
    const auto& want = t.spec.reservations;
    if (want.nano_cpus > 0 && taken.nano_cpus + want.nano_cpus > n.description.nano_cpus) return kResources;
    if (want.memory_bytes > 0 && taken.memory_bytes + want.memory_bytes > n.description.memory_bytes)
      return kResources;
    if (!resources_on(n, t)) return kResources;
    if (t.spec.placement.max_replicas > 0 && count_beside(t, n) >= t.spec.placement.max_replicas)
      return kMaxReplicas;
    for (const auto& p : t.ports)
      if (p.mode == "host" && p.published && taken.host_ports.contains({p.protocol, p.published}))
        return kHostPorts;
    return std::nullopt;
  }

  Neighbours& neighbours(const std::string& service_id) {
    const auto [it, fresh] = neighbours_.try_emplace(service_id);
    if (!fresh) return it->second;
    for (const auto& id : draft_.tasks_of(service_id)) {
      const auto* t = draft_.task(id);
      if (!t || t->node_id.empty()) continue;
      const TaskState state = t->status.state;
      if ((state == TaskState::kFailed || state == TaskState::kRejected) &&
          !elapsed(draft_.now, t->status.time, 5min))
        ++it->second.failures[t->node_id];
      if (t->desired != TaskState::kRemove && is_placed(*t)) it->second.slots[t->node_id].insert(t->slot);
      if (t->desired <= TaskState::kRunning && is_placed(*t)) ++it->second.tasks[t->node_id];
    }
    return it->second;
  }

  // The service's slots on a node, besides the task's own.
  size_t count_beside(const ClusterTask& t, const Node& n) {
    const auto& slots = neighbours(t.service_id).slots;
    const auto here = slots.find(n.meta.id);
    return here == slots.end() ? 0 : here->second.size() - here->second.count(t.slot);
  }

  // The node with the fewest failures, then with the fewest tasks of the service, then with the fewest tasks,
  // then by its id. Null when none fits.
  const Node* choose(const ClusterTask& t) {
    if (!t.node_id.empty()) {  // a global task knows its node
      const Node* n = draft_.node(t.node_id);
      return n && !refusal(t, *n) ? n : nullptr;
    }
    if (const Node* n = draft_.node(t.next_node); n && !refusal(t, *n)) return n;  // it has the image
    if (!t.spec.placement.spread.empty()) return choose_branch(t);
    const Neighbours& around = neighbours(t.service_id);
    for (const auto& [tasks, id] : draft_.inventory.by_load()) {
      if (wish_->unfit.contains(id) || around.any_on(id)) continue;
      const Node* n = draft_.node(id);
      const auto why = n ? refusal(t, *n) : kAvailability;
      if (!why) return n;
      if (*why <= kConstraints) wish_->unfit.insert(id);
    }
    const Node* best = nullptr;
    std::tuple<size_t, size_t, size_t, std::string> lowest;
    const auto compare = [&](const std::string& id) {
      const Node* n = draft_.node(id);
      if (!n || !around.any_on(id)) return;
      std::tuple rank(around.failures_on(id), Neighbours::count(around.tasks, id),
                      draft_.inventory.tasks_on(id), id);
      if ((best && rank >= lowest) || refusal(t, *n)) return;
      best = n;
      lowest = std::move(rank);
    };
    for (const auto& [id, tasks] : around.tasks) compare(id);
    for (const auto& [id, failures] : around.failures) compare(id);
    return best;
  }

  Spread& spread_of(const std::string& service_id, const std::vector<std::string>& labels) {
    auto it = spreads_.find(service_id);
    if (it != spreads_.end() && it->second.labels() != labels) it = spreads_.erase(it);
    if (it == spreads_.end() || it->first != service_id)
      it = spreads_.try_emplace(service_id, draft_.base, labels, neighbours(service_id)).first;
    return it->second;
  }

  const Node* choose_branch(const ClusterTask& t) {
    const Neighbours& around = neighbours(t.service_id);
    const Spread& spread = spread_of(t.service_id, t.spec.placement.spread);
    const Spread::Place* best = nullptr;
    const auto is_better = [&](const std::string& id, const Spread::Place& place) {
      const std::string& other = best->node->meta.id;
      if (const auto order = around.failures_on(id) <=> around.failures_on(other); order != 0)
        return order < 0;
      for (size_t i = 0; i < place.branches.size(); ++i)
        if (const auto order = *place.branches[i] <=> *best->branches[i]; order != 0) return order < 0;
      const auto mine = Neighbours::count(around.tasks, id) <=> Neighbours::count(around.tasks, other);
      if (mine != 0) return mine < 0;
      return draft_.inventory.tasks_on(id) < draft_.inventory.tasks_on(other);
    };
    for (const auto& [id, place] : spread.places())
      if ((!best || is_better(id, place)) && !refusal(t, *place.node)) best = &place;
    return best ? best->node : nullptr;
  }

  // One like it was refused by all nodes, and nothing since then has changed what they say.
  bool fits_nowhere(const ClusterTask& t) const {
    return !wish_->nowhere.empty() && t.node_id.empty() && t.spec.placement.max_replicas == 0;
  }

  std::string detail_of(Refusal why, const ClusterTask& t, const Node& n) const {
    switch (why) {
      case kRelease:
        return "run Panal " + n.description.engine_version + ", which is too old for this service";
      case kPlatform:
        return "are " + n.description.os + "/" + n.description.architecture +
               ", which the image does not support";
      case kConstraints:
        return why_unfit(wish_->constraints.value_or(std::vector<Constraint>{}), n);
      case kResources:
        return why_too_full(t.spec.reservations, n, draft_.inventory.needs_on(n.meta.id));
      case kMaxReplicas:
        return "have reached the limit of " + std::to_string(t.spec.placement.max_replicas) +
               " replicas per node";
      case kHostPorts:
        return why_port(t.ports, draft_.inventory.needs_on(n.meta.id));
      default:
        return why_unavailable(n);
    }
  }

  std::string why_nowhere(const ClusterTask& t) {
    if (fits_nowhere(t)) return wish_->nowhere;
    Refusals refused;
    const auto ask = [&](const Node& n) {
      if (const auto why = refusal(t, n)) refused.add(*why, detail_of(*why, t, n));
    };
    if (t.node_id.empty())
      for (const auto& [id, n] : draft_.base.nodes) ask(n);
    else if (const Node* n = draft_.node(t.node_id))
      ask(*n);
    const std::string why = refused.text();
    if (t.node_id.empty()) wish_->nowhere = why;
    return why;
  }

  /// What the last task asked for. Those after it are often alike.
  struct Wish {
    TaskSpec spec;
    std::vector<PortConfig> ports;
    Result<std::vector<Constraint>> constraints;
    std::unordered_set<std::string> unfit;  // nodes that refuse it, however much room they have
    std::string nowhere;                    // why it fits on no node; empty: it may
  };

  Draft& draft_;
  std::map<std::string, Neighbours> neighbours_;  // by service
  std::map<std::string, Spread> spreads_;         // by service
  std::optional<Wish> wish_;
};

}  // namespace

bool waits_for_ports_of(Draft& draft, const ClusterTask& next, const ClusterTask& old) {
  return Scheduler(draft).waits_for_ports_of(next, old);
}

std::optional<BetterPlace> better_place(Draft& draft, const Service& service) {
  return Scheduler(draft).better_place(service);
}

// The first and the second are those to place now: an update's slot had a node a moment ago, so it comes
// before those that have waited in vain.
static std::array<std::vector<std::string>, 2> pending(Draft& draft) {
  std::array<std::vector<std::string>, 2> out;
  draft.each_task([&](const ClusterTask& t) {
    const bool unplaced = t.status.state == TaskState::kPending;  // a new task has no addresses yet
    if (!unplaced || t.desired > TaskState::kRunning) return;
    const Duration delay = std::max(span(t.spec.restart.delay), restart_backoff(t.spec.restart, t.failures));
    if (draft.passed(t.service_id, t.not_before - delay, delay))
      out[t.verdict == Verdict::kOpen ? 0 : 1].push_back(t.meta.id);
  });
  return out;
}

void schedule(Draft& draft) {
  auto tasks = pending(draft);
  const auto may_crowd = [&](const std::string& id) { return takes_resources(*draft.task(id)); };
  if (draft.inventory.needs_changed() || std::ranges::any_of(tasks[0], may_crowd) ||
      std::ranges::any_of(tasks[1], may_crowd)) {
    draft.look_at_waiting(&Outlook::lacks_resources);
    tasks = pending(draft);
  }
  Scheduler scheduler(draft);
  for (const auto& ids : tasks)
    for (const auto& id : ids)
      if (const auto& task = *draft.task(id); draft.may_change(task.service_id)) scheduler.place(task);
  for (const auto& id : draft.foreseen())
    if (const auto& task = *draft.task(id); draft.may_change(task.service_id)) scheduler.foresee(task);
}

}  // namespace panal
