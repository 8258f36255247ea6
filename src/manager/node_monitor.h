// Decides on the leader which nodes are ready and which are down. The dispatcher reports sessions and
// heartbeats to it, and the leader loop commits the resulting changes of the node objects. It does no I/O,
// and its state exists only in the leader's memory.
//
// The cost of an iteration does not depend on the size of the swarm: it checks only the nodes that may have
// changed, and the managers, whose reachability must be updated within seconds.
#pragma once
#include <functional>

#include "manager/agent_message.h"
#include "store/store.h"

namespace panal {

class NodeMonitor {
 public:
  static constexpr Duration kBootGrace = std::chrono::minutes(5);

  // What the Raft group knows about a node with a Raft ID.
  struct RaftStatus {
    bool is_member = false;
    bool is_reachable = false;
  };
  using RaftStatusLookup = std::function<RaftStatus(uint64_t raft_id)>;

  // The input that add_changes() has not processed yet.
  struct Pending {
    std::set<std::string> dirty_nodes;  // Those that must be checked again.
    std::map<std::string, AgentMessage> hellos;
    bool is_outage_ending = false;
  };

  // The heartbeat interval grows by one step for each `nodes_per_step` nodes.
  NodeMonitor(const Store& store, size_t nodes_per_step) : store_(store), nodes_per_step_(nodes_per_step) {}

  // Starts the grace period in which no node is marked down for missed heartbeats. The leader also calls it
  // after a stall.
  void begin_term(MonoTime now);
  void end_term();
  // Restarts the grace period of begin_term(). Call it when the nodes cannot know where the leader is.
  void restart_grace(MonoTime now) { term_start_ = now; }

  // Reports that an outage may be ending, because the managers or a node that was down have returned. After a
  // power cut, the nodes that are still absent are probably booting, so those with local volumes are marked
  // as expected (Node::is_in_boot_grace) for kBootGrace, once for each absence.
  void on_outage_ending() { pending_.is_outage_ending = true; }

  void on_connected(const std::string& node_id, AgentMessage hello, MonoTime now);
  void on_heartbeat(const std::string& node_id, MonoTime now);
  // The dispatcher has instructed the node to multiply its heartbeat interval by `scale`.
  void on_heartbeat_scaled(const std::string& node_id, uint32_t scale);
  void on_disconnected(const std::string& node_id);
  // The node's daemon is shutting down gracefully, and its containers keep running. The node gets a
  // Node::restart_grace_until, which delays the replacement of its singleton tasks.
  void on_restarting(const std::string& node_id) { restarting_.insert(node_id); }
  // The node's daemon is shutting down gracefully without running tasks, as before a reboot. Once the node is
  // down, it is expected for kBootGrace.
  void on_shutdown(const std::string& node_id) { shut_down_.insert(node_id); }
  // The node has left the swarm and runs no more tasks.
  void on_left(const std::string& node_id);
  // Call this after each write or removal of a node, so that add_changes() checks it again.
  void on_node_written(const std::string& node_id) { pending_.dirty_nodes.insert(node_id); }

  // Adds a write to the command for each node whose object is outdated.
  void add_changes(Command& command, MonoTime now, WallTime wall_now, const RaftStatusLookup& raft_status);
  // If that command fails, restore() takes back a copy of the input that was made before add_changes().
  const Pending& pending() const { return pending_; }
  void restore(const Pending& earlier);

  // Returns the IDs of the nodes that have no live session, in order. A leader whose address has changed
  // announces the new one to them.
  std::vector<std::string> disconnected_nodes() const;
  // Returns the factor by which the heartbeat interval is stretched for the current number of sessions.
  uint32_t heartbeat_scale() const;
  // Returns the time until the next disconnected node may be marked down, or `limit` if that is shorter.
  Duration time_to_next_timeout(MonoTime now, Duration limit) const;

 private:
  struct Connection {
    MonoTime last_heartbeat;
    uint32_t heartbeat_scale = 1;
    std::string address_error = {};  // From the hello.
  };

  std::set<std::string> take_nodes_to_check(MonoTime now);
  void update_connected(Node& node);
  void update_disconnected(Node& node, MonoTime now, WallTime wall_now, bool grace_is_over);
  void update_boot_grace(Node& node, MonoTime now);
  bool is_timed_out(const Connection& connection, MonoTime now) const;
  Duration heartbeat_timeout() const;
  Duration election_grace(MonoTime now) const;

  const Store& store_;
  const size_t nodes_per_step_;
  Pending pending_;
  std::map<std::string, Connection> connections_;
  std::map<std::string, MonoTime> disconnected_since_;
  std::map<std::string, MonoTime> boot_grace_until_;  // An expired entry stays until its node connects.
  std::set<std::string> restarting_;
  std::set<std::string> shut_down_;
  std::set<std::string> departed_;
  MonoTime term_start_;
  MonoTime last_timeout_scan_;
};

}  // namespace panal
