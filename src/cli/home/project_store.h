// What a node keeps about a project whose home it is: the files that deployments have sent, and which of them
// Panal has written. It outlasts the project, like its directory. Later releases must keep reading it.
#pragma once
#include "base/fd.h"
#include "cli/home/disk_files.h"

namespace panal::home {

// Only the client that holds the store's lock writes it.
struct FileLedger {
  std::string root = {}, manifest = {};                   // of the last files that were applied
  std::map<std::string, compose::FileRecord> files = {};  // by absolute path
  std::map<std::string, std::string> pending = {};        // the versions that remain to be written
  // The files that were sent as private, or were private when Panal removed them, with the access that they
  // get when they are created.
  std::map<std::string, FileAccess> private_files = {};
  std::vector<std::string> stale_containers = {};  // They run with other files than the disk has.
  std::string deployment = {};                     // the last one that has begun here
  int64_t begun = 0;                               // its start, in Unix nanoseconds
};

// The directory of the project's last deployment.
struct DirectoryClaim {
  std::string directory = {};
  bool may_write = false;  // Panal has created it, or a person has agreed.
};

class ProjectStore {
 public:
  ProjectStore(const std::string& data_root, const std::string& project)
      : data_root_(data_root), parent_(data_root + "/project-state"), path_(parent_ + "/" + project) {}

  const std::string& data_root() const { return data_root_; }
  // Waits for the lock, which lasts as long as the descriptor.
  Result<Fd> lock() const;
  // Does the same for the files below a root, which the projects of one repository share.
  Result<Fd> lock_files(const std::string& root) const;
  Result<FileLedger> read_ledger() const;
  Result<> write_ledger(const FileLedger& ledger) const;
  Result<DirectoryClaim> read_claim() const;
  Result<> write_claim(const DirectoryClaim& claim) const;
  bool is_claimed_by_another(const std::string& directory) const;
  // Whether the last deployment of any project has sent the file in that version. Projects can share a file.
  bool is_sent_version(const std::string& path, const std::string& version) const;

  // Returns its digest.
  Result<std::string> add_content(const std::string& content) const;
  Result<std::string> read_content(const std::string& digest) const;
  // An empty digest gives an empty manifest.
  Result<compose::FileManifest> read_manifest(const std::string& digest) const;
  // Removes the content that neither these manifests nor the ledger need, unless it is recent.
  void remove_unused_content(const std::vector<std::string>& manifests, const FileLedger& ledger) const;

  // Returns where a file is kept that someone else had changed. Panal never removes it.
  std::string name_saved_copy(const std::string& path, const std::string& version) const;
  // Returns a new directory for the sources of builds.
  Result<std::string> make_staging_directory() const;

 private:
  std::string data_root_, parent_, path_;
};

}  // namespace panal::home
