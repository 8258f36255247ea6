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
constexpr const char* kStateMethod = "/panal.Raft/State";

/// Where an image's tag leads, as "sha256:...".
using DigestOf = std::function<Task<Result<std::string>>(std::string image, std::string registry_auth,
                                                         std::shared_ptr<Halt> halt)>;

class Manager final : public raft::StateMachine {
 public:
  struct Parts {
    Loop& loop;
    Entropy& entropy;
    Transport& transport;
    std::shared_ptr<raft::Disk> disk;
    std::function<std::unique_ptr<raft::Core>()> make_core;
    raft::Id raft_id = 0;
    std::string node_id, address;  // "192.0.2.1:2377"
    raft::Retention retention{};
    size_t few_nodes = 60;  // up to so many, signs of life come at their usual pace
    /// Where a manager is reached that the configuration does not name yet.
    std::function<std::string(const Peer&)> address_of = [](const Peer& p) { return p.address + ":2377"; };
    /// Where an image's tag leads; null: nobody can tell.
    DigestOf digest_of = nullptr;
  };
  explicit Manager(Parts parts);
  ~Manager() override;

  enum class Start { kBootstrap, kJoin, kRestart, kForceNew };
  Result<> start(Start how);
  void shutdown();
  Task<void> join();

  const Store& store() const { return store_; }
  bool leads() const { return replica_->ready(); }
  raft::Replica& replica() { return *replica_; }
  std::string leader_address() const;
  raft::Id raft_id() const { return parts_.raft_id; }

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
  Task<Result<>> seat(std::string node_id, raft::Server server, bool remove);
  /// Leader only: makes the voter that is furthest lead instead; false when that does not come about soon.
  Task<bool> hand_over();
  /// Leader only: the node has left, and runs nothing of the swarm's any more.
  void see_off(const std::string& node_id);
  /// Whether those who go on managing without this one keep their quorum.
  Result<> may_demote(const Node& node) const;
  bool is_member(raft::Id id) const;  // of the Raft group
  /// Whether this manager's vote counts: the others can lose one of theirs from then on.
  bool votes() const;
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
  std::unique_ptr<Frozen> freeze() override { return std::make_unique<FrozenTables>(store_); }
  std::shared_ptr<Built> build() override { return std::make_shared<BuiltTables>(); }
  void exchange(Built& built) override;
  raft::Retention wished(raft::Retention usual) const override;

 private:
  struct Session {
    std::string node_id;
    RpcStream* stream = nullptr;
    Board::Reader reader;
    uint64_t sent = 0, acked = 0, checked = 0;
    MonoTime last_heard, told;             // told: when it was last sent something
    bool ended = false, concerned = true;  // concerned: a write since `checked` may be news for it
    bool waits = false;                    // for its turn to hear much
    bool is_due = false;                   // an answer, so that it knows that there is a leader
    bool calms = false;
    uint32_t calm = 1;  // as it was told last
    Event wake;
  };

