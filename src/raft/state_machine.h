// What a replica applies committed commands to.
#pragma once
#include <functional>
#include <memory>

#include "raft/core.h"

namespace panal::raft {

/// A snapshot after so many applied entries, and once they are a quarter of the last one's size; with a big
/// state managers that joined later wait longer. The last `trailing` before it stay in the log, for managers
/// that lag a little.
struct Retention {
  uint32_t snapshot_every = 4096, trailing = 1024;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;
  /// Deterministic. Returns what the proposer is told.
  virtual Result<> apply(Index index, const std::string& command) = 0;

  /// The state as it was at one moment, read piece by piece while it goes on changing.
  class SnapshotSource {
   public:
    virtual ~SnapshotSource() = default;
    /// What makes the next piece, on another thread; null after the last one.
    virtual std::function<std::string()> next_chunk() = 0;
  };
  /// One at a time.
  virtual std::unique_ptr<SnapshotSource> begin_snapshot() = 0;

  /// A state that is put together from pieces, on another thread.
  class SnapshotBuilder {
   public:
    virtual ~SnapshotBuilder() = default;
    virtual Result<> add_chunk(const std::string& chunk) = 0;
    /// All in one piece, as it went to managers up to 0.3.0.
    virtual std::string serialize() const = 0;
  };
  virtual std::shared_ptr<SnapshotBuilder> make_snapshot_builder() = 0;
  /// The machine's state from now on; what it was is in `built` then.
  virtual void install_snapshot(SnapshotBuilder& builder) = 0;

  /// What the state itself asks for instead of the usual numbers.
  virtual Retention effective_retention(Retention defaults) const { return defaults; }
};

}  // namespace panal::raft
