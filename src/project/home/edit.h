// The part of the web UI's sender that runs at home, because only that knows the directory and the flags with
// which the project runs.
#pragma once
#include "project/state/survey.h"

namespace panal::project {

// Portainer keeps a stack's variables in stack.env, and also substitutes them in the Compose file.
void add_stack_env(const Disk& disk, const ProjectEdit& edit, const std::string& directory,
                   std::vector<std::string>& env_files);
// Replaces the request's edit by the source that it stands for: the project's directory, the flags with which
// it runs, and a tree of the edited files.
Result<> apply_edit(const Machine& machine, const Store& store, const HomeState& home,
                    PrepareRequest& request);

// These two return the response to the action `source`: from the directory, or from a release alone.
Result<JsonObject> read_source(const Disk& disk, const HomeState& home, const std::string& project);
JsonObject read_recorded_source(const Release& content);

}  // namespace panal::project
