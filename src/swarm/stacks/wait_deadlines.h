// Gives each wait of a deployment a deadline. The time counts only while nothing makes progress that
// could end the wait. It is kept in the leader's memory, so it starts again with a new leader.
#pragma once
#include "model/workload_verdict.h"
#include "store/store.h"

namespace panal {

class WaitDeadlines {
 public:
  // Fails with the text of a wait that has lasted too long. Call it every few seconds for each service.
  Result<> check(const Store& store, const Service& service, WallTime now);
  // Returns whether the service has been stuck for too long.
  bool is_overdue(const Service& service, bool is_stuck, WallTime now);

 private:
  struct Entry {
    WorkloadReason reason = WorkloadReason::kNone;
    WallTime since = {};
  };
  // Returns for how long the task or service has waited for this reason. kNone ends its wait.
  Duration observe(const std::string& id, WorkloadReason reason, WallTime now);

  std::map<std::string, Entry> waits_;  // by the ID of a task, or for an update of its service
};

}  // namespace panal
