// The node's local store, which maps (kind, id) to JSON text. Writes are synchronous and survive a daemon
// crash. They survive a host crash once they are synced. sys/disk implements it on SQLite.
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
  // A kDurable write schedules a sync, so that it survives a host crash shortly afterwards. A kVolatile write
  // does not.
  enum class Durability { kVolatile, kDurable };
  // The row is written when this returns, so memory and store can change without a co_await between them.
  virtual Result<> put(const std::string& kind, const std::string& id, const std::string& json,
                       Durability durability = Durability::kDurable) = 0;
  // A durable put() that a removal depends on. Like erase(), it may use the space that is reserved for
  // removals on a full disk.
  virtual Result<> put_for_removal(const std::string& kind, const std::string& id, const std::string& json) {
    return put(kind, id, json);
  }
  virtual Result<> erase(const std::string& kind, const std::string& id,
                         Durability durability = Durability::kDurable) = 0;
  // Removes the earlier contents of all rows from the files. It blocks for a sync, so call it only after
  // replacing or erasing a secret.
  virtual void purge_old_rows() {}
  // begin_sync() starts to sync all durable writes so far. It returns the value to pass to wait_synced(), so
  // that the caller can do other work meanwhile.
  using WriteSequence = uint64_t;
  virtual WriteSequence begin_sync() = 0;
  // One sync serves all waiting callers. After a failure the rows are readable, but may not survive a crash.
  virtual Task<Result<>> wait_synced(WriteSequence until) = 0;
  // Returns the ID and JSON of each row. It blocks, so call it only at startup.
  virtual Result<std::vector<std::pair<std::string, std::string>>> list(const std::string& kind) = 0;
};

}  // namespace panal
