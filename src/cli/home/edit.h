// Lets a sender without a copy of the project read and change the files in its directory.
#pragma once
#include "cli/home/survey.h"

namespace panal::home {

// Whether the edit supplies the files for existing containers. They may differ from those that have started
// them.
bool adopts_with_files(const HomeSurvey& survey, const PrepareRequest& request);
// Portainer keeps a stack's variables in stack.env, and also substitutes them in the Compose file.
void add_stack_env(const ProjectEdit& edit, const std::string& directory,
                   std::vector<std::string>& env_files);
// Adds what a sender with a copy would have: the flags with which the project runs, and an upload of the
// edited files. Without such files, the sender counts as being at home.
Result<> complete_edit(HomeSurvey& survey, PrepareRequest& request);
// Returns a question for each file that is not the version from which its edit has started.
std::vector<std::string> find_edit_conflicts(const HomeSurvey& survey, const ProjectEdit& edit);

// These two return the response to the action `source`: from the directory, or from a release alone.
Result<JsonObject> read_source(const HomeSurvey& survey, const std::string& project);
JsonObject read_recorded_source(const compose::ReleaseContent& content);

}  // namespace panal::home
