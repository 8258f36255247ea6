// The interface of the consensus algorithm, which has no I/O and no clock. Each call handles one event and
// returns Effects, which the caller carries out in order: persist the term and vote, truncate and append,
// then send. sys/raft implements it with libraft, and no other code depends on that library.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal::raft {

using Id = uint64_t;
using Index = uint64_t;
using Term = uint64_t;

enum class EntryType : uint8_t { kCommand = 1, kBarrier = 2, kChange = 3 };
// A standby receives the log, but does not vote.
enum class Role : uint8_t { kStandby = 0, kVoter = 1 };
enum class State : uint8_t { kUnavailable, kFollower, kCandidate, kLeader };

struct Entry {
  Term term = 0;
  EntryType type = EntryType::kCommand;
  std::string data;
  bool operator==(const Entry&) const = default;
};

struct Server {
  Id id = 0;
  std::string address;
  Role role = Role::kStandby;
  bool operator==(const Server&) const = default;
};
using Configuration = std::vector<Server>;

// The chunks of a snapshot on the local disk. They remain readable after a newer snapshot has replaced this
// one.
class SnapshotFile {
 public:
  virtual ~SnapshotFile() = default;
  virtual size_t chunk_count() const = 0;
  virtual uint64_t bytes() const = 0;
  // Blocks on disk I/O.
  virtual Result<std::string> read(size_t chunk) const = 0;
};

struct Snapshot {
  Index index = 0;
  Term term = 0;
  Configuration configuration;
  Index configuration_index = 0;
  std::string data;                          // The whole state, if it is small or came in a message.
  std::shared_ptr<const SnapshotFile> file;  // Otherwise, the state on disk.
  bool is_chunked = false;                   // In a message: the receiver must download the state.
};

enum class MessageType : uint8_t { kAppend = 1, kAppendResult, kVote, kVoteResult, kInstall, kTimeoutNow };

// A message between two servers. The type determines which fields are used; see figure 2 of the Raft paper.
struct Message {
  MessageType type = MessageType::kAppend;
  Id from = 0, to = 0;
  std::string address;  // The receiver's address. In a received message, where the response goes.
  Term term = 0;
  Index prev_index = 0;  // For kVote and kTimeoutNow, the last log index.
  Term prev_term = 0;
  Index commit = 0;
  std::vector<Entry> entries;
  Index rejected = 0, last_index = 0;  // For kAppendResult.
  // `disrupt` marks the vote request of a leadership transfer, which a voter considers even if it has a
  // leader.
  bool granted = false, pre_vote = false, disrupt = false;
  Snapshot snapshot;           // For kInstall.
  std::string sender_address;  // The sender's current address.
};

struct Effects {
  bool term_or_vote = false;           // Core::term() or Core::vote() has changed, and must be persisted.
  std::optional<Index> truncate_from;  // Discard the entries from this index on, then append.
  std::vector<Entry> append;
  std::vector<Message> messages;  // The replica fills in entries and snapshot data.
  // The number of entries by position in `messages`.
  std::vector<std::pair<size_t, uint32_t>> append_counts;
  std::optional<Snapshot> install;  // An accepted snapshot.
};

struct Settings {
  Id id = 0;
  std::string address;
  uint32_t seed = 1, election_ms = 1000, heartbeat_ms = 50;
};

class Core {
 public:
  virtual ~Core() = default;
  // Must be the first event. `log_start` is the index of entries[0].
  virtual Result<> start(uint64_t now_ms, Term term, Id vote, const Snapshot* snapshot, Index log_start,
                         const std::vector<Entry>& entries, Effects& out) = 0;
  virtual Result<> receive(uint64_t now_ms, const Message& message, Effects& out) = 0;
  virtual Result<> timeout(uint64_t now_ms, Effects& out) = 0;
  // Fails with kUnavailable on a follower, and with kConflict during another membership change.
  virtual Result<> submit(uint64_t now_ms, const Entry& entry, Effects& out) = 0;
  // Reports that the local log is durable up to `index`.
  virtual Result<> persisted(uint64_t now_ms, Index index, Effects& out) = 0;
  virtual Result<> configuration_committed(uint64_t now_ms, Index index, const Configuration& configuration,
                                           Effects& out) = 0;
  // Reports a local snapshot. The log keeps the last `trailing` entries up to the snapshot's index.
  virtual Result<> snapshot_taken(uint64_t now_ms, const Snapshot& snapshot, uint32_t trailing,
                                  Effects& out) = 0;
  // Reports that the snapshot from Effects::install has been installed.
  virtual Result<> snapshot_installed(uint64_t now_ms, const Snapshot& snapshot, Effects& out) = 0;
  // Starts to transfer the leadership to the server `to`.
  virtual Result<> transfer(uint64_t now_ms, Id to, Effects& out) = 0;
  virtual void set_timeouts(uint32_t election_ms, uint32_t heartbeat_ms) = 0;

  virtual State state() const = 0;
  virtual Term term() const = 0;
  virtual Id vote() const = 0;
  virtual Id leader() const = 0;
  virtual Index commit_index() const = 0;
  virtual Index last_index() const = 0;
  virtual uint64_t next_timeout_ms() const = 0;
  // On the leader, returns the last entry that the server is known to have.
  virtual std::optional<Index> match_index(Id server) const = 0;

  // These two convert a configuration to and from the data of a kChange entry.
  virtual std::string encode(const Configuration& configuration) const = 0;
  virtual Result<Configuration> decode(const std::string& bytes) const = 0;
};

}  // namespace panal::raft
