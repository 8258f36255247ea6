// The only writer of container records, which keeps the copy in memory and the database row in step. It runs
// on the event loop.
//
// A change that must not be lost is written first and fails if the write fails. A change that has already
// happened is applied in memory at once, and its write is retried until it succeeds.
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

  // An edit may be called twice, for the row and for the memory, and must do the same both times. It works in
  // place, so references into the record stay valid unless the edit removes their target.
  using Edit = std::function<void(Container&)>;
  // Changes both the row and the memory, or neither. Fails for a removed container, whose row must not
  // reappear.
  Result<> update(const LivePtr& live, const Edit& edit);
  // When the row is written. kDelayed: within two seconds, unless the container is removed first. kLazy: with
  // the container's next change or at flush(), so a crash of the daemon loses the edit.
  enum class Write { kImmediate, kDelayed, kLazy };
  void update_best_effort(const LivePtr& live, const Edit& edit, Write write = Write::kImmediate);
  /// Writes every row that is older than the record in memory.
  void flush();

  // Stores the desired state. If a restart policy needs it after a reboot, starts a sync, for which the
  // caller waits before it responds.
  Database::WriteSequence set_desired_state(const LivePtr& live, DesiredState desired_state);
  // Starts to sync the latest changes. The caller does its remaining work first and waits for the sync before
  // it responds.
  Database::WriteSequence begin_sync() { return db_.begin_sync(); }
  Task<Result<>> wait_for_sync(Database::WriteSequence until) { return db_.wait_synced(until); }
  // Syncs and waits if the record must survive a power loss.
  Task<Result<>> sync(const LivePtr& live);

  // Sets `has_unreadable` if a row cannot be decoded. That row is left untouched, and the others are
  // returned.
  Result<std::vector<LivePtr>> load(bool& has_unreadable);
  Result<> add(const LivePtr& live);
  Result<> erase(const LivePtr& live);

 private:
  void schedule_write(const LivePtr& live);
  void write_pending();

  Loop& loop_;
  Database& db_;
  std::map<std::string, std::weak_ptr<LiveContainer>> pending_;  // rows that are older than the memory
  std::map<std::string, std::weak_ptr<LiveContainer>> lazy_;     // the same, but without a timer
  std::optional<TimerId> timer_;
};

// Returns whether the container must survive a power loss. Containers with --rm, build containers and swarm
// tasks need not.
bool is_durable(const Container& c);
// Returns whether the container may start by itself after a reboot.
bool restarts_after_reboot(const Container& c);

// Copies the endpoints and published ports of `from` to `record`.
void copy_network_state(Container& record, const Container& from);

}  // namespace panal
