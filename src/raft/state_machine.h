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
  class Frozen {
   public:
    virtual ~Frozen() = default;
    /// What makes the next piece, on another thread; null after the last one.
    virtual std::function<std::string()> next() = 0;
  };
  /// One at a time.
  virtual std::unique_ptr<Frozen> freeze() = 0;

  /// A state that is put together from pieces, on another thread.
  class Built {
   public:
    virtual ~Built() = default;
    virtual Result<> add(const std::string& piece) = 0;
    /// All in one piece, as it went to managers up to 0.3.0.
    virtual std::string whole() const = 0;
  };
  virtual std::shared_ptr<Built> build() = 0;
  /// The machine's state from now on; what it was is in `built` then.
  virtual void exchange(Built& built) = 0;

  /// What the state itself asks for instead of the usual numbers.
  virtual Retention wished(Retention usual) const { return usual; }
};

}  // namespace panal::raft