  void schedule_tick();
  void send(raft::Message message);
  static bool is_free(const Outbox& box);
  Task<void> send_loop(raft::Id to);
  bool may_overtake(const raft::Message& message) const;
  Task<void> send_beside(raft::Message message);
  Task<Result<std::string>> on_raft(Peer peer, std::string bytes);
  Task<Result<std::string>> on_propose(Peer peer, std::string bytes);
  Task<Result<std::string>> on_index();
  Task<Result<std::string>> on_attach(Peer peer, std::string bytes);
  Task<Result<std::string>> on_state(std::string wish);
  Task<void> fetch_state(std::shared_ptr<raft::Incoming> incoming);
  Task<Result<>> on_session(Peer peer, RpcStream& stream);
  Task<void> session_writer(std::shared_ptr<Session> session);
  Task<Result<>> tell_news(Session& session);
  void tell_next();
  void hear(Session& session, AgentMessage message);
  Task<Result<>> say(Session& session, std::string message);
  void confirm(const Session& session);
  /// How many times more seldom than usual nodes and leader give signs of life.
  uint32_t calm() const;
  bool is_silent(const Session& session) const;
  void leave(const std::shared_ptr<Session>& session);
  void tell(const std::string& node_id);
  void tell_concerned();
  Task<void> tell_everyone();
  Task<Result<>> propose_here(Command command);
  Task<Result<>> propose_checked(Command command);
  Task<void> let_leader_plan();
  Task<void> quieten();
  Task<void> lead();
  Command step(WallTime now);
  Command further_steps(WallTime now, const Situation& situation);
  Task<void> look_tag_up();
  void note_statuses(Command& command, WallTime now);
  void note_nodes(Command& command, WallTime now);
  void meet_nodes();
  void note_absence(Node& node, WallTime wall);
  void follow_nodes(const std::set<std::string>& touched);
  void count_absent(const std::string& node_id);
  std::vector<std::reference_wrapper<const Node>> nodes_to_look_at();
  /// How long a node may be gone, or say nothing, before it is down.
  Duration patience() const;
  Duration grace() const;
  void note_draining();
  bool out_of_tables(const ClusterTask& task) const;
  bool next_has_image(const ClusterTask& task);
  Task<void> fetch_ahead(std::string task_id, MonoTime since, std::string address, std::string wish);
  struct MemberChange {
    raft::Server server;
    bool remove = false;
  };
  bool silent(raft::Id id) const;
  bool can_vote(raft::Id id) const;
  std::string manager_name(const raft::Server& server) const;
  std::string describe_log_errors() const;
  std::string ways_out() const;
  bool can_spare(raft::Id id) const;
  bool caught_up(const raft::Server& server) const;
  bool is_named(raft::Id id) const;  // as a place of a manager, in the tables
  std::optional<MemberChange> next_change() const;
  Task<void> tend_members();

  Parts parts_;
  Store store_;
  Board board_;                       // kept while leading_
  std::unique_ptr<Planner> planner_;  // while leading_
  std::unique_ptr<raft::Replica> replica_;
  Event changed_, work_;
  std::map<raft::Id, Outbox> outbox_;
  std::map<std::string, std::shared_ptr<Session>> sessions_;
  std::map<std::string, std::map<std::string, TaskStatus>> statuses_;  // node -> task -> latest news
  std::map<std::string, AgentMessage> hellos_;
  std::set<std::string> stirred_;  // nodes of which something may have changed since the last turn
  MonoTime patrolled_;             // when silent sessions were last looked for
  size_t hearing_much_ = 0;        // nodes, at this moment
  std::set<std::string> waiting_;  // nodes that are to hear much, too
  Confirmed confirmed_;
  struct Round {  // in which all nodes are told
    std::optional<MonoTime> due;
    std::optional<uint64_t> from;  // the first write of which they have to hear before tasks stop
    MonoTime last;
    Event earlier;
  } round_;
  std::map<std::string, MonoTime> gone_since_,
      draining_;  // node -> since when it is silent; task -> since when it is out of the tables
  std::set<std::string> resting_;       // nodes whose daemon has ended in order
  std::set<std::string> left_;          // nodes that have left the swarm by themselves
  std::map<raft::Id, MonoTime> heard_;  // of the other managers
  struct Fetch {
    std::string node_id, image;
    MonoTime since;
    bool over = false;
  };
  std::map<std::string, Fetch> fetches_;  // by the task that is to stop: images of the next one
  struct Progress {
    raft::Index applied = 0;
    raft::Id leader = 0;
    bool ready = false, failed = false, promotable = false;
    bool operator==(const Progress&) const = default;
  } progress_;
  std::optional<TimerId> tick_timer_;
  bool leading_ = false, tending_ = false, stopping_ = false;
  bool planning_ = false;  // other writes wait, or the plan would be void
  Event planned_;
  std::list<References> under_way_;  // of writes that are in the log and not applied yet
  MonoTime lead_since_;
  std::optional<WallTime> due_;  // when time alone gives the leader something to do
  MonoTime next_steps_;
  Findings findings_;
  std::shared_ptr<Halt> asking_registry_;
  Scope scope_;
};

using ManagerPtr = std::shared_ptr<Manager>;

}  // namespace panal
