// Docker keeps its copy of each volume that was copied to another file system. No program should write to
// that old copy, and what one has written anyway exists nowhere else, so it is neither deleted nor
// overwritten.
#pragma once
#include "migration/journal.h"

namespace panal::migration {

// Returns the path of a volume's data in Docker, whether it is set aside or not.
std::string docker_volume_data(const Journal& journal, const std::string& volume);
// Takes the old copies from their paths, which a renamed volume leaves, too. Both may be repeated.
Result<> set_old_copies_aside(const Journal& journal);
Result<> restore_old_copies(const Journal& journal);

struct ChangedCopy {
  std::string volume, directory;
  std::string example;  // of the files that have changed
};
// Returns the directories in Docker's root that have changed since the switch.
Result<std::vector<ChangedCopy>> find_changed_copies(const Journal& journal);

}  // namespace panal::migration
