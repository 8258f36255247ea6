// Shows a project's directory as it will be once the files from another machine are written, and selects
// those that the project uses. It writes nothing into the directory.
#pragma once
#include "cli/home/file_update.h"
#include "cli/home/messages.h"

namespace panal::home {

class SentFiles {
 public:
  SentFiles(const Upload& upload, const std::string& directory, const ProjectStore& store,
            const FileLedger& ledger);

  const std::string& root() const { return target_.root; }
  // The paths of the files whose content the sender still has to provide, below its root.
  std::vector<std::string> needed() const { return {needed_.begin(), needed_.end()}; }

  // The files that not everyone can read on the sender. An edit has none.
  const std::set<std::string>& private_files() const { return private_files_; }

  // For the loader. The file becomes an input.
  Result<std::string> read(const std::string& path);
  // Adds the files that the project mounts and builds from, and plans the update.
  Result<> select(const compose::Project& project, std::vector<std::string>& warnings);

  // The remaining functions need select().
  const FileUpdate& update() const { return update_; }
  // Returns the files that the update changes.
  const std::map<std::string, DiskFile>& replaced() const { return replaced_; }
  // Returns the sender's paths of the files that differ and stay as they are.
  const std::vector<std::string>& kept() const { return kept_; }
  // Whether the sender has files at this path, which is relative to the project's directory.
  bool is_sent(const std::string& relative) const;
  // Describes the managed files below these paths, so that two releases can be compared.
  std::string describe(const std::vector<std::string>& paths) const;
  // These two return the manifests of the managed files and of the seeds, as they are stored.
  std::string encode_manifest() const { return encode(/*is_seed=*/false); }
  std::string encode_seeds() const { return encode(/*is_seed=*/true); }
  // Adds the manifests and their files to the store.
  Result<> store_contents();
  // Copies the sources of the builds into the directory, and returns a project that builds from there.
  Result<compose::Project> stage_builds(compose::Project project, const std::string& directory);

 private:
  std::vector<std::string> list_below(const std::string& path) const;
  // Returns the sent files at or below the path, with the links on the way and what they lead to.
  std::set<std::string> list_reachable(const std::string& path) const;
  void want_edit();
  Result<std::string> read_edited(const std::string& path);
  Result<> add_unedited_files(const std::string& source, std::set<std::string>& files) const;
  void want_used_files(const compose::Project& project, std::vector<std::string>& warnings);
  void mark_private_files(const compose::Project& project);
  void keep_files_of_containers(const compose::Project& project);
  void add_mounted(const std::string& source, std::vector<std::string>& warnings);
  Result<std::string> find_content(const std::string& path);
  std::string encode(bool is_seed) const;

  const Upload& upload_;
  const ProjectStore& store_;
  const FileLedger& ledger_;
  std::string prefix_;                           // of the sender's paths that the root leaves out
  std::map<std::string, std::string> versions_;  // by absolute path
  FileTarget target_;
  FileUpdate update_;
  std::map<std::string, DiskFile> replaced_;
  std::set<std::string> needed_, private_files_;
  std::vector<std::string> kept_;
};

}  // namespace panal::home
