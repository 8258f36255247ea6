// A worker's agent: a session with the leading manager, assignments in, statuses and acknowledgements out.
// While no manager answers, tasks keep running and the last tables keep serving. Decides nothing of its own.
#pragma once
#include <memory>

#include "agent/executor.h"
#include "io/async_mutex.h"
#include "manager/manager.h"

namespace panal {

class Worker {
 public:
  struct Parts {
    Loop& loop;
    Transport& transport;
    Executor& executor;
    std::string node_id, address;
    std::function<std::vector<std::string>()> managers;      // addresses to try, the likely leader first
    std::function<void(const Assignments&)> on_assignments;  // role, managers
    std::function<std::pair<std::string, uint64_t>()>
        manager_identity;  // {manager address, raft id}, empty when this node is none
    std::function<void(const Assignments&)> on_programmed = [](const Assignments&) {};  // what now serves
    std::optional<Assignments> last =
        std::nullopt;  // what served before: until a manager answers, the tables are programmed from it
    std::string data_address = {};
    std::function<NodeDescription()> describe = nullptr;  // instead of the executor's
  };
  explicit Worker(Parts parts) : parts_(std::move(parts)) {}

  void start();
  /// `runs_on`: the daemon ends and its containers go on, which the leader is told.
  void shutdown(bool runs_on = false);
  /// Describes the node anew, in another session.
  void greet_again() {
    ++changes_;
    if (stream_) stream_->cancel();
  }
  Task<void> join() { co_await scope_.join(); }
  bool connected() const { return connected_; }
  const std::string& last_error() const { return last_error_; }

 private:
  struct LocalTask {
    ClusterTask task;
    TaskStatus status;
    std::string container_id;
    bool wanted = true;  // false: to be stopped
    bool driving = false;
    bool forget = false;  // no longer assigned: remove what is left
    Event changed;
  };
  using TaskPtr = std::shared_ptr<LocalTask>;

  Task<void> run();
  AgentMessage greeting() const;
  Duration until_sign(Duration period) const;
  Task<Result<>> session(std::string address);
  Task<void> end_session(RpcStream& stream, const bool& ended);
  Task<void> programmer();
  void assign(const Assignments& a);
  Task<void> drive(TaskPtr t);
  Task<void> clean(TaskPtr t);
  Task<void> end(TaskPtr t);
  Task<void> watch_stop(TaskPtr t);
  Task<void> wait_until_unrouted(TaskPtr t);
  void assign_attachments(const Assignments& a);
  void note_attachments();
  AgentMessage next_message();
  void tell_usage(AgentMessage& message);
  void set_status(LocalTask& t, TaskState state, std::string message, std::string error = {});

  Parts parts_;
  std::map<std::string, TaskPtr> tasks_;
  std::map<std::string, TaskStatus> unsent_;
  std::map<std::string, TaskStatus> attachments_;  // as last told
  std::optional<Assignments> latest_;              // to be programmed
  // The local tasks that this node's kernel sends connections to. Unset until a leader's tables are
  // programmed.
  std::optional<std::set<std::string>> routed_;
  uint64_t programmed_ = 0, acked_ = 0;
  Event news_, program_work_;
  bool stopping_ = false, runs_on_ = false, connected_ = false, swept_ = false;
  bool measures_ = false;  // some tasks here are measured
  RpcStream* stream_ = nullptr;
  uint64_t changes_ = 0;  // of what a greeting says
  MonoTime usage_told_;
  std::string last_error_, hint_;
  Scope scope_;
};

}  // namespace panal
