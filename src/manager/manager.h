// A swarm manager owns the replicated store and, while it is the leader, runs the loops that change it. The
// pure code in swarm/ makes the decisions; this class feeds it events and commits its commands through Raft.
//
// Call start() once, then shutdown() and join(). After join(), no coroutine or RPC handler of the manager
// runs; a remaining ManagerPtr sees the last state, and every write fails. The manager runs on the event loop
// thread. Sessions and acknowledgements exist only in the leader's memory, so a steady state writes nothing
// to the log.
#pragma once
#include <functional>
#include <list>

#include "io/entropy.h"
#include "io/http_client.h"
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "manager/ack_tracker.h"
#include "manager/agent_message.h"
#include "manager/assignment_cache.h"
#include "manager/outbox.h"
#include "raft/replica.h"
#include "store/references.h"
#include "store/snapshot.h"
#include "swarm/orchestrator/orchestrator.h"
#include "swarm/planner.h"
#include "swarm/policy/policy_runner.h"

namespace panal {

constexpr const char* kRaftMethod = "/panal.Raft/Send";
// The request is "INDEX CHUNK". The response is that chunk of the snapshot, or empty after the last chunk.
constexpr const char* kSnapshotMethod = "/panal.Raft/State";

// Resolves an image tag to a digest of the form "sha256:...".
using DigestResolver = std::function<Task<Result<std::string>>(std::string image, std::string registry_auth,
                                                               std::shared_ptr<CancelToken> cancel)>;

class Manager final : public raft::StateMachine {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    std::shared_ptr<raft::Disk> disk;
    std::function<std::unique_ptr<raft::Core>()> make_core;
    raft::Id raft_id = 0;
    std::string node_id, address;  // For example "192.0.2.1:2377".
    raft::Retention retention{};
    size_t heartbeat_scale_nodes = 60;  // The heartbeat interval grows by one step for each this many nodes.
    // Returns the address of a manager that is not in the Raft configuration yet.
    std::function<std::string(const Peer&)> address_of = [](const Peer& p) { return p.address + ":2377"; };
    // Null if this node cannot resolve tags.
    DigestResolver resolve_digest = nullptr;
  };
  explicit Manager(Deps parts);
  ~Manager() override;

  enum class StartMode { kBootstrap, kJoin, kRestart, kForceNew };
  Result<> start(StartMode mode);
  void shutdown();
  Task<void> join();

  const Store& store() const { return store_; }
  bool is_leader() const { return replica_->is_ready(); }
  raft::Replica& replica() { return *replica_; }
  std::string leader_address() const;
  raft::Id raft_id() const { return deps_.raft_id; }

  // Commits a command through Raft, forwarding it to the leader if necessary. Returns once this manager has
  // applied it.
  Task<Result<>> propose(Command command);
  // Waits until this manager has applied every write that was acknowledged before the call. Fails if there is
  // no leader.
  Task<Result<>> catch_up();
  // Notified when the store or the Raft state changes.
  Event& changed() { return changed_; }
  // Adds, promotes or removes a Raft member, retrying while another change is in progress. Leader only.
  Task<Result<>> change_member(raft::Server server, bool remove);
  // Adds a node to the managers or removes it, first in the store and then in the Raft group. Leader only.
  Task<Result<>> update_member(std::string node_id, raft::Server server, bool remove);
  // Transfers leadership to the voter with the longest log. Returns false if that takes too long. Leader
  // only.
  Task<bool> transfer_leadership();
  // Records that the node has left the swarm and runs no more tasks. Leader only.
  void mark_node_left(const std::string& node_id);
  // Fails if the remaining managers would lose their quorum without this node.
  Result<> check_can_demote(const Node& node) const;
  bool is_member(raft::Id id) const;
  // Returns true if this manager is a voter in the committed Raft configuration.
  bool is_voter() const;
  // Returns the addresses of the other Raft members.
  std::vector<std::string> other_addresses() const;
  // Called after each applied command and after an installed snapshot. See Store::replaced.
  std::function<void(const Store&)> on_applied;
  // Called before each command is applied. The command is null when a snapshot has replaced the whole store.
  std::function<void(const Store&, const Command*)> on_command;
  // Explains to the user why writes are failing.
  std::string no_quorum_reason() const;
  // Returns why a manager cannot write its Raft log, usually a full disk. Empty if it can, or if it has not
  // responded recently.
  std::string log_error(raft::Id id) const;

  // raft::StateMachine
  Result<> apply(raft::Index index, const std::string& command) override;
  std::unique_ptr<SnapshotSource> begin_snapshot() override {
    return std::make_unique<StoreSnapshotSource>(store_);
  }
  std::shared_ptr<SnapshotBuilder> make_snapshot_builder() override {
    return std::make_shared<StoreSnapshotBuilder>();
  }
  void install_snapshot(SnapshotBuilder& builder) override;
  raft::Retention effective_retention(raft::Retention defaults) const override;

 private:
  struct Session {
    std::string node_id;
    RpcStream* stream = nullptr;
    AssignmentCache::Cursor cursor;
    uint64_t sent_index = 0, acked_index = 0, checked_index = 0;
    MonoTime last_received, last_sent;
    // needs_update: a write after checked_index may affect the node.
    bool ended = false, needs_update = true;
    bool is_queued = false;       // Waits in large_send_queue_.
    bool owes_heartbeat = false;  // The node is owed a heartbeat response.
    bool supports_scaling = false;
    uint32_t heartbeat_scale = 1;  // The value last sent to the node.
    Event wake;
  };

