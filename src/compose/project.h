// Loads a Compose project. The result is one model of all its files: interpolated, merged, in the long syntax
// and with defaults filled in. The loader performs no I/O of its own; it reads every file through the
// caller's function.
#pragma once
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/yaml_tree.h"
#include "compose/load/interpolation.h"
#include "compose/spec/dialect.h"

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
  bool is_stack_name = false;           // stack names may contain upper-case letters
  Dialect dialect = Dialect::kCompose;
};

/// Returns a file's content; "-" is standard input. Fails with `kNotFound` if the file does not exist, and
/// with `kConflict` if the path is a directory.
using ReadFile = std::function<Result<std::string>(const std::string& path)>;
/// Wraps `read` so that it reads each file once, which standard input and pipes need.
ReadFile with_cache(ReadFile read);

struct Project {
  std::string name;
  std::string dir;
  std::vector<std::string> files;      // absolute paths
  std::vector<std::string> env_files;  // absolute paths of the --env-file files
  Variables variables;                 // the process environment and the env files
  YamlNode model;                      // the top-level map: name, services, networks and so on
  YamlNode disabled_services;          // services whose profiles are not enabled
  std::vector<std::string> warnings;
  Dialect dialect = Dialect::kCompose;
  // The services that others depend on with `service_completed_successfully`.
  std::set<std::string> awaited_services;
  // The contents of the seccomp profiles in `security_opt`, by the path as written. A read error is reported
  // only when a container needs the profile.
  std::map<std::string, Result<std::string>> seccomp_profiles;
  /// Variables that every container gets unless its service sets them: the client's proxy settings.
  Variables default_environment;

  // Returns a top-level section such as "services", or an empty map if the project has none.
  const YamlNode& section(std::string_view name) const;
};

Result<Project> load_project(const LoadOptions& options, const ReadFile& read);

// Returns the service names, sorted so that each service follows its dependencies.
std::vector<std::string> dependency_order(const YamlNode& services);
// Fails if two of the named services have the same `container_name`.
Result<> check_container_names(const YamlNode& services, const std::vector<std::string>& names);

}  // namespace panal::compose
