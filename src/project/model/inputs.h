// All that the loader has read for a project, so that any machine can load the same project again. This code
// does no I/O of its own.
#pragma once
#include "base/json.h"
#include "compose/load/loader.h"

namespace panal::compose {

struct ProjectInputs {
  std::string name = {}, working_dir = {};
  std::vector<std::string> files = {}, env_files = {}, profiles = {};  // as the flags give them
  Variables environment = {};
  Variables default_environment = {};                // see Project
  std::map<std::string, std::string> contents = {};  // in base64, by absolute path

  LoadOptions load_options() const;
};

// Loads the project, and fills in `inputs.contents`. Of `inputs.environment`, it keeps only the variables
// that change the project.
Result<Project> record_project(ProjectInputs& inputs, const ReadFile& read);
ReadFile make_recorded_reader(const ProjectInputs& inputs);
Result<Project> load_recorded_project(const ProjectInputs& inputs);
// Whether both give the same containers.
bool is_same_project(const Project& a, const Project& b);

template <class A>
void fields(A& a, ProjectInputs& inputs) {
  a("Name", inputs.name);
  a("WorkingDir", inputs.working_dir);
  a.opt("Files", inputs.files);
  a.opt("EnvFiles", inputs.env_files);
  a.opt("Profiles", inputs.profiles);
  a.opt("Environment", inputs.environment);
  a.opt("DefaultEnvironment", inputs.default_environment);
  a.opt("Contents", inputs.contents);
}

}  // namespace panal::compose
