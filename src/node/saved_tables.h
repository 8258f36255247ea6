// Keeps a copy of the node's last network tables on disk, so that it can route traffic after a restart even
// if no manager responds. Tasks, secrets and keys are never saved: a node starts a task only when a manager
// assigns it, and secrets must not reach a worker's disk.
#pragma once
#include "io/durable_files.h"
#include "io/loop.h"
#include "swarm/assignments.h"

namespace panal {

class SavedTables {
 public:
  SavedTables(Loop& loop, std::shared_ptr<DurableFiles> files, std::string path, Scope& background)
      : loop_(loop), files_(std::move(files)), path_(std::move(path)), background_(background) {}

  // Returns nullopt if there is no readable copy.
  std::optional<Assignments> load() const;
  // Writes the tables in the background. Of several calls in quick succession, only the last is written.
  void save(const Assignments& assignments);
  // Drops an unwritten copy and waits for a write in progress, so that the directory can be removed.
  Task<void> cancel();

 private:
  Task<void> flush();

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string path_;
  Scope& background_;
  std::optional<Assignments> unsaved_;
  bool flushing_ = false;
};

}  // namespace panal
