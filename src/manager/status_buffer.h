// Collects the task statuses that agents report, until the leader commits them. Only the latest status of
// each task is kept, a node can report only its own tasks, and a task's state never moves backwards.
#pragma once
#include "store/store.h"

namespace panal {

class TaskStatusBuffer {
 public:
  // Records a status until the next drain_into(). It ignores a status that the node may not report, and
  // truncates long texts, because statuses are replicated.
  void record(const Store& store, const std::string& node_id, const std::string& task_id, TaskStatus status);
  // Empties the buffer into the command. Each status gets the leader's time `now`: restart and update delays
  // depend on it, and a worker's clock may be hours off.
  void drain_into(Command& command, const Store& store, WallTime now);
  // Takes back the statuses of an earlier copy whose command has failed. Newer reports win.
  void restore(const TaskStatusBuffer& earlier);

 private:
  std::map<std::string, std::map<std::string, TaskStatus>> statuses_;  // By node and task.
};

}  // namespace panal
