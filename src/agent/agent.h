// The agent runs on every node. It keeps a session with the leader, runs the assigned tasks, applies the
// network tables, and reports statuses and acknowledgements. It makes no scheduling decisions: while no
// manager responds, tasks keep running and the last tables stay in effect.
#pragma once
#include <memory>

#include "agent/executor.h"
#include "io/async_mutex.h"
#include "manager/manager.h"

namespace panal {

class Agent {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    Executor& executor;
    std::string node_id, address;
    std::function<std::vector<std::string>()> managers;      // The addresses to try, the likely leader first.
    std::function<void(const Assignments&)> on_assignments;  // Called for each update.
    std::function<std::pair<std::string, uint64_t>()>
        manager_identity;  // Returns the manager address and Raft ID, or empty values on a worker.
    // Called after the kernel has the tables.
    std::function<void(const Assignments&)> on_tables_applied = [](const Assignments&) {};
    std::optional<Assignments> saved_assignments =
        std::nullopt;  // The saved tables, which apply until a manager responds.
    std::string data_address = {};
    std::function<NodeDescription()> describe = nullptr;  // Overrides Executor::describe().
  };
  explicit Agent(Deps parts) : deps_(std::move(parts)) {}

  void start();
  // If `containers_keep_running` is set, the agent reports to the leader that only the daemon is stopping.
  void shutdown(bool containers_keep_running = false);
  // Starts a new session in order to send a new node description.
  void restart_session() {
    ++description_version_;
    if (stream_) stream_->cancel();
  }
  Task<void> join() { co_await scope_.join(); }
  bool is_connected() const { return connected_; }
  const std::string& last_error() const { return last_error_; }

 private:
  struct LocalTask {
    ClusterTask task;
    TaskStatus status;
    std::string container_id;
    bool should_run = true;
    bool is_managed = false;
    bool is_unassigned = false;  // The agent removes the container.
    Event changed;
  };
  using TaskPtr = std::shared_ptr<LocalTask>;

  Task<void> run();
  AgentMessage make_hello() const;
  Duration time_to_next_heartbeat(Duration period) const;
  Task<Result<>> run_session(std::string address);
  Task<void> end_session(RpcStream& stream, const bool& ended);
  Task<void> apply_tables_loop();
  void apply_assignments(const Assignments& assignments);
  Task<void> run_task(TaskPtr local);
  Task<void> remove_task(TaskPtr local);
  Task<void> stop_task(TaskPtr local);
  Task<void> stop_when_requested(TaskPtr local);
  Task<void> wait_until_unrouted(TaskPtr local);
  void apply_attachments(const Assignments& assignments);
  void report_attachments();
  AgentMessage next_message();
  void add_usage(AgentMessage& message);
  void set_status(LocalTask& local, TaskState state, std::string message, std::string error = {});

  Deps deps_;
  std::map<std::string, TaskPtr> tasks_;
  std::map<std::string, TaskStatus> pending_statuses_;
  std::map<std::string, TaskStatus> attachments_;  // The last reported statuses.
  std::optional<Assignments> pending_tables_;      // Not applied yet.
  // The local tasks to which this node's kernel routes connections. Unset until tables from a leader are
  // applied.
  std::optional<std::set<std::string>> routed_tasks_;
  uint64_t applied_index_ = 0, acked_index_ = 0;
  Event wake_session_, tables_changed_;
  bool stopping_ = false, containers_keep_running_ = false, connected_ = false, orphans_removed_ = false;
  bool reports_usage_ = false;  // A local task is autoscaled.
  RpcStream* stream_ = nullptr;
  uint64_t description_version_ = 0;
  MonoTime last_usage_report_;
  std::string last_error_, leader_hint_;
  Scope scope_;
};

}  // namespace panal
