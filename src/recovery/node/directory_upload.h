// Adds one directory to its repository. restic may skip a file only on evidence that the previous copy has
// its content. docs/internals/backups.md explains the evidence.
#pragma once
#include "recovery/storage/repository.h"

namespace panal {

inline constexpr const char* kChangedFilesWarning =
    "its files changed while they were read, so a database in it may not start";

// Whether there was a copy, and the repository no longer has it.
bool is_lost_copy(const std::vector<ResticSnapshot>& snapshots, const BackupCopy& copy);
// A local copy makes each backup write and read the whole tree, so that must be small or largely changed.
bool is_worth_copying(const TreeSurvey& survey);
// Takes a survey since the copy's time. What the copy is known to lack does not count.
bool is_outdated_copy(const BackupCopy& copy, const TreeSurvey& survey);
// Whether the repository has the copy, and later copies of a live directory may take files from it.
bool can_be_live_parent(const std::vector<ResticSnapshot>& snapshots, const BackupCopy& copy);

class DirectoryUpload {
 public:
  // `excluded` has paths relative to a live directory.
  DirectoryUpload(const ResticHost& host, Repository repository, std::vector<std::string> excluded = {})
      : host_(host), repository_(std::move(repository)), excluded_(std::move(excluded)) {}

  // The copy has a warning if files have changed meanwhile.
  Task<Result<BackupCopy>> add_live(std::string dir, BackupCopy previous);
  // `previous` is empty, or a result of add_live() that the repository is known to have.
  Task<Result<BackupCopy>> add_live_pass(std::string dir, BackupCopy previous);
  // Call add_live() first. restic reads all files.
  Task<Result<BackupCopy>> add_local_copy(const LocalCopyJob& job);

  // Call this first, with the manifest of the volume snapshot that the directory is cloned from.
  Task<Result<>> keep_manifest(std::string path);
  Task<Result<BackupCopy>> add_clone(std::string dir, BackupCopy previous);

 private:
  std::string manifest_path(const std::string& name) const { return repository_.manifest_dir() + "/" + name; }

  const ResticHost& host_;
  Repository repository_;
  std::vector<std::string> excluded_;
};

}  // namespace panal
