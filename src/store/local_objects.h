// The objects of a daemon in no swarm, each in a row of the node's database.
//
// The database has no transactions, so a write of several objects first goes into one journal row, which the
// next start replays. The row of documents that an earlier release has left is converted in the same way.
#pragma once
#include "io/database.h"
#include "store/objects.h"

namespace panal {

class LocalObjects {
 public:
  explicit LocalObjects(Database& db) : db_(db) {}
  // It also succeeds on a full disk.
  Result<> load();

  const ObjectTable& table() const { return table_; }
  // Makes all changes or none, and waits until they survive a crash of the host.
  Task<Result<>> write(ObjectChanges changes);

 private:
  Result<> load_rows();
  Result<> load_journals();
  Result<> write_rows(const ObjectChanges& changes);
  Result<> flush();

  Database& db_;
  ObjectTable table_;
  std::optional<ObjectChanges> pending_;  // They are in `table_`, but may be missing from the objects' rows.
};

}  // namespace panal
