// One replica of the replicated log: drives a Core, keeps the log's tail in memory, writes through RaftDisk,
// speaks through a send function, applies committed commands in order. Pure but for these ports: the daemon
// and the simulator run the same.
//
// Life: start() once; then receive(), tick() when due, propose(). The owner calls nothing from inside a
// callback. Invariant: what is acknowledged to a proposer has been applied here and is durable on a majority.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <set>

#include "raft/disk.h"
#include "raft/state_machine.h"

namespace panal::raft {

/// The snapshot that a leader offers to a replica that lags too far: the owner fetches its pieces. add() and
/// finish() block and are called aside, one at a time.
struct SnapshotDownload {
  Snapshot snapshot;
  Id from = 0;
  std::string address;
  std::shared_ptr<SnapshotWriter> writer;
  std::shared_ptr<StateMachine::SnapshotBuilder> builder;
  size_t next_chunk = 0;  // the piece to fetch
  bool complete = false;

  Result<> add_chunk(const std::string& chunk);
  Result<> finish();
};

constexpr const char* kLostWriteMessage =
    "the leader of the swarm changed: the request may or may not have taken effect";

class Replica {
 public:
  static constexpr size_t kMaxPending = 4096;
  static constexpr size_t kMaxMessageBytes = 1 << 20;

  Replica(std::unique_ptr<Core> core, Id id, Disk& disk, StateMachine& machine,
          std::function<void(Message)> send, Retention retention = {});

  /// `bootstrap`: the first configuration of a new cluster; empty for a node that joins or restarts.
  Result<> start(uint64_t now_ms, const Configuration& bootstrap);
  /// Starts as the only voter of a new configuration, with all the log holds (swarm init
  /// --force-new-cluster).
  Result<> start_alone(uint64_t now_ms, const std::string& address);
  void receive(uint64_t now_ms, const Message& message);
  void tick(uint64_t now_ms);
  uint64_t next_tick_ms(uint64_t now_ms) const;
  /// For good: whoever waits is told, nothing is written, sent or applied any more.
  void stop();

  using Done = std::function<void(Result<Index>)>;
  void propose(uint64_t now_ms, std::string command, Done done);
  /// Changes one server: added (as standby), promoted, or removed.
  void change(uint64_t now_ms, Server server, bool remove, Done done);
  /// After this every write acknowledged before is applied here.
  void barrier(uint64_t now_ms, Done done);
  void transfer(uint64_t now_ms, Id to);

  bool is_leader() const { return !failed_ && !deferred_ && core_->state() == State::kLeader; }
  /// Leader, and everything of earlier terms is applied: only now may its loops decide.
  bool is_ready() const { return is_leader() && ready_term_ == core_->term(); }
  Id leader_id() const { return failed_ ? 0 : core_->leader(); }
  State state() const { return core_->state(); }
  Term term() const { return core_->term(); }
  Index applied() const { return applied_; }
  Index commit_index() const { return core_->commit_index(); }
  Index last_index() const { return core_->last_index(); }
  const Configuration& configuration() const { return configuration_; }
  /// The one that elections go by: it may not be committed yet.
  Configuration newest_configuration() const;
  std::optional<Index> match_index(Id id) const { return core_->match_index(id); }
  bool has_failed() const { return failed_; }
  const std::string& failure() const { return failure_; }
  /// Why this replica takes no part at present; it will again.
  std::string write_error() const { return deferred_ ? write_error_ : disk_.write_error(); }
  /// Called after each event, heartbeats too.
  std::function<void()> on_progress;
  /// Called when a snapshot is to be fetched. Once it is complete it is installed with the leader's next
  /// word.
  std::function<void(std::shared_ptr<SnapshotDownload>)> on_snapshot_offer;
  /// What is being fetched; another one, or none, when it is not wanted any more.
  const std::shared_ptr<SnapshotDownload>& download() const { return download_; }
  void cancel_download() { download_.reset(); }
  /// Of the snapshot at this index, while somebody may fetch it; else null.
  std::shared_ptr<const SnapshotFile> snapshot_file_at(Index index) const;
  /// Entry at `index` while it is in memory: for checkers.
  const Entry* entry(Index index) const;

 private:
  struct Pending {
    Term term;
    Done done;
  };
  void run(uint64_t now_ms, const std::function<Result<>(Effects&)>& event);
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
  // replica_snapshots.cc
  uint64_t snapshot_stagger() const;
  void maybe_start_snapshot();
  void write_chunk();
  void commit_snapshot(Snapshot snapshot);
  void abort_snapshot(const Error& reason);
  Retention retention() const { return machine_.effective_retention(default_retention_); }
  uint32_t trailing_entries(Index snapshot);
  void offer_snapshot(Message message);
  void send_legacy_snapshot(Message message);
  void handle_snapshot_offer(uint64_t now_ms, const Message& message);
  Result<> install(uint64_t now_ms, Snapshot snapshot);

  std::unique_ptr<Core> core_;
  Id id_;
  Disk& disk_;
  StateMachine& machine_;
  std::function<void(Message)> send_;
  const Retention default_retention_;
  std::deque<Entry> log_;  // log_[0] has index log_start_
  Index log_start_ = 1, applied_ = 0, durable_ = 0;
  uint64_t epoch_ = 0;  // counts installs: completions of older appends are void
  std::optional<Snapshot> snapshot_;
  Configuration configuration_;  // as of applied_
  Index configuration_index_ = 0;
  std::map<Index, Pending> pending_;
  Term ready_term_ = 0, barrier_term_ = 0;
  struct SnapshotJob {
    Snapshot snapshot;
    std::unique_ptr<StateMachine::SnapshotSource> source;
    std::shared_ptr<SnapshotWriter> writer;
  };
  std::shared_ptr<SnapshotJob> snapshot_job_;
  uint64_t bytes_since_snapshot_ = 0;               // applied since the last snapshot
  Index no_snapshot_before_ = 0;                    // after one that could not be written
  std::map<Id, uint64_t> last_seen_ms_;             // when others were last heard
  std::map<Id, Snapshot> offers_;                   // as leader: who may be fetching what
  std::map<Id, uint64_t> next_legacy_snapshot_ms_;  // when a snapshot in one piece may be sent again
  std::set<Id> chunk_capable_;                      // who can fetch
  std::shared_ptr<SnapshotDownload> download_;
  std::map<Id, Index> notified_commit_;  // as leader: what a follower has and knows to be committed
  Term notified_term_ = 0;
  uint64_t now_ms_ = 0, last_leader_tick_ms_ = 0;
  bool busy_ = false, failed_ = false;
  std::deque<std::function<Result<>(Effects&)>> queue_;
  std::string failure_;
  // What the disk did not take: a vote or a snapshot. Until it does this replica is as one that nobody
  // reaches.
  std::optional<Effects> deferred_;
  uint64_t next_retry_ms_ = 0;
  std::string write_error_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace panal::raft
