// Keeps a copy of the node's last network tables on disk, so that it can route traffic after a restart even
// if no manager responds. Tasks, secrets and keys are never saved: a node starts a task only when a manager
// assigns it, and secrets must not reach a worker's disk.
#pragma once
#include "node/membership/context.h"
#include "swarm/assignments.h"

namespace panal {

class SavedTables {
 public:
  explicit SavedTables(const MemberContext& context) : deps_(context), path_(deps_.dir + "/tables.json") {}

  // Returns nullopt if there is no readable copy.
  std::optional<Assignments> load() const;
  // Writes the tables in the background. Of several calls in quick succession, only the last is written.
  void save(const Assignments& assignments);
  // Drops an unwritten copy and waits for a write in progress, so that the directory can be removed.
  Task<void> cancel();

 private:
  Task<void> flush();

  MemberContext deps_;
  const std::string path_;
  std::optional<Assignments> unsaved_;
  Scope flushing_;  // Runs at most one flush().
};

}  // namespace panal
