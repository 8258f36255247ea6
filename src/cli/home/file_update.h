// Brings a project's directory to a manifest.
#pragma once
#include "cli/home/project_store.h"

namespace panal::home {

struct FileUpdate {
  struct Entry : compose::FileOutcome {
    std::string found;                              // the version on the disk
    std::optional<FileAccess> private_access = {};  // its entry in FileLedger::private_files
    bool is_changed() const { return on_disk != found; }
  };
  std::map<std::string, Entry> files;  // by absolute path

  // Whether a container that mounts these paths has to restart.
  bool restarts(const std::string& root, const std::vector<std::string>& mounted) const;
};

struct FileTarget {
  std::string root;
  std::string directory;  // Another project may use a file outside it, so such a file is never deleted.
  compose::FileManifest manifest;
  compose::FileDirection direction = compose::FileDirection::kForward;
};

// Fails if a file cannot be replaced safely. It changes nothing.
Result<FileUpdate> plan_file_update(const FileTarget& target, const FileLedger& ledger);
// Keeps what the update replaces, and adds its writes to the ledger, which the caller then stores.
Result<> begin_file_update(const ProjectStore& store, const FileUpdate& update, FileLedger& ledger);
// Makes the ledger's pending writes, also those of an attempt that was interrupted.
Result<> finish_file_update(const ProjectStore& store, FileLedger& ledger);

}  // namespace panal::home
