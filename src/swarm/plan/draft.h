// A draft: the store as it would be after the changes gathered so far, which services this pass looks at, and
// when to look at them again. Reconcilers read and write drafts; the result is one Command. Pure. Ids come
// from the Entropy handed in, so that a simulation repeats.
//
// What is looked at has the id of a service, also of one that is gone and has left tasks, or of an
// attachment, which is a task without a service.
#pragma once
#include <functional>
#include <unordered_map>

#include "io/entropy.h"
#include "swarm/plan/inventory.h"

namespace panal {

struct AgentProgress {
  /// Has every node that could still send to this task acknowledged tables without it (or is past waiting
  /// for)?
  std::function<bool(const ClusterTask&)> is_endpoint_withdrawn;
  /// Has the task's `next_node` fetched the next one's image, or is it past waiting for? Without this nobody
  /// fetches ahead.
  std::function<bool(const ClusterTask&)> is_image_prefetched = nullptr;
};

/// Nobody waits longer for an image that is fetched ahead.
inline constexpr Duration kPrefetchTimeout = std::chrono::minutes(2);

/// Why to look at a service again though nothing of it was written.
struct WaitCondition {
  std::optional<WallTime> deadline;
  std::set<std::string> draining;     // tasks that some node still has in its tables
  std::set<std::string> prefetching;  // tasks that run on until the next one's node has the image
  bool needs_allocation = false;      // an address or a port
  bool needs_node = false;
  bool needs_resources = false;  // and a task that ends on some node may make place
};
using WaitConditions = std::map<std::string, WaitCondition>;

/// What its changes are to be looked at by.
inline const std::string& subject_of(const ClusterTask& t) {
  return t.service_id.empty() ? t.meta.id : t.service_id;
}

class Draft {
 public:
  /// `before`: what the passes before it found, of services that this one may not look at.
  Draft(const Store& base, Inventory& inventory, const WaitConditions& before, WallTime now,
        Entropy& entropy);
  /// The inventory is that of the base again.
  ~Draft();
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  const Store& base;
  Inventory& inventory;  // of the draft as it is
  const WallTime now;
  Entropy& entropy;

  const ClusterTask* task(const std::string& id) const;
  const Service* service(const std::string& id) const;
  const Node* node(const std::string& id) const { return base.node(id); }
  /// Tasks of a service (all states), in id order.
  const std::set<std::string>& tasks_of(const std::string& service_id) const;

  void put(ClusterTask task);
  void put(Service service);
  void put(Node node);
  void erase_task(const std::string& id);
  std::string new_id() { return entropy.swarm_id(); }

  /// In order. While someone walks through it, it may grow.
  const std::set<std::string>& subjects() const { return subjects_; }
  void add_subject(const std::string& subject) { subjects_.insert(subject); }
  /// Also those that waited for this.
  void add_waiting_subjects(bool WaitCondition::* reason);
  /// Tasks of what is looked at, by service.
  void for_each_task(const std::function<void(const ClusterTask&)>& visit) const;

  /// Whoever finds "not yet" says until when.
  void wake_at(const std::string& subject, WallTime time);
  /// Has so much time passed since then? If not, the subject is due when it has.
  bool has_elapsed(const std::string& subject, WallTime since, Duration duration);
  /// It is to stop, and some node still has it in its tables.
  void wait_for_drain(const ClusterTask& task);
  /// It is to stop, and the next one's node still fetches the image.
  void wait_for_prefetch(const ClusterTask& task);
  /// It is to stop once the node of the next one has the image: which one that is remains to be chosen.
  void request_next_node(const ClusterTask& task) { next_node_requests_.insert(task.meta.id); }
  const std::set<std::string>& next_node_requests() const { return next_node_requests_; }
  WaitCondition& wait_condition(const std::string& subject) { return wait_conditions_[subject]; }
  const WaitConditions& wait_conditions() const { return wait_conditions_; }
  /// What this draft changes something of.
  const std::set<std::string>& changed() const { return changed_; }

  bool empty() const { return tasks_.empty() && services_.empty() && nodes_.empty(); }
  /// A plan is one entry of the log, which others wait for. What is beyond its size is left for the next one.
  bool is_full() const { return tasks_.size() + services_.size() + nodes_.size() >= kMaxChanges; }
  /// Asked before anything of the subject is changed.
  bool has_room_for(const std::string& subject);
  /// The same for what this draft finishes once it has begun.
  bool can_change(const std::string& subject) { return changed_.contains(subject) || has_room_for(subject); }
  const std::set<std::string>& deferred() const { return deferred_; }
  /// Everything that differs from the base.
  Command command() const;

 private:
  static constexpr size_t kMaxChanges = 1000;

  std::set<std::string>& mutable_tasks_of(const std::string& service_id);

  const WaitConditions& previous_conditions_;
  std::map<std::string, std::optional<ClusterTask>> tasks_;  // nullopt: erased
  std::map<std::string, Service> services_;
  std::map<std::string, Node> nodes_;
  std::map<std::string, std::set<std::string>> tasks_by_service_;  // where it differs from the base
  std::set<std::string> subjects_, changed_, deferred_, next_node_requests_;
  WaitConditions wait_conditions_;
  /// Of the base, as far as they were asked for: each step of a pass asks for the same ones.
  mutable std::unordered_map<std::string, const ClusterTask*> base_task_cache_;
};

}  // namespace panal
