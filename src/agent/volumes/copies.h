// The table of this node's copies, and the only writer of their records. A change of a record is durable
// before it is visible in memory. Each record is a file, and the directory exists only once there is a copy.
#pragma once
#include "agent/volumes/copy.h"
#include "base/signal.h"
#include "io/durable_files.h"

namespace panal {

class VolumeCopies {
 public:
  VolumeCopies(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)) {}

  // A record that cannot be read is skipped, and its data stays in the pool.
  void load();
  const std::map<std::string, CopyPtr>& all() const { return copies_; }
  // These return null if there is no such copy. By name, a removed volume is never found, and an assigned
  // copy takes precedence.
  CopyPtr find(const std::string& id) const;
  CopyPtr find_by_name(const std::string& name) const;
  // Returns an unassigned copy that has the same name as `copy`.
  CopyPtr find_namesake(const VolumeCopy& copy) const;
  CopyPtr add(ClusterVolume volume, Ownership ownership, std::string node_id);

  using Edit = std::function<void(CopyRecord&)>;
  // Writes the record with the copy's latest assignment and the optional edit, unless nothing has changed.
  Task<Result<>> update(CopyPtr copy, Edit edit = nullptr);
  // Writes the record although nothing has changed, which shows whether the disk has room for a change.
  Task<Result<>> rewrite(CopyPtr copy);
  // Deletes the record. The copy leaves the table unless its term has ended meanwhile.
  Task<Result<>> erase(CopyPtr copy);

  // Ends the copy's term, so that its reconciler looks at the role again.
  void end_term(VolumeCopy& copy);
  // Wakes everything that waits for this copy or for any copy, and emits `status_changed`.
  void notify(VolumeCopy& copy);
  void notify_all();

  Event changed;            // Notified when any copy changes.
  Signal<> status_changed;  // The same, for the agent; see NodeVolumes::changed().

 private:
  std::string path_of(const VolumeCopy& copy) const { return dir_ + "/" + copy.id() + ".json"; }

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  std::map<std::string, CopyPtr> copies_;  // by ID
};

}  // namespace panal
