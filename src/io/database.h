// The node's local state: rows of (kind, id) -> JSON text. Implemented on SQLite (WAL).
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/task.h"

namespace panal {

class Database {
 public:
  virtual ~Database() = default;
  /// Whether a row is worth the disk's work: it lasts beyond a crash of the machine from a moment later on.
  enum class Durability { kVolatile, kDurable };
  /// Written when this returns: what is known in memory and what is on record can change together.
  virtual Result<> put(const std::string& kind, const std::string& id, const std::string& json,
                       Durability durability = Durability::kDurable) = 0;
  virtual Result<> erase(const std::string& kind, const std::string& id,
                         Durability durability = Durability::kDurable) = 0;
  /// Begins to force out to the disk what was written until now and lasts; tells what to wait for, so that
  /// other work goes on meanwhile.
  using WriteSequence = uint64_t;
  virtual WriteSequence begin_sync() = 0;
  /// One sync serves all callers that wait. After a failure the rows are readable, but may not survive a
  /// crash.
  virtual Task<Result<>> wait_synced(WriteSequence until) = 0;
  /// At start, before the loop runs.
  virtual Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) = 0;
};

}  // namespace panal
