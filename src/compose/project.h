// A loaded Compose project: one model of all its files, interpolated, merged, in the long syntax and with
// defaults filled in. The model has been validated, so its users need not check types or references.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/yaml_tree.h"
#include "compose/spec/dialect.h"

namespace panal::compose {

using Variables = std::map<std::string, std::string>;

struct Project {
  std::string name;
  std::string dir;
  std::vector<std::string> files;      // absolute paths, or "-" for standard input
  std::vector<std::string> env_files;  // absolute paths of the --env-file files
  Variables variables;                 // the process environment and the env files
  Variables included_values;           // see included_value_key()
  YamlNode model;                      // the top-level map: name, services, networks and so on
  YamlNode disabled_services;          // services whose profiles are not enabled
  std::vector<std::string> warnings;
  std::set<std::string> unset_variables;  // those that the files refer to without a default
  Dialect dialect = Dialect::kCompose;
  // The services that others depend on with `service_completed_successfully`. A stack deploys them as jobs,
  // unless they set `deploy.mode` or ask for restarts.
  std::set<std::string> awaited_services;
  // The contents of the seccomp profiles in `security_opt`, by the path as written. A read error is reported
  // only when a container needs the profile.
  std::map<std::string, Result<std::string>> seccomp_profiles;
  // Variables that every container gets unless its service sets them: the client's proxy settings.
  Variables default_environment;
  // Loads the same file contents by other merge rules, and returns the `services` section. The function is
  // unset if the project was not loaded from files.
  std::function<Result<YamlNode>(MergeRules)> reload_services;
  // Loads the same file contents again, with these services as `LoadOptions::env_file_services`.
  std::function<Result<Project>(std::set<std::string>)> reload_with_env_files;

  // Returns a top-level section such as "services", or an empty map if the project has none.
  const YamlNode& section(std::string_view name) const;
  // Returns null if the service is undefined or disabled.
  const YamlNode* find_service(std::string_view name) const;
  // Whether the files define the service, even in a profile that is not enabled. The containers of any other
  // service are orphans.
  bool defines_service(std::string_view name) const;
  // Returns "" if the variable is not set.
  std::string variable(const std::string& variable_name) const;
  // Whether a setting such as COMPOSE_REMOVE_ORPHANS is turned on, in the environment or in an env file.
  bool is_variable_true(const std::string& variable_name) const;
  // Returns the value of the variable that a secret or config names with `environment`, if it is set.
  std::optional<std::string> environment_value(std::string_view section_name, const std::string& key) const;
};

// The env files of an `include` entry apply only to its own secrets and configs. Their values are therefore
// stored under a key that names the secret or config as well as its variable.
std::string included_value_key(std::string_view section, const std::string& key, const YamlNode& definition);

// Returns the directory that "~" stands for, or an empty string if none is known.
std::string home_dir_of(const Variables& variables);
// Fails if two of the named services have the same `container_name`.
Result<> check_container_names(const YamlNode& services, const std::vector<std::string>& names);

}  // namespace panal::compose
