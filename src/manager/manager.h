// A swarm manager. It owns and wires up the components of this directory, and gives the API and the node
// access to the replicated store. It runs on the event loop thread.
//
// Call start() once, then shutdown() and join(). After join(), no coroutine or RPC handler of the manager
// runs; a remaining ManagerPtr sees the last state, and every write fails.
#pragma once
#include "manager/attachment_server.h"
#include "manager/finding_server.h"
#include "manager/image_shortages.h"
#include "manager/ingress_statuses.h"
#include "manager/leader_loop.h"
#include "manager/path_collector.h"
#include "manager/volume_lease_server.h"
#include "manager/volume_server.h"
#include "swarm/verdict/reported_facts.h"
#include "swarm/volumes/observations.h"

namespace panal {

class Manager {
 public:
  struct Deps {
    Entropy& entropy;
    RaftNode::Deps raft;
    std::string node_id;
    size_t heartbeat_scale_nodes = 60;  // The heartbeat interval grows by one step for each this many nodes.
    DigestResolver resolve_digest;      // Null if this node cannot resolve tags.
    // Called before each command is applied. The command is null after a snapshot has replaced the store.
    std::function<void(const Store&, const Command*)> on_command;
    // Called after each accepted command and after an installed snapshot. See Store::replaced.
    std::function<void(const Store&)> on_applied;
  };
  explicit Manager(Deps deps);

  Result<> start(RaftStartMode mode);
  void shutdown();
  Task<void> join();

  const Store& store() const { return raft_.store(); }
  // Notified when the store or the Raft state changes.
  Event& changed() { return raft_.changed(); }
  // Commits a command through Raft, forwarding it to the leader if necessary. Returns once this manager has
  // applied it.
  Task<Result<>> propose(Command command) { return proposer_.propose(std::move(command)); }
  // Waits until this manager has applied every write that was acknowledged before the call. Fails if there is
  // no leader.
  Task<Result<>> catch_up() { return proposer_.catch_up(); }

  const raft::Replica& replica() const { return raft_.replica(); }
  bool is_leader() const { return raft_.is_leader(); }
  std::string leader_address() const { return raft_.leader_address(); }
  bool is_member(raft::Id id) const { return raft_.find_member(id) != nullptr; }
  // Returns true if this manager is a voter in the committed Raft configuration.
  bool is_voter() const;
  // Returns the addresses of the other Raft members.
  std::vector<std::string> other_addresses() const;
  // See RaftNode for these three.
  void set_address(std::string address) { raft_.set_address(std::move(address)); }
  void learn_address(raft::Id id, const std::string& address) { raft_.learn_address(id, address); }
  const std::string* reported_address(raft::Id id) const { return raft_.reported_address(id); }
  // Returns true if that manager has recently sent a Raft message to this one.
  bool is_responsive(raft::Id id) const { return raft_.peers().is_responsive(id); }
  // Returns why a manager cannot write its Raft log. Empty if it can, or if it has not responded recently.
  std::string log_error(raft::Id id) const { return raft_.log_error(id); }
  // Explains to the user why writes are failing.
  std::string no_quorum_reason() const { return raft_.no_quorum_reason(); }

  // Fails if the remaining managers would lose their quorum without this node.
  Result<> check_can_demote(const Node& node) const { return membership_.check_can_demote(node); }
  // Adds a node to the managers or removes it. Leader only.
  Task<Result<>> update_member(std::string node_id, raft::Server server, bool remove) {
    return membership_.update_member(std::move(node_id), std::move(server), remove);
  }
  // Records that the node has left the swarm and runs no more tasks. Leader only.
  void mark_node_left(const std::string& node_id) { dispatcher_.on_node_left(node_id); }
  // The state of the nodes' sessions. It is meaningful only on the leader.
  NodeMonitor& node_monitor() { return nodes_; }
  // The nodes' reports about their network paths to each other.
  PathCollector& paths() { return paths_; }
  // What follows from the facts that the nodes observe about their workloads.
  FindingServer& findings() { return findings_; }
  IngressStatuses& ingress_statuses() { return ingress_statuses_; }
  ImageShortages& image_shortages() { return image_shortages_; }
  VolumeServer& volumes() { return volume_server_; }
  // See VolumeLeaseServer::extend_before_restart().
  Task<void> extend_volume_leases() { return volume_leases_.extend_before_restart(); }

 private:
  Loop& loop_;
  Transport& transport_;

  // Each component refers only to those above it.
  RaftNode raft_;
  Proposer proposer_;
  RaftMembership membership_;
  LeaderQueries queries_;

  // The leader's in-memory state, which the dispatcher fills and the leader loop consumes.
  NodeMonitor nodes_;
  TaskStatusBuffer statuses_;
  DrainTracker drains_;
  PolicyState policies_;
  PathCollector paths_;
  IngressStatuses ingress_statuses_;
  ImageShortages image_shortages_;
  VolumeObservations volume_observations_;
  ReportedFacts facts_;
  ServedPorts served_ports_;
  Event wake_leader_;

  Dispatcher dispatcher_;
  LeaderLoop leader_loop_;
  AttachmentServer attachments_;
  FindingServer findings_;
  VolumeServer volume_server_;
  VolumeLeaseServer volume_leases_;
};

using ManagerPtr = std::shared_ptr<Manager>;

}  // namespace panal
