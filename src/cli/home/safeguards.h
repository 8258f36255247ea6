// Finds what makes a deployment likely to be a mistake. Some of that fails it, and a person has to confirm
// the rest.
#pragma once
#include "cli/home/sent_files.h"
#include "cli/home/survey.h"

namespace panal::home {

struct Candidate {
  const PrepareRequest& request;
  const HomeSurvey& survey;
  const compose::Project& project;
  const compose::ReleaseContent& content;
  const compose::ProjectPlaces& places;
  const SentFiles* sent;  // null if the sender is at home
};

// Returns the variables that have become unset.
std::vector<std::string> find_missing_variables(const Candidate& candidate);
// Fails for such a variable, for a change that would leave data behind, and for a port in
// use.
Result<> check_candidate(const compose::Context& ctx, const Candidate& candidate);
// Fails if a relative mount leaves the root, and `needs_repository` says that it cannot do without that.
Result<> check_mounts_stay_in_root(const compose::ProjectInputs& inputs, const std::string& directory,
                                   const std::string& root,
                                   const std::function<bool(const std::string& source)>& needs_repository);
// Each is a statement, to which the user responds with yes or no.
Result<std::vector<std::string>> find_questions(const compose::Context& ctx, const Candidate& candidate);
// Returns more, once it is known what happens to the containers.
Result<std::vector<std::string>> find_adoption_questions(const compose::Context& ctx,
                                                         const Candidate& candidate,
                                                         const std::vector<ContainerChange>& changes);

}  // namespace panal::home
