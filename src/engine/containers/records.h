// Containers' records: what memory says and what the database says change together, here and nowhere else.
//
// Owned by Containers, lives on the loop's thread. A change that must not be lost is written first, and
// refused when it cannot be. What has happened already is known at once; where a full disk does not take its
// row, that is written as soon as it does.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/containers/live_container.h"
#include "io/database.h"
#include "io/loop.h"

namespace panal {

class Records {
 public:
  Records(Loop& loop, Database& db) : loop_(loop), db_(db) {}
  ~Records();

  /// Is called twice, for the row and for the memory, and must do the same both times. In place: what other
  /// coroutines hold of the record stays where it is unless the edit itself removes it.
  using Edit = std::function<void(Container&)>;
  /// Changes both or neither. Fails for a removed container, whose row must not come back.
  Result<> update(const LivePtr& live, const Edit& edit);
  /// When the row is written. kSoon: within two seconds, unless the container is removed first. kLazy:
  /// with the container's next change or at flush(), so a crash of the daemon loses the edit.
  enum class Write { kImmediate, kDelayed, kLazy };
  void update_best_effort(const LivePtr& live, const Edit& edit, Write write = Write::kImmediate);
  /// Writes every row that is older than the record in memory.
  void flush();

  /// What somebody wants of it. After a reboot a restart policy goes by that: returns what the answer waits
  /// for.
  Database::WriteSequence set_desired_state(const LivePtr& live, DesiredState desired_state);
  /// What was changed last is forced out to the disk. Waited for after what has to be done anyway, before
  /// anybody is told of it.
  Database::WriteSequence begin_sync() { return db_.begin_sync(); }
  Task<Result<>> wait_for_sync(Database::WriteSequence until) { return db_.wait_synced(until); }
  /// Both, where somebody relies on the record beyond a crash of the machine.
  Task<Result<>> sync(const LivePtr& live);

  /// damaged: a row was not understood. It is left alone, and the others are there.
  Result<std::vector<LivePtr>> load(bool& has_unreadable);
  Result<> add(const LivePtr& live);
  Result<> erase(const LivePtr& live);

 private:
  void schedule_write(const LivePtr& live);
  void write_pending();

  Loop& loop_;
  Database& db_;
  std::map<std::string, std::weak_ptr<LiveContainer>> pending_;  // whose rows are older than the memory
  std::map<std::string, std::weak_ptr<LiveContainer>> lazy_;     // the same, but no timer writes them
  std::optional<TimerId> timer_;
};

/// Somebody relies on it beyond a crash of the machine: not on one that removes itself, nor on what a build
/// or the swarm makes anew.
bool is_durable(const Container& c);
/// Such a one may run again after a reboot.
bool restarts_after_reboot(const Container& c);

/// Where `from` is plugged in, on record.
void copy_network_state(Container& record, const Container& from);

}  // namespace panal
