// A Draft is the store as it would be after the changes of the current planning pass. The orchestrator, the
// allocator and the scheduler read and write it, and the result is a single Command. It does no I/O, and
// takes IDs from the given Entropy, so that simulations are reproducible.
//
// A pass reconciles a set of subjects. A subject is the ID of a service, of a removed service that still has
// tasks, of an attachment, or of a cluster volume. The draft also records what each subject is waiting for.
#pragma once
#include <functional>
#include <unordered_map>

#include "io/entropy.h"
#include "swarm/plan/inventory.h"

namespace panal {

class ReportedFacts;
class VolumeObservations;

// What the leader knows about its agents that is not in the store.
struct AgentProgress {
  // Whether every node that could send traffic to the task has acknowledged endpoint tables without it, or
  // has timed out.
  std::function<bool(const ClusterTask&)> is_endpoint_withdrawn;
  // Whether the task's `next_node` has pulled the successor's image, or has timed out. If this is unset,
  // images are not prefetched.
  std::function<bool(const ClusterTask&)> is_image_prefetched = nullptr;
  // The nodes' volume reports and lease renewals. If this is null, cluster volumes are not reconciled.
  const VolumeObservations* volumes = nullptr;
  // Why that `next_node` cannot get the image, or an empty string. It may be unset.
  std::function<std::string(const ClusterTask&)> prefetch_error = nullptr;
  // What the nodes observe about their workloads. If this is null, all facts are unknown.
  const ReportedFacts* facts = nullptr;
};

// What the scheduler reads of AgentProgress::facts.
struct ReportedVolumes {
  std::function<bool(const std::string& node_id)> has_reported;
  // Returns the IDs of the nodes on which a `local` volume of this name has data.
  std::function<std::set<std::string>(const std::string& name)> nodes_with_data;
};

// The longest time that a task waits for its successor's image.
inline constexpr Duration kPrefetchTimeout = std::chrono::minutes(2);

// The conditions under which a subject must be reconciled again, even though none of its objects was written.
struct WaitCondition {
  std::optional<WallTime> deadline;
  std::set<std::string> draining;     // tasks that are still in some node's endpoint tables
  std::set<std::string> prefetching;  // tasks that wait for their successor's image
  bool needs_allocation = false;      // waits for a free address or port
  bool needs_node = false;            // waits for any node, or the volumes that it reports, to change
  bool needs_resources = false;       // waits for any task to release resources
  bool needs_every_pass = false;      // has an update step that any change of the cluster may allow
};
using WaitConditions = std::map<std::string, WaitCondition>;

// Returns the subject that a task is reconciled with.
inline const std::string& subject_of(const ClusterTask& t) {
  return t.service_id.empty() ? t.meta.id : t.service_id;
}

class Draft {
 public:
  // `previous_conditions` holds what earlier passes found, including for subjects that are not in this pass.
  Draft(const Store& base, Inventory& inventory, const WaitConditions& previous_conditions, WallTime now,
        Entropy& entropy);
  // Restores the inventory to the state of the base.
  ~Draft();
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  const Store& base;
  Inventory& inventory;  // includes the draft's changes
  const WallTime now;
  Entropy& entropy;
  std::optional<ReportedVolumes> reported_volumes;                // unset: unknown, and no report is expected
  std::function<bool(const std::string& node_id)> has_full_disk;  // unset: unknown

  const ClusterTask* task(const std::string& id) const;
  const Service* service(const std::string& id) const;
  // Unlike the other lookups, this ignores the draft's changes: it does not see put(Node).
  const Node* node(const std::string& id) const { return base.node(id); }
  const ClusterVolume* volume(const std::string& id) const;
  // Returns the IDs of a service's tasks in all states.
  const std::set<std::string>& tasks_of(const std::string& service_id) const;

  void put(ClusterTask task);
  void put(Service service);
  void put(Node node);
  void put(ClusterVolume volume);
  void erase_volume(const std::string& id);
  void erase_task(const std::string& id);
  std::string new_id() { return entropy.swarm_id(); }

  // The subjects of this pass, in order. The set may grow while a caller iterates over it.
  const std::set<std::string>& subjects() const { return subjects_; }
  void add_subject(const std::string& subject) { subjects_.insert(subject); }
  // Adds the subjects that earlier passes left waiting for `reason`, such as needs_node.
  void add_waiting_subjects(bool WaitCondition::* reason);
  // Visits the tasks of all subjects, grouped by subject.
  void for_each_task(const std::function<void(const ClusterTask&)>& visit) const;

  // Schedules another pass over the subject at the given time. It does nothing unless that is after `now`.
  void wake_at(const std::string& subject, WallTime time);
  // Whether `duration` has passed since `since`. If not, schedules another pass for the time when it has. It
  // is also true if `since` lies more than `duration` in the future, because the clock was then set back.
  bool has_elapsed(const std::string& subject, WallTime since, Duration duration);
  // Records that the task cannot stop until all nodes have withdrawn its endpoints.
  void wait_for_drain(const ClusterTask& task);
  // Records that the task cannot stop until its successor's node has pulled the image.
  void wait_for_prefetch(const ClusterTask& task);
  // Requests that the scheduler choose the node for the task's successor, so that the image can be
  // prefetched.
  void request_next_node(const ClusterTask& task) { next_node_requests_.insert(task.meta.id); }
  const std::set<std::string>& next_node_requests() const { return next_node_requests_; }
  WaitCondition& wait_condition(const std::string& subject) { return wait_conditions_[subject]; }
  const WaitConditions& wait_conditions() const { return wait_conditions_; }
  // The subjects that this draft has changed. The planner reconciles them again in the next pass.
  const std::set<std::string>& changed() const { return changed_; }

  bool empty() const { return tasks_.empty() && services_.empty() && nodes_.empty() && volumes_.empty(); }
  // A plan is a single Raft entry, and other writes wait for it. Changes beyond the limit are left to the
  // next pass.
  bool is_full() const {
    return tasks_.size() + services_.size() + nodes_.size() + volumes_.size() >= kMaxChanges;
  }
  // Whether the draft can take more changes. If not, the subject is deferred to the next pass.
  bool has_room_for(const std::string& subject);
  // Like has_room_for(), but a subject that was already changed may always be finished.
  bool can_change(const std::string& subject) { return changed_.contains(subject) || has_room_for(subject); }
  // The subjects that did not fit into this draft, and that the next pass reconciles.
  const std::set<std::string>& deferred() const { return deferred_; }
  // Returns all differences from the base as one command.
  Command command() const;

 private:
  static constexpr size_t kMaxChanges = 1000;

  std::set<std::string>& mutable_tasks_of(const std::string& service_id);

  const WaitConditions& previous_conditions_;
  std::map<std::string, std::optional<ClusterTask>> tasks_;  // nullopt: deleted
  std::map<std::string, Service> services_;
  std::map<std::string, Node> nodes_;
  std::map<std::string, std::optional<ClusterVolume>> volumes_;  // nullopt: deleted
  // Holds only the services whose set of tasks differs from the base.
  std::map<std::string, std::set<std::string>> tasks_by_service_;
  std::set<std::string> subjects_, changed_, deferred_, next_node_requests_;
  WaitConditions wait_conditions_;
  // Each stage of a pass looks up the same tasks, and a hash table is faster than the store's map.
  mutable std::unordered_map<std::string, const ClusterTask*> base_task_cache_;
};

}  // namespace panal
