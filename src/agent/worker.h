// Runs the tasks that the leader has assigned to this node and reports their statuses. Each task moves from
// accepted to a terminal state exactly once: a container is never restarted, and one that exited while the
// daemon was down is reported as it is. A container stays until its task is no longer assigned.
// A task does not start while a task of a removed service can still write its data.
#pragma once
#include "agent/table_applier.h"

namespace panal {

class VolumeAccess;

class Worker {
 public:
  using StatusCallback = std::function<void(const std::string& task_id, const TaskStatus& status)>;
  // Once `stop` is cancelled, the worker no longer watches the tasks, and their containers keep running.
  // `volumes` is null on a node without cluster volumes.
  Worker(Loop& loop, Executor& executor, CancelToken& stop, TableApplier& tables, const VolumeAccess* volumes,
         StatusCallback on_status)
      : loop_(loop),
        executor_(executor),
        stop_(stop),
        tables_(tables),
        volumes_(volumes),
        on_status_(std::move(on_status)) {}

  Task<void> join() { co_await scope_.join(); }

  // The tasks are the complete list for this node, including the attachments of standalone containers.
  void assign(const Assignments& assignments);
  // Returns the current status of every task, for a leader that may be new.
  std::vector<std::pair<std::string, TaskStatus>> statuses() const;
  // Returns the resource usage of the running tasks that are autoscaled.
  std::vector<std::pair<std::string, TaskUsage>> usage();
  // A stopping agent announces its restart to the leader only if this is true.
  bool has_running_containers() const;
  // Wakes the tasks that wait for a cluster volume.
  void on_volumes_changed();
  // Reports each attachment as running once its container is connected, and as shut down once the engine no
  // longer has it.
  void report_attachments();

 private:
  struct LocalTask {
    ClusterTask task;
    TaskStatus status;
    std::string container_id;  // Empty until the task is prepared.
    bool should_run = true;
    bool has_coroutine = false;  // run_task() is running.
    bool is_unassigned = false;  // The container is to be removed.
    Event changed;
  };
  using TaskPtr = std::shared_ptr<LocalTask>;

  TaskPtr add_task(const ClusterTask& task, std::string container_id);
  void update_task(LocalTask& local, const ClusterTask& task);
  void unassign_task(const TaskPtr& local);

  Task<void> run_task(TaskPtr local);
  Task<void> prepare_and_start(TaskPtr local);
  Task<void> wait_for_devices(TaskPtr local);
  Task<void> wait_for_removed_writers(TaskPtr local);
  bool has_removed_writer(const LocalTask& local) const;
  Task<void> wait_for_volumes(TaskPtr local);
  Task<void> wait_for_exit(TaskPtr local);
  void on_health(LocalTask& local, bool healthy, int pid);
  void on_exit(LocalTask& local, const Result<Executor::Exit>& exit);
  Task<void> stop_when_requested(TaskPtr local);
  Task<void> stop_container(std::string task_id, std::string container_id);
  Task<void> remove_container(std::string task_id, std::string container_id);
  Executor::Stage stage_of(const LocalTask& local) const;
  void set_status(LocalTask& local, TaskState state, std::string message, std::string error = {},
                  WaitReason wait_reason = WaitReason::kNone);
  void set_complete(LocalTask& local, FailureCause cause);
  void set_failed(LocalTask& local, FailureCause cause, std::string error);

  void assign_attachments(const std::vector<ClusterTask>& tasks);

  Loop& loop_;
  Executor& executor_;
  CancelToken& stop_;
  TableApplier& tables_;
  const VolumeAccess* const volumes_;
  const StatusCallback on_status_;
  std::map<std::string, TaskPtr> tasks_;
  std::set<std::string> tasks_with_service_;       // The assigned tasks, except those of removed services.
  std::set<std::string> starting_containers_;      // Those for which Executor::start() has not returned.
  std::map<std::string, TaskStatus> attachments_;  // The last reported statuses.
  // The first assign() removes the containers of tasks that were unassigned while the daemon was down.
  bool orphans_removed_ = false;
  Scope scope_;
};

}  // namespace panal