  void schedule_tick();
  void send(raft::Message message);
  static bool can_send(const Outbox& box);
  Task<void> send_loop(raft::Id to);
  bool can_bypass_queue(const raft::Message& message) const;
  Task<void> send_out_of_band(raft::Message message);
  Task<Result<std::string>> on_raft(Peer peer, std::string bytes);
  Task<Result<std::string>> on_propose(Peer peer, std::string bytes);
  Task<Result<std::string>> on_index();
  Task<Result<std::string>> on_attach(Peer peer, std::string bytes);
  Task<Result<std::string>> on_snapshot_chunk(std::string request);
  Task<void> download_snapshot(std::shared_ptr<raft::SnapshotDownload> incoming);
  Task<Result<>> on_session(Peer peer, RpcStream& stream);
  Task<void> session_writer(std::shared_ptr<Session> session);
  Task<Result<>> send_assignments(Session& session);
  void wake_next_queued();
  void handle_message(Session& session, AgentMessage message);
  Task<Result<>> write_message(Session& session, std::string message);
  void record_ack(const Session& session);
  // Returns the factor by which the heartbeat interval is stretched in a large swarm.
  uint32_t heartbeat_scale() const;
  bool is_timed_out(const Session& session) const;
  void close_session(const std::shared_ptr<Session>& session);
  void notify_node(const std::string& node_id);
  void notify_affected();
  Task<void> run_broadcast();
  Task<Result<>> append_command(Command command);
  Task<Result<>> propose_checked(Command command);
  Task<void> wait_for_planning();
  Task<void> drain_proposals();
  Task<void> run_leader_loop();
  Command plan_next(WallTime now);
  Command plan_policies(WallTime now, const AgentProgress& situation);
  Task<void> resolve_followed_tag();
  void add_status_changes(Command& command, WallTime now);
  void add_node_changes(Command& command, WallTime now);
  void reset_node_tracking();
  void update_absent_node(Node& node, WallTime wall);
  void on_nodes_changed(const std::set<std::string>& touched);
  void track_disconnected(const std::string& node_id);
  std::vector<std::reference_wrapper<const Node>> take_nodes_to_check();
  // Returns how long a node may be disconnected or silent before the leader marks it down.
  Duration heartbeat_timeout() const;
  Duration election_grace() const;
  void track_draining();
  bool is_drained(const ClusterTask& task) const;
  bool is_next_image_ready(const ClusterTask& task);
  Task<void> prefetch_image(std::string task_id, MonoTime since, std::string address, std::string request);
  struct MemberChange {
    raft::Server server;
    bool remove = false;
  };
  bool is_unresponsive(raft::Id id) const;
  bool can_vote(raft::Id id) const;
  std::string manager_name(const raft::Server& server) const;
  std::string describe_log_errors() const;
  std::string recovery_hint() const;
  bool can_remove(raft::Id id) const;
  bool is_caught_up(const raft::Server& server) const;
  bool has_manager_node(raft::Id id) const;
  std::optional<MemberChange> next_member_change() const;
  Task<void> reconcile_members();

  Deps deps_;
  Store store_;
  AssignmentCache assignments_;       // Maintained only on the leader.
  std::unique_ptr<Planner> planner_;  // Null on followers.
  std::unique_ptr<raft::Replica> replica_;
  Event changed_, work_;
  std::map<raft::Id, Outbox> outbox_;
  std::map<std::string, std::shared_ptr<Session>> sessions_;
  // The latest status by node and task.
  std::map<std::string, std::map<std::string, TaskStatus>> statuses_;
  std::map<std::string, AgentMessage> hellos_;
  std::set<std::string> dirty_nodes_;  // Nodes that may have changed since the last iteration.
  MonoTime last_timeout_scan_;
  size_t large_sends_ = 0;                  // Large updates in flight.
  std::set<std::string> large_send_queue_;  // Nodes that wait to receive one.
  AckTracker acks_;
  struct Broadcast {  // A pending update for all nodes.
    std::optional<MonoTime> due;
    std::optional<uint64_t> first_index;  // The first write that all nodes must apply before tasks stop.
    MonoTime last;
    Event rescheduled;
  } broadcast_;
  std::map<std::string, MonoTime> disconnected_since_,
      draining_;  // Since when a node is disconnected, and since when a task is draining.
  std::set<std::string> restarting_nodes_;  // Nodes whose daemon shut down gracefully.
  std::set<std::string> departed_nodes_;    // Nodes that have left the swarm.
  std::map<raft::Id, MonoTime> peer_last_seen_;
  struct Prefetch {
    std::string node_id, image;
    MonoTime since;
    bool finished = false;
  };
  std::map<std::string, Prefetch> prefetches_;  // By the task that is about to be replaced.
  struct Progress {
    raft::Index applied = 0;
    raft::Id leader = 0;
    bool ready = false, failed = false, promotable = false;
    bool operator==(const Progress&) const = default;
  } progress_;
  std::optional<TimerId> tick_timer_;
  bool leading_ = false, changing_members_ = false, stopping_ = false;
  bool planning_ = false;  // Other writes wait, because they would invalidate the plan.
  Event planned_;
  std::list<References> in_flight_;  // Of writes that are proposed but not applied yet.
  MonoTime leader_since_;
  std::optional<WallTime> next_plan_at_;  // When the planner must run even without a change.
  MonoTime next_policy_run_;
  PolicyState policy_state_;
  std::shared_ptr<CancelToken> tag_lookup_;
  Scope scope_;
};

using ManagerPtr = std::shared_ptr<Manager>;

}  // namespace panal
