// Shows a project's directory as it will be once the files of a source are written, and selects those that
// the project uses. It writes nothing into the directory.
#pragma once
#include "project/plan/files.h"

namespace panal::project {

// See compose::MachineFacts::read_small_files. `files` are those at or below the mount.
std::optional<std::vector<compose::SmallFile>> read_small_files(const std::string& mount,
                                                                const Manifest& files,
                                                                const compose::ReadFile& read);

class SourceFiles {
 public:
  // Without a tree, the source is the directory itself.
  SourceFiles(const Machine& machine, const Store& store, const HomeState& home, const std::string& directory,
              const Tree* tree);

  const std::string& root() const { return root_; }
  // The sender's paths of the files whose content it still has to provide.
  std::vector<std::string> needed() const { return {needed_.begin(), needed_.end()}; }
  // Whether the sender has files at this path, which is relative to the project's directory.
  bool is_sent(const std::string& relative) const;

  // For the loader.
  Result<std::string> read(const std::string& path);
  // Adds the files that the project mounts and builds from.
  Result<> select(const compose::Project& project, std::vector<std::string>& warnings);

  // The remaining functions need select().
  const Manifest& files() const { return files_; }
  const Manifest& seeds() const { return seeds_; }
  const FileVersions& named() const { return named_; }
  // Whether there is anything at the path afterwards, and whether the source changes that.
  bool has(const std::string& path) const;
  bool changes(const std::string& path) const;
  // Whether the release is known to have the same files for a build at this path.
  bool has_same_sources(const std::string& path, const Release& release) const;
  // These two are for the files of swarm services.
  Result<std::string> read_mounted(const std::string& path);
  std::optional<std::vector<compose::SmallFile>> read_small(const std::string& path);
  // Adds the content of all files to the store, as far as none is needed.
  Result<> store_contents();
  // Copies the sources of the builds into the directory, and returns a project that builds from there.
  Result<compose::Project> stage_builds(compose::Project project, const std::string& directory) const;

 private:
  std::string resolve(const std::string& path, std::vector<std::string>* links = nullptr) const;
  // Returns the sent files at or below the path, with the links on the way and what they lead to.
  std::set<std::string> list_reachable(const std::string& path) const;
  ReleaseFile describe(const std::string& path) const;
  bool is_written(const std::string& path) const;
  // Whether the ledger has the file, and the sender has it no longer, not even untracked.
  bool is_removed(const std::string& path) const;
  void select_mounted(const std::string& source, bool is_writable, std::vector<std::string>& warnings);
  // Returns nullopt, and notes the file as needed, if the node lacks its content.
  std::optional<ByteSource> find_content(const std::string& path);
  Result<std::string> read_sent(const std::string& path);

  const Machine& machine_;
  const Disk& disk_;
  const Store& store_;
  const Tree tree_;
  const bool is_partial_;  // The directory keeps what the tree lacks.
  const std::string directory_;
  Ledger ledger_;
  std::string root_;
  std::string prefix_;     // of the sender's paths that the root leaves out
  FileVersions versions_;  // of the tree
  std::set<std::string> private_, large_, untracked_, needed_, writable_, unlisted_;
  Manifest files_, seeds_;
  FileVersions named_;
};

}  // namespace panal::project
