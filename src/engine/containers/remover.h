// Deletes containers with their files and anonymous volumes, and removes what a crash has left behind. The
// record is deleted after the resources, so an interrupted removal can be repeated. Only anonymous volumes
// and the files of an --rm container are deleted after the record. If the daemon dies first, the next one
// removes them as orphans.
#pragma once
#include "engine/containers/execs.h"
#include "engine/volumes/volumes.h"

namespace panal {

class ContainerRemover {
 public:
  struct Deps {
    Images& images;
    Volumes& volumes;
    Records& records;
    const ConmonPool& conmon_pool;
    Execs& execs;
    const std::function<Task<void>(LivePtr)>& before_removal;  // may be empty
  };
  ContainerRemover(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Deletes the files and the record of a container, after Bundles::prepare_removal(). The caller holds its
  // mutex.
  Task<Result<>> remove(LivePtr live, lifecycle::Leftovers leftovers);
  // Deletes the anonymous volumes of a removed container, unless another container uses them.
  Task<void> remove_anonymous_volumes(const Container& c);
  // In the background, removes the directories and volumes of incomplete creations and removals, the
  // directories of old execs, and unused image data. Call it once, before any container is created.
  void start_removing_orphans() { scope_.spawn(remove_orphans()); }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Task<Result<>> remove_files(std::string id);
  Task<Result<>> remove_files_for_client(std::string id);
  Task<void> release_in_background(std::shared_ptr<void> held);
  Task<void> remove_files_in_background(std::string id);
  Task<void> remove_orphans();
  Task<void> remove_orphaned_volumes();

  const ContainerHost& host_;
  Deps deps_;
  std::set<std::string> deleting_;  // removed containers whose files are being deleted
  size_t holding_count_ = 0;        // removals whose small files are not freed yet
  Scope scope_;
};

}  // namespace panal
