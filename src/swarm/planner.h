// The Planner computes the leader's next write: it reconciles cluster volumes, orchestrates services, removes
// orphaned tasks, allocates addresses and ports, and schedules tasks. It does no I/O.
//
// A pass is incremental. It reconciles a service only if the service, its tasks or its networks were written,
// its deadline has passed, a relevant field of one of its nodes has changed, or something that it waits for
// has become free. All services are reconciled after the cluster settings change or the clock is set back.
//
// Invariant: a planner that has watched every write produces the same plans as a new one (see
// planner_test.cc).
#pragma once
#include "swarm/plan/draft.h"
#include "swarm/volumes/observations.h"

namespace panal {

struct Plan {
  Command command;
  std::optional<WallTime> deadline;  // when another pass is needed, even without a write
  size_t subject_count = 0;          // for tests: the cost of the pass, independent of the machine
};

class Planner final : public StoreObserver {
 public:
  explicit Planner(const Store& store);
  ~Planner() override;
  Planner(const Planner&) = delete;
  Planner& operator=(const Planner&) = delete;

  // Subscribes to every write. `store` must be the constructor's store, and must outlive the planner.
  void watch(Store& store);
  // Runs one pass over the subjects that are due. The command is empty if nothing has to change.
  Plan plan(WallTime now, Entropy& entropy, const AgentProgress& agents);
  // Runs `decide` on a fresh draft. Call it only directly after plan() has returned an empty command.
  Plan plan_policies(WallTime now, Entropy& entropy, const std::function<void(Draft&)>& decide);
  // Enqueues the volumes that new reports or lease renewals may affect.
  void on_volumes_observed(const VolumeObservations::Changes& changes);

  void before_write(Kind kind, const std::string& id) override;
  void on_replaced() override { needs_rebuild_ = true; }

 private:
  void process_writes();
  void rebuild();
  void on_node_changed(const std::string& id);
  void on_service_changed(const Service& service);
  void on_network_changed(const ClusterNetwork& network);
  void enqueue_all();
  void enqueue_waiting_volumes(bool WaitCondition::* reason);
  void enqueue_due(WallTime now, const AgentProgress& agents);
  void record_pass(const Draft& draft, const std::set<std::string>& reconciled);

  const Store& store_;
  Store* watched_store_ = nullptr;
  Inventory inventory_;  // excludes the objects in written_
  std::set<std::pair<Kind, std::string>> written_;
  std::map<std::string, Node> nodes_before_;
  bool needs_rebuild_ = true, needs_full_pass_ = true;
  WallTime last_pass_time_;
  uint64_t reported_volumes_version_ = 0;  // of the facts in the last pass
  WaitConditions wait_conditions_;
  std::set<std::string> queue_;              // the subjects of the next pass
  std::set<std::string> unallocated_nodes_;  // may still lack a mesh index or address
  std::set<std::string> global_services_;    // includes global jobs
};

// Computes one plan from scratch, for all services. Only tests call it, to check the incremental Planner and
// to detect convergence.
Plan reconcile(const Store& store, WallTime now, Entropy& entropy, const AgentProgress& agents);

}  // namespace panal
