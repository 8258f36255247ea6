// Finds what makes a source likely to be a mistake, whatever its plan does. Some of that fails it, and the
// rest are consequences.
#pragma once
#include "project/home/source_files.h"

namespace panal::project {

struct Candidate {
  const Machine& machine;
  const PrepareRequest& request;
  const HomeState& home;
  const compose::Project& project;
  const Release& release;
  const compose::ProjectPlaces& places;
  SourceFiles& files;
};

// Fails for what is known to fail the deployment, before anything is built. Adds warnings and the missing
// networks.
Result<> check_candidate(const Candidate& candidate, Preparation& out);
// Returns the variables that lose their values. Without a plan, those of an adoption are not known yet.
std::vector<std::string> find_missing_variables(const Candidate& candidate, const Plan* plan);
Result<std::vector<Consequence>> find_consequences(const Candidate& candidate, const Plan& plan);

}  // namespace panal::project
