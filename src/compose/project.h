// A compose project: what its files say together, in long form, with all defaults.
#pragma once
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/yaml_tree.h"
#include "compose/load/interpolation.h"
#include "compose/spec/dialect.h"

namespace panal::compose {

/// What the command line and its surroundings say about a project.
struct LoadOptions {
  std::vector<std::string> files;      // -f; "-" is standard input
  std::vector<std::string> env_files;  // --env-file
  std::vector<std::string> profiles;   // --profile
  std::vector<std::string> services;   // named on the command line: their profiles are on
  std::string name;                    // -p
  std::string project_dir;             // --project-directory
  std::string working_dir;             // where the command runs
  Variables environment;
  bool skip_interpolation = false;      // --no-interpolate
  bool skip_path_resolution = false;    // --no-path-resolution: as they are written
  bool skip_env_resolution = false;     // --no-env-resolution: services name them, and lack what they say
  bool skip_normalization = false;      // --no-normalize: names and other defaults are left out
  bool skip_consistency_check = false;  // --no-consistency: what is named need not exist
  bool keep_unused_resources = false;   // --all-resources: also networks and the like that no service uses
  bool is_stack_name = false;           // `name` is a stack's, which may have upper-case letters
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
  std::vector<std::string> files;      // whole paths
  std::vector<std::string> env_files;  // whole paths, of those that the command line names
  Variables variables;                 // the shell's and those of .env
  YamlNode model;                      // name, services, networks, volumes, and so on
  YamlNode disabled_services;          // services whose profiles are off
  std::vector<std::string> warnings;
  Dialect dialect = Dialect::kCompose;
  /// Services that others depend on with `service_completed_successfully`.
  std::set<std::string> awaited_services;
  /// The files that `security_opt` names, by the path as written. An error matters only when it is needed.
  std::map<std::string, Result<std::string>> seccomp_profiles;
  /// Variables that every container gets unless its service sets them: the client's proxy settings.
  Variables default_environment;

  /// Of a section such as "services"; an empty map where there is none.
  const YamlNode& section(std::string_view name) const;
};

Result<Project> load_project(const LoadOptions& options, const ReadFile& read);

/// Names of services, each after those that it depends on.
std::vector<std::string> dependency_order(const YamlNode& services);
/// Two of those that are named cannot have one `container_name`.
Result<> check_container_names(const YamlNode& services, const std::vector<std::string>& names);

}  // namespace panal::compose
