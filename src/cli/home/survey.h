// What a preparation knows before it loads the project: its containers, its current release and its
// directory.
#pragma once
#include "cli/compose/operations/containers.h"
#include "cli/home/messages.h"
#include "cli/home/project_store.h"

namespace panal::home {

struct HomeSurvey {
  compose::ContainersByService containers;
  std::map<std::string, client::ContainerDetails> details;    // by ID
  std::map<std::string, std::vector<std::string>> file_sets;  // the Compose and env files, by service
  std::vector<std::string> compose_files, env_files;          // those of the newest container
  // These two describe the current release, also if that is at another home.
  std::optional<compose::ReleaseContent> previous;
  std::optional<compose::Project> previous_project;
  FileLedger ledger;
  DirectoryClaim claim;

  std::string directory;           // empty until the sender's upload shows where a new one belongs
  std::string former_directory;    // if it has moved since the containers were created
  bool is_sender_at_home = false;  // Its directory is the project's.

  // Returns the directory above the project's files, which mirrors the root of a repository.
  std::string find_root() const;
  // Whether containers exist, and no release's files describe them: before an adoption, and after its undo.
  bool awaits_files() const { return !containers.empty() && (!previous || previous->containers); }
};

// The first of these is the project's directory:
//
// 1. That of its current release, or else of its containers, unless a sender on this machine has moved it.
// 2. That of a sender on this machine.
// 3. The one that it had before it was removed.
// 4. A new one below `projects_dir`, which the projects of a repository share.
Result<HomeSurvey> survey_home(const compose::Context& ctx, const ProjectStore& store,
                               const std::string& projects_dir, const PrepareRequest& request);

}  // namespace panal::home
