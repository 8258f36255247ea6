// Compares the ports of a service with the listeners and the pauses that the nodes report for its tasks. Only
// the leader has those reports. This code does no I/O.
#pragma once
#include "store/store.h"
#include "swarm/verdict/port_fault.h"
#include "swarm/verdict/reported_facts.h"

namespace panal {

// Remembers on which ports the tasks of each service have listened. A new leader starts without any, and
// knows only those that the history of a stack has.
class ServedPorts {
 public:
  // Call it after each report that `facts` has recorded for the node.
  void record(const Store& store, const ReportedFacts& facts, const std::string& node_id);
  void forget(const std::string& service_id) { services_.erase(service_id); }
  void clear() { services_.clear(); }

  // Returns the ports of the release before the task's, or none if they are unknown.
  std::set<uint16_t> before(const ClusterTask& task) const;

 private:
  struct Releases {
    uint64_t spec_version = 0;  // of `latest`
    std::set<uint16_t> latest, previous;
  };
  static void begin_release(const Store& store, const ReportedFacts& facts, const ClusterTask& task,
                            Releases& releases);

  std::map<std::string, Releases> services_;  // by ID
};

// A node reports that a container has lost its sockets before the store has the task's exit. Adds the last
// listeners of such tasks to the node's next report, so that a closed port does not pass meanwhile.
void keep_last_listeners(const Store& store, const NodeFacts* last, NodeFacts& next);

struct LeaderFacts {
  const ReportedFacts& reported;
  const ServedPorts& served;
};

// What keeps the running tasks of a service from counting as working.
struct ServicePorts {
  uint64_t closed_tasks = 0;
  uint64_t unreported_tasks = 0;  // Their listeners are about to be reported.
  // The most serious fault of the closed tasks, its task, and the labels of the routes that it breaks.
  std::optional<PortFault> fault;
  std::string task_id;
  std::vector<std::string> routes;
  bool is_total = false;  // No task has all of its ports open.
  // The tasks that a person has paused, and one of them. They count as neither closed nor unreported.
  uint64_t paused_tasks = 0;
  std::string paused_task_id;

  bool empty() const { return closed_tasks == 0 && unreported_tasks == 0 && paused_tasks == 0; }
  bool is_failing() const { return fault && fault->is_overdue; }
};

// Returns false for a job, for a service without TCP ports or routes, and with the label that says no.
bool has_checked_ports(const Store& store, const Service& service);

// Returns true if routes lead to a task that has no health check.
bool has_unchecked_routes(const Store& store, const ReportedFacts& facts, const Service& service);

// Takes time in proportion to the service's tasks.
ServicePorts judge_service_ports(const Store& store, const LeaderFacts& facts, const Service& service,
                                 WallTime now);

template <class A>
void fields(A& a, ServicePorts& ports) {
  a.opt("Closed", ports.closed_tasks);
  a.opt("Unreported", ports.unreported_tasks);
  a.opt("Fault", ports.fault);
  a.opt("Task", ports.task_id);
  a.opt("Routes", ports.routes);
  a.opt("Total", ports.is_total);
  a.opt("Paused", ports.paused_tasks);
  a.opt("PausedTask", ports.paused_task_id);
}

}  // namespace panal
