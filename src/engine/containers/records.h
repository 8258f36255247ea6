// The table of containers, and the only writer of their records. It keeps the copy in memory and the database
// row in step, and guarantees that no two containers have the same name. It runs on the event loop.
//
// A change that must not be lost is written first and fails if the write fails. A change that has already
// happened is applied in memory at once, and its write is retried until it succeeds.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "container/lifecycle/actions.h"
#include "engine/containers/live_container.h"
#include "io/database.h"
#include "io/loop.h"

namespace panal {

class Records {
 public:
  Records(Loop& loop, Database& db) : loop_(loop), db_(db) {}
  ~Records();

  // A row that cannot be decoded is left untouched, and the others are loaded.
  Result<> load();
  // If true, the daemon removes no orphans at startup, because they may belong to an unreadable record.
  bool has_unreadable_rows() const { return has_unreadable_rows_; }

  const std::map<std::string, LivePtr>& all() const { return containers_; }
  // Returns a copy of the table, for loops that suspend.
  std::vector<LivePtr> snapshot() const;
  // Returns null if there is no container with exactly this ID.
  LivePtr get(const std::string& id) const;
  // Finds a container by ID, name, unique ID prefix, or link name: "web/db" is the one that web knows as db.
  Result<LivePtr> find(const std::string& reference) const;
  // Returns the container whose network namespace and /etc files `c` uses, which may be `c` itself. It
  // follows "container:" network modes as far as they lead to existing containers.
  const Container& network_owner(const Container& c) const;
  // Returns the short ID of a container that uses the image, preferably a running one, or an empty string.
  std::string container_using_image(const std::string& image_id, bool& running) const;
  std::vector<std::string> containers_using_volume(const std::string& name) const;

  // A creation reserves the name first, and then either adds the container or releases the name.
  Result<> check_name_free(const std::string& name) const;
  void reserve_name(const Container& c);
  void release_name(const Container& c);
  Result<> add(const LivePtr& live);
  Result<> erase(const LivePtr& live);
  // Also updates the records that refer to the container by its name.
  Result<> rename(const LivePtr& live, const std::string& name);

  // An edit may be called twice, for the row and for the memory, and must do the same both times. It works in
  // place, so references into the record stay valid unless the edit removes their target.
  using Edit = std::function<void(Container&)>;
  using Write = lifecycle::Write;
  // Changes both the row and the memory, or neither. Fails for a removed container, whose row must not
  // reappear.
  Result<> update(const LivePtr& live, const Edit& edit);
  // Changes the memory at once, and the row as `write` says, which must not be kRequired.
  void update_best_effort(const LivePtr& live, const Edit& edit, Write write = Write::kImmediate);
  // Writes every row that is older than the record in memory.
  void flush();
  // Only tests and the simulator use this.
  bool has_unwritten_changes(const std::string& id) const {
    return pending_.contains(id) || lazy_.contains(id);
  }

  // Starts to sync the latest changes. The caller does its remaining work first and waits for the sync before
  // it responds.
  Database::WriteSequence begin_sync() { return db_.begin_sync(); }
  Task<Result<>> wait_for_sync(Database::WriteSequence until) { return db_.wait_synced(until); }
  // Syncs and waits if the record must survive a power loss.
  Task<Result<>> sync(const LivePtr& live);

 private:
  Result<LivePtr> find_by_link_name(const std::string& name) const;
  void mark_written(const std::string& id);
  void schedule_write(const std::string& id);
  void write_pending();

  Loop& loop_;
  Database& db_;
  std::map<std::string, LivePtr> containers_;  // by ID
  std::map<std::string, std::string> names_;   // IDs by name, including containers that are being created
  std::set<std::string> pending_;              // rows that are older than the memory
  std::set<std::string> lazy_;                 // the same, but without a timer
  std::optional<TimerId> timer_;
  bool has_unreadable_rows_ = false;
};

// Copies the endpoints and published ports of `from` to `record`. An endpoint that `record` already has keeps
// its links.
void copy_network_state(Container& record, const Container& from);

}  // namespace panal
