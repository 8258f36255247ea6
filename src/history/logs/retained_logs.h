// Owns the logs of this node's removed containers. A removal only links the files; they are compressed once
// the container is gone. Each line is in one place at any time, also after a crash: with the container while
// that has all of its files, then among the held logs, and in the archive once those are released.
//
// It runs on the event loop, and must live until the process exits.
#pragma once
#include "history/logs/held_logs.h"
#include "history/logs/log_search.h"
#include "io/async_mutex.h"

namespace panal::history {

// The log of a container that exists.
struct CurrentLog {
  LogOrigin origin;
  std::string directory;
};

struct LogRoom {
  int64_t budget_bytes = 0;
  bool is_disk_full = false;
};

class RetainedLogs {
 public:
  struct Deps {
    Loop& loop;
    std::string directory, boot_id;
    // Returns the directory of a container, or nullopt if it does not exist.
    std::function<std::optional<std::string>(const std::string& id)> find_container;
    std::function<LogRoom()> measure_room;  // It may block.
  };
  // Finds what the previous daemon has left, before any container can be started or removed.
  explicit RetainedLogs(Deps deps);

  // Call it before the container's files are deleted. A failure only loses the log.
  Task<void> hold(CurrentLog log);
  // Call it after the removal of a container, and once at the start.
  void compress_soon();
  Task<void> expire();

  // Calls `list_current` when it is ready to open the files.
  Task<Result<Report>> search(Query query, std::function<std::vector<CurrentLog>()> list_current);
  // Returns the number of files.
  Task<Result<size_t>> remove(Query query);

 private:
  struct Held {
    LogOrigin origin;
    bool may_have_chunks = false;
  };
  Task<void> compress_after_delay();
  Task<void> compress_removed();
  Result<> compress(const Held& held, WallTime now);
  std::vector<OpenLog> open_uncompressed(const Query& query, const std::vector<CurrentLog>& current,
                                         LogSearch& search) const;

  const Deps deps_;
  const HeldLogs held_files_;
  const LogArchive archive_;
  std::map<std::string, Held> held_;  // by the container's ID
  bool is_compression_due_ = false;
  AsyncMutex archive_mutex_;
  std::optional<int64_t> archive_cost_;  // unset until it is measured; only used under the mutex
  Scope scope_;
};

}  // namespace panal::history
