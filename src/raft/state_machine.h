// The interface of the state to which a replica applies committed commands. Snapshots are taken and restored
// in chunks, so that a large state does not block the event loop.
#pragma once
#include <functional>
#include <memory>

#include "raft/core.h"

namespace panal::raft {

// A replica takes a snapshot after `snapshot_every` entries, once they add up to a quarter of the last
// snapshot's size. With a large state, the managers stagger their snapshots. The last `trailing` entries stay
// in the log for slow followers.
struct Retention {
  uint32_t snapshot_every = 4096, trailing = 1024;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;
  // Must be deterministic. The proposer receives the result.
  virtual Result<> apply(Index index, const std::string& command) = 0;

  // A point-in-time view of the state, which is read in chunks while the state keeps changing.
  class SnapshotSource {
   public:
    virtual ~SnapshotSource() = default;
    // Returns a function that serializes the next chunk on another thread, or null after the last chunk.
    virtual std::function<std::string()> next_chunk() = 0;
  };
  // Only one source may exist at a time.
  virtual std::unique_ptr<SnapshotSource> begin_snapshot() = 0;

  // Assembles a state from chunks on another thread.
  class SnapshotBuilder {
   public:
    virtual ~SnapshotBuilder() = default;
    virtual Result<> add_chunk(const std::string& chunk) = 0;
  };
  virtual std::shared_ptr<SnapshotBuilder> make_snapshot_builder() = 0;
  // Swaps the machine's state with the builder's.
  virtual void install_snapshot(SnapshotBuilder& builder) = 0;

  // Returns `defaults` with the overrides that the state itself configures.
  virtual Retention effective_retention(Retention defaults) const { return defaults; }
};

}  // namespace panal::raft
