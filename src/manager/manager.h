// A manager: the replicated state, and while it leads, the loops that move it. Pure floors decide (swarm/),
// this class feeds them with events and carries their commands through Raft.
//
// Life: start() once, shutdown(), then join(): after it no coroutine of its own and no handler runs. Whoever
// keeps a ManagerPtr beyond that finds its last state, and every write refused. Lives on the loop's thread.
// The dispatcher's sessions and the acknowledgements of endpoint tables are the leader's memory only: a new
// leader learns them anew, steady state writes nothing to the log.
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
/// "INDEX PIECE": a piece of the snapshot at that index; empty after the last one.
constexpr const char* kSnapshotMethod = "/panal.Raft/State";

/// Where an image's tag leads, as "sha256:...".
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
    std::string node_id, address;  // "192.0.2.1:2377"
    raft::Retention retention{};
    size_t heartbeat_scale_nodes = 60;  // up to so many, signs of life come at their usual pace
    /// Where a manager is reached that the configuration does not name yet.
    std::function<std::string(const Peer&)> address_of = [](const Peer& p) { return p.address + ":2377"; };
    /// Where an image's tag leads; null: nobody can tell.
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

  /// Carries a command through Raft, here or at the leader; returns when it is applied here.
  Task<Result<>> propose(Command command);
  /// Returns when every write that was acknowledged before is applied here; fails when there is no leader to
  /// ask.
  Task<Result<>> catch_up();
  /// Waits for the store to change, or for the time to pass.
  Event& changed() { return changed_; }
  /// Leader only: adds, promotes or removes a manager of the Raft group, retrying while another change runs.
  Task<Result<>> change_member(raft::Server server, bool remove);
  /// Leader only: a node takes its place among the managers, or gives it up; first in the tables, then in the
  /// group.
  Task<Result<>> update_member(std::string node_id, raft::Server server, bool remove);
  /// Leader only: makes the voter that is furthest lead instead; false when that does not come about soon.
  Task<bool> transfer_leadership();
  /// Leader only: the node has left, and runs nothing of the swarm's any more.
  void mark_node_left(const std::string& node_id);
  /// Whether those who go on managing without this one keep their quorum.
  Result<> check_can_demote(const Node& node) const;
  bool is_member(raft::Id id) const;  // of the Raft group
  /// Whether this manager's vote counts: the others can lose one of theirs from then on.
  bool is_voter() const;
  /// The other managers, as the Raft group names them.
  std::vector<std::string> other_addresses() const;
  /// Called after each applied command, and after a snapshot that came instead: see Store::replaced.
  std::function<void(const Store&)> on_applied;
  /// Called before each command is applied, with the tables as they still are. Null: all of them were
  /// exchanged.
  std::function<void(const Store&, const Command*)> on_command;
  /// Why nothing can be written, where nothing can.
  std::string no_quorum_reason() const;
  /// Why a manager cannot write its Raft log, usually a full disk. Empty if it can, or if this manager has no
  /// recent response from it.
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
    MonoTime last_received, last_sent;        // told: when it was last sent something
    bool ended = false, needs_update = true;  // concerned: a write since `checked` may be news for it
    bool is_queued = false;                   // for its turn to hear much
    bool owes_heartbeat = false;              // an answer, so that it knows that there is a leader
    bool supports_scaling = false;
    uint32_t heartbeat_scale = 1;  // as it was told last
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
  /// How many times more seldom than usual nodes and leader give signs of life.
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
  /// How long a node may be gone, or say nothing, before it is down.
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
  bool has_manager_node(raft::Id id) const;  // as a place of a manager, in the tables
  std::optional<MemberChange> next_member_change() const;
  Task<void> reconcile_members();

  Deps deps_;
  Store store_;
  AssignmentCache assignments_;       // kept while leading_
  std::unique_ptr<Planner> planner_;  // while leading_
  std::unique_ptr<raft::Replica> replica_;
  Event changed_, work_;
  std::map<raft::Id, Outbox> outbox_;
  std::map<std::string, std::shared_ptr<Session>> sessions_;
  std::map<std::string, std::map<std::string, TaskStatus>> statuses_;  // node -> task -> latest news
  std::map<std::string, AgentMessage> hellos_;
  std::set<std::string> dirty_nodes_;       // nodes of which something may have changed since the last turn
  MonoTime last_timeout_scan_;              // when silent sessions were last looked for
  size_t large_sends_ = 0;                  // nodes, at this moment
  std::set<std::string> large_send_queue_;  // nodes that are to hear much, too
  AckTracker acks_;
  struct Broadcast {  // in which all nodes are told
    std::optional<MonoTime> due;
    std::optional<uint64_t> first_index;  // the first write of which they have to hear before tasks stop
    MonoTime last;
    Event rescheduled;
  } broadcast_;
  std::map<std::string, MonoTime> disconnected_since_,
      draining_;  // node -> since when it is silent; task -> since when it is out of the tables
  std::set<std::string> restarting_nodes_;       // nodes whose daemon has ended in order
  std::set<std::string> departed_nodes_;         // nodes that have left the swarm by themselves
  std::map<raft::Id, MonoTime> peer_last_seen_;  // of the other managers
  struct Prefetch {
    std::string node_id, image;
    MonoTime since;
    bool finished = false;
  };
  std::map<std::string, Prefetch> prefetches_;  // by the task that is to stop: images of the next one
  struct Progress {
    raft::Index applied = 0;
    raft::Id leader = 0;
    bool ready = false, failed = false, promotable = false;
    bool operator==(const Progress&) const = default;
  } progress_;
  std::optional<TimerId> tick_timer_;
  bool leading_ = false, changing_members_ = false, stopping_ = false;
  bool planning_ = false;  // other writes wait, or the plan would be void
  Event planned_;
  std::list<References> in_flight_;  // of writes that are in the log and not applied yet
  MonoTime leader_since_;
  std::optional<WallTime> next_plan_at_;  // when time alone gives the leader something to do
  MonoTime next_policy_run_;
  PolicyState policy_state_;
  std::shared_ptr<CancelToken> tag_lookup_;
  Scope scope_;
};

using ManagerPtr = std::shared_ptr<Manager>;

}  // namespace panal
