// Moves the data of local volumes between the two data roots. A rename is atomic, so the data is always in
// exactly one of them. Of a volume that is copied to another file system, Journal::has_served says which copy
// counts.
#pragma once
#include "migration/journal.h"
#include "migration/tree_copy.h"

namespace panal::migration {

class VolumeMover {
 public:
  explicit VolumeMover(Journal& journal) : journal_(journal) {}

  // Copies a volume that is on another file system, while Docker still uses it.
  Result<> copy_ahead(const std::string& volume);
  // Moves Journal::volumes. Neither engine may run.
  Result<> move_to_panal();
  // The daemon removes an empty directory without a record, and the import creates one that root owns.
  Result<> restore_empty_volumes() const;
  // Undoes move_volumes_to_docker(), however far that has come. It may be repeated.
  Result<> move_to_panal_again();

 private:
  Result<> take_back(const std::string& volume);

  Journal& journal_;
  std::map<std::string, TreeCopy> copies_;
};

// Fails if the data root is no longer the one to which the volumes were moved.
Result<> check_data_root(const Journal& journal);
// Fails if Docker's disk is not mounted, which would look like a root without containers and volumes.
Result<> check_docker_root(const Journal& journal);
// Describes the data that a rollback would overwrite or leave behind. check_docker_state() must have passed.
Result<std::vector<std::string>> find_conflicts(const Journal& journal,
                                                const std::set<std::string>& used_paths);
// Fails if the volumes that must be copied do not fit into Docker's file system.
Result<> check_space_for_rollback(const Journal& journal);
// Moves the current data of all of Panal's volumes to Docker, including new ones. Neither engine may run. It
// may be repeated until Docker starts.
Result<> move_volumes_to_docker(const Journal& journal);
// Deletes the directories in Panal's data root whose data Docker has again.
Result<> remove_returned_volumes(const Journal& journal);

}  // namespace panal::migration
