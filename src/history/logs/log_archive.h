// The compressed logs of removed containers. Each workload has a directory that is named after its key, and
// each chunk a file named "NEWEST,OLDEST,ID,NUMBER,CONTAINER.zst", with the times in nanoseconds. There is no
// index that could disagree with them. Every function blocks.
#pragma once
#include "history/logs/log_files.h"

namespace panal::history {

constexpr std::chrono::days kLogRetention{7};

struct ChunkFile {
  LogOrigin origin;
  WallTime newest, oldest;
  int64_t number = 0;  // within its container
  std::string path;
};

class LogArchive {
 public:
  explicit LogArchive(std::string directory) : directory_(std::move(directory)) {}

  // Stores the log's newest `max_bytes`, and returns what that costs of the budget.
  Result<int64_t> add(const LogOrigin& origin, std::vector<OpenLogFile> files, size_t max_bytes) const;
  Result<std::vector<ChunkFile>> list(const Query& query) const;
  // Returns the number of chunks.
  Result<size_t> remove(const Query& query) const;
  // Deletes what an interrupted add() has stored.
  Result<> remove(const LogOrigin& origin) const;
  // Deletes what has expired, and then the oldest chunks of the largest workloads until the rest fits into
  // the budget. Returns what the rest costs.
  Result<int64_t> trim(WallTime now, int64_t budget_bytes) const;

 private:
  Result<int64_t> write_chunk(const LogOrigin& origin, const LogChunk& chunk, int64_t number) const;

  const std::string directory_;
};

}  // namespace panal::history
