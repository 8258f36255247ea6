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

struct Situation {
  /// Has every node that could still send to this task acknowledged tables without it (or is past waiting
  /// for)?
  std::function<bool(const ClusterTask&)> out_of_tables;
  /// Has the task's `next_node` fetched the next one's image, or is it past waiting for? Without this nobody
  /// fetches ahead.
  std::function<bool(const ClusterTask&)> next_has_image = nullptr;
};

/// Nobody waits longer for an image that is fetched ahead.
inline constexpr Duration kLongestFetch = std::chrono::minutes(2);

/// Why to look at a service again though nothing of it was written.
struct Outlook {
  std::optional<WallTime> due;
  std::set<std::string> leaving;  // tasks that some node still has in its tables
  std::set<std::string> staying;  // tasks that run on until the next one's node has the image
  bool lacks_room = false;        // an address or a port
  bool lacks_node = false;
  bool lacks_resources = false;  // and a task that ends on some node may make place
};
using Outlooks = std::map<std::string, Outlook>;

/// What its changes are to be looked at by.
inline const std::string& subject_of(const ClusterTask& t) {
  return t.service_id.empty() ? t.meta.id : t.service_id;
}

class Draft {
 public:
  /// `before`: what the passes before it found, of services that this one may not look at.
  Draft(const Store& base, Inventory& inventory, const Outlooks& before, WallTime now, Entropy& entropy);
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
  const std::set<std::string>& looked_at() const { return looked_at_; }
  void look_at(const std::string& subject) { looked_at_.insert(subject); }
  /// Also those that waited for this.
  void look_at_waiting(bool Outlook::* reason);
  /// Tasks of what is looked at, by service.
  void each_task(const std::function<void(const ClusterTask&)>& fn) const;

  /// Whoever finds "not yet" says until when.
  void due(const std::string& subject, WallTime moment);
  /// Has so much time passed since then? If not, the subject is due when it has.
  bool passed(const std::string& subject, WallTime then, Duration span);
  /// It is to stop, and some node still has it in its tables.
  void leaves(const ClusterTask& task);
  /// It is to stop, and the next one's node still fetches the image.
  void stays(const ClusterTask& task);
  /// It is to stop once the node of the next one has the image: which one that is remains to be chosen.
  void foresee(const ClusterTask& task) { foreseen_.insert(task.meta.id); }
  const std::set<std::string>& foreseen() const { return foreseen_; }
  Outlook& outlook(const std::string& subject) { return outlooks_[subject]; }
  const Outlooks& outlooks() const { return outlooks_; }
  /// What this draft changes something of.
  const std::set<std::string>& changed() const { return changed_; }

  bool empty() const { return tasks_.empty() && services_.empty() && nodes_.empty(); }
  /// A plan is one entry of the log, which others wait for. What is beyond its size is left for the next one.
  bool is_full() const { return tasks_.size() + services_.size() + nodes_.size() >= kMostChanges; }
  /// Asked before anything of the subject is changed.
  bool has_room_for(const std::string& subject);
  /// The same for what this draft finishes once it has begun.
  bool may_change(const std::string& subject) { return changed_.contains(subject) || has_room_for(subject); }
  const std::set<std::string>& put_off() const { return put_off_; }
  /// Everything that differs from the base.
  Command command() const;

 private:
  static constexpr size_t kMostChanges = 1000;

  std::set<std::string>& own_tasks_of(const std::string& service_id);

  const Outlooks& before_;
  std::map<std::string, std::optional<ClusterTask>> tasks_;  // nullopt: erased
  std::map<std::string, Service> services_;
  std::map<std::string, Node> nodes_;
  std::map<std::string, std::set<std::string>> by_service_;  // where it differs from the base
  std::set<std::string> looked_at_, changed_, put_off_, foreseen_;
  Outlooks outlooks_;
  /// Of the base, as far as they were asked for: each step of a pass asks for the same ones.
  mutable std::unordered_map<std::string, const ClusterTask*> found_;
};

}  // namespace panal
