// One replica of the Raft log. It drives a Core, keeps the tail of the log in memory, writes to a Disk, and
// applies committed commands in order. All I/O goes through its dependencies, so the daemon and the simulator
// run the same code.
//
// Call start() once, then receive(), propose(), and tick() when it is due. Do not call the replica from one
// of its callbacks. An acknowledged proposal is durable on a majority and has been applied here.
//
// The Core (core.h) is the consensus algorithm without I/O. For each event it returns Effects: what to write
// to the disk and what to send.
#pragma once
#include <deque>
#include <functional>
#include <map>

#include "raft/snapshot_sender.h"
#include "raft/snapshot_taker.h"

namespace panal::raft {

// A snapshot that the leader has offered to this lagging replica. The replica's owner downloads the chunks.
// add_chunk() and finish() block, so they run in the background, one at a time.
struct SnapshotDownload {
  Snapshot snapshot;
  Id from = 0;
  std::string address;
  std::shared_ptr<SnapshotWriter> writer;
  std::shared_ptr<StateMachine::SnapshotBuilder> builder;
  size_t next_chunk = 0;
  bool complete = false;

  Result<> add_chunk(const std::string& chunk);
  Result<> finish();
};

// The replica stopped being the leader before a proposal was committed. The next leader may still commit it.
inline constexpr ErrorReason kLeadershipLost{"leadership lost"};

class Replica {
 public:
  static constexpr size_t kMaxPending = 4096;
  static constexpr size_t kMaxMessageBytes = 1 << 20;

  Replica(std::unique_ptr<Core> core, Id id, Disk& disk, StateMachine& machine,
          std::function<void(Message)> send, Retention retention = {});
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // `bootstrap` is the first configuration of a new cluster. It is empty for a node that joins or restarts.
  Result<> start(uint64_t now_ms, const Configuration& bootstrap);
  // Starts as the only voter and keeps the whole log, for `swarm init --force-new-cluster`.
  Result<> start_alone(uint64_t now_ms, const std::string& address);
  void receive(uint64_t now_ms, const Message& message);
  void tick(uint64_t now_ms);
  // Returns the time at which tick() is due. It is always after `now_ms`.
  uint64_t next_tick_ms(uint64_t now_ms) const;
  // Stops permanently. Pending proposals fail, and the replica no longer writes, sends or applies anything.
  void stop();

  using Done = std::function<void(Result<Index>)>;
  // Appends a command to the log. `done` receives its index once it has been applied here, or else an error,
  // which may also be the state machine's.
  void propose(uint64_t now_ms, std::string command, Done done);
  // Adds one server as a standby, promotes it, changes its address, or removes it. A voter is never demoted.
  // If the configuration needs no change, `done` receives the index 0.
  void change(uint64_t now_ms, Server server, bool remove, Done done);
  // Calls `done` once every previously acknowledged write is applied here. A new leader runs one before it is
  // ready.
  void barrier(uint64_t now_ms, Done done);
  // Starts to transfer the leadership to the member `to`. A failure is not reported.
  void transfer(uint64_t now_ms, Id to);
  // The owner adapts the timeouts to the measured round-trip times between the managers.
  void set_timeouts(uint32_t election_ms, uint32_t heartbeat_ms) {
    core_->set_timeouts(election_ms, heartbeat_ms);
  }

