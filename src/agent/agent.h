// A worker's agent: a session with the leading manager, assignments in, statuses and acknowledgements out.
// While no manager answers, tasks keep running and the last tables keep serving. Decides nothing of its own.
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
    std::function<std::vector<std::string>()> managers;      // addresses to try, the likely leader first
    std::function<void(const Assignments&)> on_assignments;  // role, managers
    std::function<std::pair<std::string, uint64_t>()>
        manager_identity;  // {manager address, raft id}, empty when this node is none
    std::function<void(const Assignments&)> on_tables_applied = [](const Assignments&) {};  // what now serves
    std::optional<Assignments> saved_assignments =
        std::nullopt;  // what served before: until a manager answers, the tables are programmed from it
    std::string data_address = {};
    std::function<NodeDescription()> describe = nullptr;  // instead of the executor's
  };
  explicit Agent(Deps parts) : deps_(std::move(parts)) {}

  void start();
  /// `runs_on`: the daemon ends and its containers go on, which the leader is told.
  void shutdown(bool containers_keep_running = false);
  /// Describes the node anew, in another session.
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
    bool should_run = true;  // false: to be stopped
    bool is_managed = false;
    bool is_unassigned = false;  // no longer assigned: remove what is left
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
  std::map<std::string, TaskStatus> attachments_;  // as last told
  std::optional<Assignments> pending_tables_;      // to be programmed
  // The local tasks that this node's kernel sends connections to. Unset until a leader's tables are
  // programmed.
  std::optional<std::set<std::string>> routed_tasks_;
  uint64_t applied_index_ = 0, acked_index_ = 0;
  Event wake_session_, tables_changed_;
  bool stopping_ = false, containers_keep_running_ = false, connected_ = false, orphans_removed_ = false;
  bool reports_usage_ = false;  // some tasks here are measured
  RpcStream* stream_ = nullptr;
  uint64_t description_version_ = 0;  // of what a greeting says
  MonoTime last_usage_report_;
  std::string last_error_, leader_hint_;
  Scope scope_;
};

}  // namespace panal
