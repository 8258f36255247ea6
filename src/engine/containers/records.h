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
  Result<> change(const LivePtr& live, const Edit& edit);
  /// When the row is written. kSoon: within two seconds, unless the container is removed first. kEventually:
  /// with the container's next change or at flush(), so a crash of the daemon loses the edit.
  enum class Row { kNow, kSoon, kEventually };
  void note(const LivePtr& live, const Edit& edit, Row row = Row::kNow);
  /// Writes every row that is older than the record in memory.
  void flush();

  /// What somebody wants of it. After a reboot a restart policy goes by that: returns what the answer waits
  /// for.
  Database::Written ask(const LivePtr& live, Wish wish);
  /// What was changed last is forced out to the disk. Waited for after what has to be done anyway, before
  /// anybody is told of it.
  Database::Written begin_sync() { return db_.begin_sync(); }
  Task<Result<>> synced(Database::Written until) { return db_.synced(until); }
  /// Both, where somebody relies on the record beyond a crash of the machine.
  Task<Result<>> settle(const LivePtr& live);

  /// damaged: a row was not understood. It is left alone, and the others are there.
  Result<std::vector<LivePtr>> load(bool& damaged);
  Result<> add(const LivePtr& live);
  Result<> erase(const LivePtr& live);

 private:
  void write_soon(const LivePtr& live);
  void write_late_ones();

  Loop& loop_;
  Database& db_;
  std::map<std::string, std::weak_ptr<LiveContainer>> late_;      // whose rows are older than the memory
  std::map<std::string, std::weak_ptr<LiveContainer>> deferred_;  // the same, but no timer writes them
  std::optional<TimerId> timer_;
};

/// Somebody relies on it beyond a crash of the machine: not on one that removes itself, nor on what a build
/// or the swarm makes anew.
bool is_kept(const Container& c);
/// Such a one may run again after a reboot.
bool comes_back(const Container& c);

/// Where `from` is plugged in, on record.
void take_network(Container& record, const Container& from);

}  // namespace panal
