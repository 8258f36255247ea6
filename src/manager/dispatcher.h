// The leader's dispatcher keeps one session per node. It sends each agent the assignments that have changed,
// and passes the agent's heartbeats, task statuses and acknowledgements on to the trackers in Deps. It never
// writes to the store; the leader loop commits what the trackers have collected.
//
// A follower's dispatcher redirects agents to the leader. Call start() once, then stop() and join().
#pragma once
#include "manager/assignment_cache.h"
#include "manager/drain_tracker.h"
#include "manager/node_monitor.h"
#include "manager/raft_node.h"
#include "manager/status_buffer.h"

namespace panal {

class IngressStatuses;
class PathCollector;
class ReportedFacts;
class ServedPorts;
class VolumeObservations;

class Dispatcher {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    RaftNode& raft;
    NodeMonitor& nodes;
    TaskStatusBuffer& statuses;
    DrainTracker& drains;
    Autoscaler& autoscaler;
    PathCollector& paths;
    IngressStatuses& ingress;
    VolumeObservations& volumes;
    ReportedFacts& facts;
    ServedPorts& served_ports;
    Event& wake_leader;  // Notified when the leader loop has new input.
  };
  explicit Dispatcher(Deps deps) : deps_(deps) {}

  void start();
  void stop();
  Task<void> join();

  // The assignments are maintained only between these two calls. end_term() closes all sessions.
  void begin_term();
  void end_term();
  // Call this after each command, with the objects that it touched.
  void on_store_changed(const AssignmentCache::Touched& touched);
  // Marks the node down without waiting for the heartbeat timeout.
  void on_node_left(const std::string& node_id);

 private:
  struct Session;
  using SessionPtr = std::shared_ptr<Session>;

  Task<Result<>> on_session(Peer peer, RpcStream& stream);
  SessionPtr open_session(const std::string& node_id, RpcStream& stream, AgentMessage hello);
  void cancel_session(Session& session);
  void close_session(const SessionPtr& session);
  void handle_message(Session& session, AgentMessage message);
  void record_ack(const Session& session);
  void track_disconnected(const std::string& node_id);

  void notify_node(const std::string& node_id);
  void schedule_broadcast(Duration delay_per_node);
  Task<void> run_broadcast();

  Task<void> run_writer(SessionPtr session);
  Task<Result<>> send_assignments(Session& session);
  Task<Result<>> send_large_update(Session& session, std::string update);
  Task<Result<>> write_message(Session& session, std::string message);
  void append_heartbeat_scale(Session& session, std::string& update);
  void wake_next_queued();

  const Store& store() const { return deps_.raft.store(); }
  AckTracker& acks() { return deps_.drains.acks(); }

  Deps deps_;
  AssignmentCache assignments_;
  std::map<std::string, SessionPtr> sessions_;  // By node.
  bool in_term_ = false;

  size_t large_send_bytes_ = 0;             // The total size of the large updates in flight.
  std::set<std::string> large_send_queue_;  // The nodes that wait to receive one.

  std::optional<MonoTime> broadcast_due_;
  MonoTime last_broadcast_;
  Event broadcast_rescheduled_;
  Scope scope_;
};

}  // namespace panal
