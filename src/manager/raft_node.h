// This manager's member of the Raft group. It owns the replicated store and connects a raft::Replica to the
// clock, the disk and the other managers. The store changes only when a committed command is applied or a
// snapshot is installed.
//
// A standby is a member that receives the log but does not vote. Promoting it makes it a voter.
//
// Call start() once, then stop() and join(). Afterwards the store keeps its last state and every write fails.
#pragma once
#include <functional>

#include "manager/quorum.h"
#include "manager/raft_peers.h"
#include "manager/snapshot_transfer.h"
#include "store/store.h"

namespace panal {

enum class RaftStartMode {
  kBootstrap,  // Creates a group with this manager as its only voter.
  kJoin,       // Starts with an empty log and waits for the leader.
  kRestart,    // Resumes from the saved log.
  kForceNew,   // Keeps the saved log and drops all other members.
};

class ReplicatedStore final : public raft::StateMachine {
 public:
  struct Callbacks {
    std::function<void(const Store&, const Command*)> on_command;  // See Manager::Deps for these two.
    std::function<void(const Store&)> on_applied;
    // Called after each command. One that the store has rejected touches nothing, but it advances the index.
    std::function<void(const decltype(Store::touched)&)> on_touched;
  };
  explicit ReplicatedStore(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

  Result<> apply(raft::Index index, const std::string& bytes) override;
  std::unique_ptr<SnapshotSource> begin_snapshot() override;
  std::shared_ptr<SnapshotBuilder> make_snapshot_builder() override;
  void install_snapshot(SnapshotBuilder& builder) override;
  raft::Retention effective_retention(raft::Retention defaults) const override;

  Store store;

 private:
  const Callbacks callbacks_;
};

class RaftNode {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    std::shared_ptr<raft::Disk> disk;
    std::unique_ptr<raft::Core> core;
    raft::Id id = 0;
    std::string address;
    raft::Retention retention{};
    // Returns the address of a manager that is not in the Raft configuration yet.
    std::function<std::string(const Peer&)> address_of;
    // Returns a member's address inside the tunnel, or an empty string while Raft does not use the tunnel.
    std::function<std::string(raft::Id)> tunnel_address_of = [](raft::Id) { return std::string(); };
  };

  // `on_progress` is called when a field of Progress has changed, such as the leader or the applied index.
  RaftNode(Deps deps, ReplicatedStore::Callbacks callbacks, std::function<void()> on_progress);

  Result<> start(RaftStartMode mode);
  void stop();
  Task<void> join();

  const Store& store() const { return state_.store; }
  // For registering a StoreObserver. All writes must go through Raft.
  Store& mutable_store() { return state_.store; }
  raft::Replica& replica() { return replica_; }
  const raft::Replica& replica() const { return replica_; }
  const RaftPeers& peers() const { return peers_; }
  raft::Id id() const { return deps_.id; }
  bool is_stopping() const { return stop_.is_cancelled(); }
  // Returns true if this manager is the leader and has applied all entries of earlier terms.
  bool is_leader() const { return replica_.is_ready(); }
  // Notified when the store or the Raft state changes.
  Event& changed() { return changed_; }

  // Appends a command to the leader's log and waits until it is applied. Users' writes go through Proposer,
  // which also checks their references.
  Task<Result<>> append(Command command);
  // Adds, promotes or removes a member, or changes its address, retrying while another change is in progress.
  // Leader only.
  Task<Result<>> change_member(raft::Server server, bool remove);
  // Asks `successor` to take over. Returns false if this manager is still the leader after a short wait.
  Task<bool> transfer_leadership(raft::Id successor);

  // Changes this manager's address, which the other members learn from its next message.
  void set_address(std::string address);
  // Sends to a member at this address for a while, whatever the configuration says.
  void learn_address(raft::Id id, const std::string& address);
  // Returns the address that this manager or another member has recently reported for itself, or null.
  const std::string* reported_address(raft::Id id) const;
  // Returns an empty string if the leader is unknown.
  std::string leader_address() const;
  // Returns the member in the committed configuration, or null.
  const raft::Server* find_member(raft::Id id) const;
  // Returns true for a standby whose log is close enough to the leader's to vote.
  bool is_promotable(const raft::Server& server) const;
  std::vector<MemberHealth> member_health() const;
  // Returns why a manager cannot write its Raft log. Empty if it can, or if it has not responded recently.
  std::string log_error(raft::Id id) const;
  // Explains to the user why writes are failing.
  std::string no_quorum_reason() const;

 private:
  struct Progress {
    raft::Index applied = 0;
    raft::Id leader = 0;
    bool is_ready = false;
    bool has_failed = false;
    bool has_promotable_member = false;
    bool operator==(const Progress&) const = default;
  };

  std::string preferred_address(raft::Id id) const;
  void send(raft::Message message);
  void schedule_tick();
  void on_replica_event();
  Task<Result<std::string>> on_messages(Peer peer, std::string bytes);

  Deps deps_;
  const std::function<void()> on_progress_;
  CancelToken stop_;
  ReplicatedStore state_;
  RaftPeers peers_;
  RaftTimeouts timeouts_;  // Those that the replica uses.
  raft::Replica replica_;  // Refers to the disk and the store, so it is declared after them.
  SnapshotTransfer snapshots_;
  Event changed_;
  Progress progress_;
  std::optional<TimerId> tick_timer_;
};

}  // namespace panal
