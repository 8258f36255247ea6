// What a model needs after all files are together: defaults, variables of containers, profiles, and that all
// that is named exists.
#pragma once
#include "compose/load/file_loader.h"

namespace panal::compose {

/// `env_file` and `label_file` are read into the services; variables without a value get the surroundings'.
struct EnvContext {
  const Variables& variables;
  const std::string& dir;  // where relative paths begin
  bool skip_env_resolution = false;
  Dialect dialect = Dialect::kCompose;
};
Result<> resolve_environment(YamlNode& model, const EnvContext& context, const ReadFile& read,
                             SourceFiles& sources);
/// `docker stack deploy` resolves the environment of each file before it merges the files, so a later
/// `env_file` overrides an earlier `environment`.
Result<> resolve_stack_environment(YamlNode& document, const EnvContext& context, const ReadFile& read,
                                   SourceFiles& sources);

/// What long forms may leave out.
void fill_required_defaults(YamlNode& model);

/// Names of networks and the like, dependencies that follow from shared namespaces, and other defaults.
Result<> fill_defaults(YamlNode& model, const std::string& project, const PathContext& paths,
                       SourceFiles& sources);

/// Moves services whose profiles are off to the result. `named`: those of the command line.
Result<YamlNode> extract_disabled_services(YamlNode& model, const std::vector<std::string>& profiles,
                                           const std::vector<std::string>& named_services);

/// Removes the dependencies that cannot order a deployment, since `docker stack deploy` ignores `depends_on`.
void drop_unknown_dependencies(YamlNode& model, SourceFiles& sources);

Result<> check_consistency(const YamlNode& model, const YamlNode& disabled, Dialect dialect,
                           const SourceFiles& sources);

/// Removes the networks, volumes, secrets and configs that no service uses. A stack keeps the secrets and
/// configs that have a readable file, because `docker stack deploy` creates them.
void drop_unused(YamlNode& model, Dialect dialect, const ReadFile& read);

}  // namespace panal::compose
