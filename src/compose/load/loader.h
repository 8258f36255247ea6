// Loads a project from its Compose files. The loader performs no I/O of its own; it reads every file through
// the caller's function.
#pragma once
#include <functional>

#include "compose/project.h"

namespace panal::compose {

// The command-line flags and the process environment that affect loading.
struct LoadOptions {
  std::vector<std::string> files;      // -f; "-" is standard input
  std::vector<std::string> env_files;  // --env-file
  std::vector<std::string> profiles;   // --profile
  std::vector<std::string> services;   // services named on the command line enable their profiles
  std::string name;                    // -p
  std::string project_dir;             // --project-directory
  std::string working_dir;
  Variables environment;
  bool skip_interpolation = false;      // --no-interpolate
  bool skip_path_resolution = false;    // --no-path-resolution
  bool skip_env_resolution = false;     // --no-env-resolution
  bool skip_normalization = false;      // --no-normalize
  bool skip_consistency_check = false;  // --no-consistency
  bool keep_unused_resources = false;   // --all-resources
  bool is_stack_name = false;           // skips the validation of `name`, since stacks allow upper case
  bool allows_unknown_home = false;     // without HOME, "~" is the root instead of an error
  Dialect dialect = Dialect::kCompose;
  MergeRules merge_rules = MergeRules::kCompose2;
  // If this is set, only these services' `env_file` entries are read. The other services keep the field.
  std::optional<std::set<std::string>> env_file_services = {};
};

// Returns a file's content; "-" is standard input. Fails with `kNotFound` if the file does not exist, and
// with `kConflict` if the path is a directory.
using ReadFile = std::function<Result<std::string>(const std::string& path)>;
// Wraps `read` so that it reads each file once, which standard input and pipes need.
ReadFile with_cache(ReadFile read);

struct ProjectLocation {
  std::string name, dir;
  std::vector<std::string> files, env_files;
};
// Finds a project without loading it, so its variables and env files need not exist.
Result<ProjectLocation> locate_project(const LoadOptions& options, const ReadFile& read);

// The project keeps a copy of `read` for its reload functions.
Result<Project> load_project(const LoadOptions& options, const ReadFile& read);

}  // namespace panal::compose
