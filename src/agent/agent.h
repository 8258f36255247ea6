// The agent runs on every node. It finds the leader and keeps a session with it, passes the assignments on to
// the Worker and the TableApplier, and sends back statuses, acknowledgements, facts and heartbeats. It makes
// no scheduling decisions: while no manager responds, tasks keep running and the last tables stay in effect.
//
// Call start() once, then shutdown() and join().
#pragma once
#include <memory>

#include "agent/stale_leader_guard.h"
#include "agent/worker.h"
#include "base/backoff.h"
#include "io/rpc/transport.h"
#include "manager/agent_message.h"

namespace panal {

class NodeVolumes;

class Agent {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    Executor& executor;
    std::string node_id;
    std::string address;
    // Returns the addresses to try, the likely leader first. The agent calls it only while it has no session,
    // so SwarmNode also takes the call as the sign of a lost session.
    std::function<std::vector<std::string>()> managers;
    // Called for each update from the leader.
    std::function<void(const Assignments&)> on_assignments;
    // Returns this node's own manager address and Raft ID for the first message of a session. Both are empty
    // on a worker.
    std::function<std::pair<std::string, uint64_t>()> manager_identity;
    // Called once the kernel has the tables. The node then saves them for its next start, and advances a
    // switch of the transport.
    std::function<void(const Assignments&)> on_tables_applied = [](const Assignments&) {};
    // The tables that apply until a manager responds.
    std::optional<Assignments> saved_assignments = std::nullopt;
    std::string data_address = {};
    // Replaces Executor::describe(), so that the node can add its CA fingerprints to the description.
    std::function<NodeDescription()> describe = nullptr;
    // Called with the error and the start time of each attempt that has not led to a session. The node uses
    // it to detect that it may have missed a switch to WireGuard or a change of keys.
    std::function<void(const Error&, MonoTime)> on_session_failed = [](const Error&, MonoTime) {};
    NodeVolumes* volumes = nullptr;  // Null on a node without cluster volumes.
  };
  explicit Agent(Deps deps);

  void start();
  // If `is_daemon_stopping` is set, the agent reports that, and whether any tasks outlive the daemon.
  void shutdown(bool is_daemon_stopping = false);
  Task<void> join();

  // Applies saved tables until a manager responds. The node also calls it after a missed switch to WireGuard,
  // to stop sending plain traffic.
  void apply_saved(Assignments saved);

  // Starts a new session in order to send a new node description.
  void restart_session();
  // Reports new addresses in a new session. A non-empty `error` makes the leader mark the node as down.
  void set_addresses(std::string address, std::string data_address, std::string error);
  // Ends the current round of connection attempts, because a manager has a new address.
  void retry_now();
  // Returns true once the current session has delivered assignments.
  bool is_connected() const { return connected_; }
  // Returns why the agent could not open a session, for `panal doctor`.
  const std::string& last_error() const { return last_error_; }

 private:
  struct Session;

  Task<void> run();
  Task<void> try_managers();
  bool has_failed_recently(const std::string& address) const;

  Task<Result<>> run_session(std::string address);
  AgentMessage make_hello() const;
  Task<void> receive_loop(Session& session);
  void handle_assignments(Session& session);
  Task<void> send_loop(Session& session);
  AgentMessage next_message();
  std::optional<NodeVolumeReport> changed_volume_report() const;
  void on_volumes_changed();
  Duration time_to_next_heartbeat(uint32_t scale) const;
  Task<void> close_session(Session& session);

  Deps deps_;
  CancelToken stop_;
  TableApplier tables_;
  Worker worker_;

  // Finding the leader.
  std::string leader_hint_;                    // From the last redirect.
  std::map<std::string, MonoTime> failed_at_;  // By manager address. Recent ones are tried last.
  Backoff backoff_;
  bool retry_now_ = false;
  std::string last_error_;
  StaleLeaderGuard stale_leader_guard_;

  // The session.
  RpcStream* stream_ = nullptr;
  bool connected_ = false;
  std::string address_error_;
  uint64_t description_version_ = 0;                    // Counts the calls of restart_session().
  std::map<std::string, TaskStatus> pending_statuses_;  // Not sent yet, by task.
  std::optional<NodeVolumeReport> sent_volume_report_;  // In this session.
  uint64_t applied_index_ = 0;
  uint64_t acked_index_ = 0;
  MonoTime last_usage_report_;
  bool reports_usage_ = false;  // Heartbeats carry usage for the autoscaler, so they must not slow down.
  Event wake_;

  std::vector<Subscription> subscriptions_;    // From start() until shutdown().
  std::optional<AgentMessage> final_message_;  // Set by shutdown(), and sent to the leader.
  Scope scope_;
};

}  // namespace panal
