// A synchronous stand-in for the senders. It makes a source, repeats the preparation until the home has all
// that it needs, and puts the home's questions to the person.
#pragma once
#include "sim/lifetimes/leader.h"

namespace panal::lifetime_sim {

enum class Via { kHome, kLaptop, kLaptopWithGit, kFollowedGit, kBrowser };
enum class Answer { kAgrees, kOnlyYesFlag, kDeclines };

struct DeployCommand {
  Via via = Via::kHome;
  std::string project = kProjectName;
  std::string directory = {};  // on the sender's machine
  std::string chosen_directory = {};
  bool pulls = false, is_dry_run = false, tracks_env = false;
  std::optional<std::string> token = {};   // for --env; empty for --env-rm
  Texts edits = {};                        // of the browser, by relative path
  std::optional<HomeRelease> target = {};  // of a rollback
  Answer answer = Answer::kAgrees;
  bool skips_checkpoint = false, returns_data = false;
};

// Returns the regular files and links that the sender offers, by relative path.
InodesByPath list_offered_files(World& world, const DeployCommand& command);
// The outcome is kRefused, with an error or open questions, unless the plan can be carried out.
Outcome prepare(World& world, const Leader& leader, const DeployCommand& command);
Outcome send(World& world, Leader& leader, const DeployCommand& command);

}  // namespace panal::lifetime_sim
