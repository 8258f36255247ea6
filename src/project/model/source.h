// What a sender makes of a project. Its home may run another release, so the JSON keys are frozen.
#pragma once
#include "model/project_jobs.h"
#include "project/model/release.h"

namespace panal::project {

constexpr size_t kMaxSentFiles = 100'000, kMaxSentBytes = 128 << 20;

// The files of a source that is not the project's directory, by their paths below its root.
struct Tree {
  bool is_git = false;            // Git has selected the files, so none of them is the sender's own data.
  std::string repository = {};    // its name
  std::string subdirectory = {};  // of the project
  ReleaseOrigin origin = {};
  std::map<std::string, std::string> versions = {};
  std::map<std::string, std::string> contents =
      {};                                       // of links, and of small files that the home has asked for
  std::vector<std::string> private_files = {};  // Not everyone can read them.
  std::vector<std::string> large_files = {};    // They are too large for a config.
  std::vector<std::string> untracked = {};      // files and directories that the sender has, but keeps
  // Set if the tree has only changes to the directory: the version from which each has started.
  std::optional<std::map<std::string, std::string>> bases = {};
};

// Files, flags and variables. A terminal, Git and the browser differ only in how they make one.
struct Source {
  std::string directory = {}, directory_id = {};  // of the sender; see Disk::identify()
  std::string working_dir = {};                   // It and the other paths are relative to that directory.
  std::vector<std::string> files = {}, env_files = {}, profiles = {};
  bool has_name = false;                      // A flag has named the project.
  std::optional<Variables> environment = {};  // only from a sender that may be at home
  Variables default_environment = {}, set_variables = {};
  std::vector<std::string> removed_variables = {};
  std::optional<bool> takes_checkpoints = {};  // It is stored with the project.
  std::string home = {};                       // the home directory of the person
  std::string commit = {};                     // of the sender's checkout, if it has one
  bool lacks_current_commit = false;           // That is no descendant of the current release's.
  std::optional<Tree> tree = {};
  std::optional<ProjectEdit> edit = {};  // The home turns it into the other members.
};

template <class A>
void fields(A& a, Tree& tree) {
  a("Git", tree.is_git);
  a("Repository", tree.repository);
  a("Subdirectory", tree.subdirectory);
  a("Origin", tree.origin);
  a("Versions", tree.versions);
  a("Contents", tree.contents);
  a.opt("PrivateFiles", tree.private_files);
  a.opt("LargeFiles", tree.large_files);
  a.opt("Untracked", tree.untracked);
}
template <class A>
void fields(A& a, Source& source) {
  a("Directory", source.directory);
  a("DirectoryID", source.directory_id);
  a("WorkingDir", source.working_dir);
  a("Files", source.files);
  a("EnvFiles", source.env_files);
  a("Profiles", source.profiles);
  a("Named", source.has_name);
  a("Environment", source.environment);
  a("DefaultEnvironment", source.default_environment);
  a("SetVariables", source.set_variables);
  a("RemovedVariables", source.removed_variables);
  a("Checkpoints", source.takes_checkpoints);
  a("Home", source.home);
  a("Commit", source.commit);
  a("LacksCurrentCommit", source.lacks_current_commit);
  a("Upload", source.tree);
  a("Edit", source.edit);
}

}  // namespace panal::project
