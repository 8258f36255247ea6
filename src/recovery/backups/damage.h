// Decides from what a check has seen which copies are damaged. It does no I/O. A repository that has not
// responded keeps the verdict of the previous check.
#pragma once
#include "recovery/storage/restic_output.h"

namespace panal {

struct RepositoryFinding {
  Result<std::vector<ResticSnapshot>> snapshots;
  Result<> checked;  // by restic, if the newest backup uses the repository
};
using RepositoryFindings = std::map<std::string, RepositoryFinding>;  // by name

// The members are those of BackupState.
struct CheckResult {
  // It is set if the outcome is unknown, if the newest backup has a damaged copy, or if a loss is new.
  std::string error;
  bool is_conclusive = false;  // All repositories have responded, and the index is intact.
  std::vector<DamagedCopies> damaged_copies;
  std::vector<std::string> damaged_repositories, damaged_backups;
  // While the newest backup's copy of an item is damaged, these have its other copies.
  std::vector<std::string> spare_backups;
};

// The copies that a swarm's backups list.
class CopyCensus {
 public:
  // The newest backup comes first.
  void add(const BackupManifest& manifest);
  std::set<std::string> repositories() const;
  // Whether the newest backup needs the repository.
  bool is_current(const std::string& repository) const { return current_.contains(repository); }
  // `findings` has the index and all of repositories().
  CheckResult judge(const RepositoryFindings& findings, const BackupState& before) const;

 private:
  struct Copy {
    std::string item, item_id;
    std::vector<std::string> backups;  // that list it, the newest first
    bool is_current = false, has_vanished = false;
  };
  class Verdict;

  bool has_newest_ = false;
  std::map<std::string, std::map<std::string, Copy>> copies_;  // by repository and snapshot
  std::set<std::string> current_, retired_;
  std::set<std::string> current_images_;  // A restore takes these from the newest backup.
};

}  // namespace panal