  bool is_leader() const { return !failed_ && !deferred_ && core_->state() == State::kLeader; }
  // Returns true if this replica is the leader and has applied all entries of earlier terms. Only then may
  // the leader plan from its state.
  bool is_ready() const { return is_leader() && ready_term_ == core_->term(); }
  Id leader_id() const { return failed_ ? 0 : core_->leader(); }
  State state() const { return core_->state(); }
  Term term() const { return core_->term(); }
  Index applied() const { return applied_; }
  Index commit_index() const { return core_->commit_index(); }
  Index last_index() const { return core_->last_index(); }
  // Returns the configuration as of the last applied entry.
  const Configuration& configuration() const { return configuration_; }
  // Returns the configuration that elections use, which may not be committed yet.
  Configuration newest_configuration() const;
  std::optional<Index> match_index(Id id) const { return core_->match_index(id); }
  // Returns true after an unrecoverable error, and also after stop().
  bool has_failed() const { return failed_; }
  const std::string& failure() const { return failure_; }
  // Returns why the replica temporarily cannot write to disk, or an empty string.
  std::string write_error() const { return deferred_ ? write_error_ : disk_.write_error(); }
  // Called after each event, including heartbeats.
  std::function<void()> on_progress;
  // Called when a download should start. A complete download is installed when the leader repeats its offer.
  std::function<void(std::shared_ptr<SnapshotDownload>)> on_snapshot_offer;
  // Returns the current download. The owner abandons a download that this no longer returns.
  const std::shared_ptr<SnapshotDownload>& download() const { return download_; }
  void cancel_download() { download_.reset(); }
  // Returns the snapshot at `index` while a follower may still download it, and otherwise null.
  std::shared_ptr<const SnapshotFile> snapshot_file_at(Index index) const;
  // Returns null if the entry is not in memory.
  const Entry* entry(Index index) const { return log_.at(index); }

 private:
  struct Pending {
    Term term;
    Done done;
  };
  void run(uint64_t now_ms, const std::function<Result<>(Effects&)>& event);
  void submit(uint64_t now_ms, EntryType type, std::string data, Done done);
  void apply_effects(uint64_t now_ms, Effects& effects);
  void send_append(Message message, uint32_t count);
  enum class NotifyMode { kIfAdvanced, kAlsoLagging };
  void notify_commit(NotifyMode mode);
  void apply_committed(uint64_t now_ms);
  void defer_effects(Effects effects, const Error& reason);
  bool retry_deferred(uint64_t now_ms);
  void complete_proposal(Index index, Term term, Result<> result);
  void fail_pending();
  void fail_stop(std::string reason);

  // Defined in replica_snapshots.cc.
  void maybe_start_snapshot();
  void commit_snapshot(Result<Snapshot> written);
  Retention retention() const { return machine_.effective_retention(default_retention_); }
  uint32_t trailing_entries(Index snapshot);
  void handle_snapshot_offer(uint64_t now_ms, const Message& message);
  Result<> install(uint64_t now_ms, Snapshot snapshot);

  std::unique_ptr<Core> core_;
  Id id_;
  Disk& disk_;
  StateMachine& machine_;
  std::function<void(Message)> send_;
  const Retention default_retention_;
  LogTail log_;
  Index applied_ = 0, durable_ = 0;
  uint64_t epoch_ = 0;  // Counts snapshot installs, which invalidate pending appends.
  std::optional<Snapshot> snapshot_;
  Configuration configuration_;  // As of applied_.
  Index configuration_index_ = 0;
  std::map<Index, Pending> pending_;
  Term ready_term_ = 0, barrier_term_ = 0;
  std::map<Id, uint64_t> last_seen_ms_;
  SnapshotTaker snapshot_taker_;
  SnapshotSender snapshot_sender_;
  std::shared_ptr<SnapshotDownload> download_;
  std::map<Id, Index> notified_commit_;  // On the leader: the commit index sent to each follower.
  Term notified_term_ = 0;
  uint64_t now_ms_ = 0, last_leader_tick_ms_ = 0;
  bool busy_ = false, failed_ = false;
  std::deque<std::function<Result<>(Effects&)>> queue_;
  std::string failure_;
  // Effects whose vote or snapshot could not be written. Until a retry succeeds, the replica behaves as if it
  // were partitioned.
  std::optional<Effects> deferred_;
  uint64_t next_retry_ms_ = 0;
  std::string write_error_;
};

}  // namespace panal::raft
