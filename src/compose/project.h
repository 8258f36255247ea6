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
struct Wish {
  std::vector<std::string> files;      // -f; "-" is standard input
  std::vector<std::string> env_files;  // --env-file
  std::vector<std::string> profiles;   // --profile
  std::vector<std::string> services;   // named on the command line: their profiles are on
  std::string name;                    // -p
  std::string folder;                  // --project-directory
  std::string here;                    // where the command runs
  Variables shell;
  bool keeps_variables = false;  // --no-interpolate
  bool keeps_paths = false;      // --no-path-resolution: as they are written
  bool keeps_env_files = false;  // --no-env-resolution: services name them, and lack what they say
  bool keeps_gaps = false;       // --no-normalize: names and other defaults are left out
  bool keeps_faults = false;     // --no-consistency: what is named need not exist
  bool keeps_unused = false;     // --all-resources: also networks and the like that no service uses
  bool names_stack = false;      // `name` is a stack's, which may have upper-case letters
  Dialect dialect = Dialect::kCompose;
};

/// Returns a file's content; "-" is standard input. Fails with `kNotFound` if the file does not exist, and
/// with `kConflict` if the path is a directory.
using ReadFile = std::function<Result<std::string>(const std::string& path)>;
/// Wraps `read` so that it reads each file once, which standard input and pipes need.
ReadFile with_cache(ReadFile read);

struct Project {
  std::string name;
  std::string folder;
  std::vector<std::string> files;      // whole paths
  std::vector<std::string> env_files;  // whole paths, of those that the command line names
  Variables variables;                 // the shell's and those of .env
  YamlNode model;                      // name, services, networks, volumes, and so on
  YamlNode disabled;                   // services whose profiles are off
  std::vector<std::string> warnings;
  Dialect dialect = Dialect::kCompose;
  /// Services that others depend on with `service_completed_successfully`.
  std::set<std::string> awaited;
  /// The files that `security_opt` names, by the path as written. An error matters only when it is needed.
  std::map<std::string, Result<std::string>> seccomp_profiles;
  /// Variables that every container gets unless its service sets them: the client's proxy settings.
  Variables default_environment;

  /// Of a section such as "services"; an empty map where there is none.
  const YamlNode& section(std::string_view name) const;
};

Result<Project> load_project(const Wish& wish, const ReadFile& read);

/// Names of services, each after those that it depends on.
std::vector<std::string> in_order(const YamlNode& services);
/// Two of those that are named cannot have one `container_name`.
Result<> check_container_names(const YamlNode& services, const std::vector<std::string>& names);

}  // namespace panal::compose
