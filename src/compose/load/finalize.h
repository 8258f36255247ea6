// The steps that turn the merged files into the final model: defaults, container environments, profiles and
// consistency checks. load_project() decides which steps run and in which order.
#pragma once
#include "compose/load/file_loader.h"
#include "compose/load/loader.h"

namespace panal::compose {

// The inputs for resolving `env_file`, `label_file` and variables that have no value.
struct EnvContext {
  const Variables& variables;
  const std::string& dir;                                  // base of relative paths
  std::optional<std::set<std::string>> env_file_services;  // whose `env_file` is read; nullopt selects all
  Dialect dialect = Dialect::kCompose;
};
// Reads each service's `env_file` and `label_file` into `environment` and `labels`. A variable without a
// value takes it from `context.variables`. So does a build argument, which is removed if it still has none.
Result<> resolve_environment(YamlNode& model, const EnvContext& context, const ReadFile& read,
                             SourceFiles& sources);
// Reads `env_file` into `environment` for the services of one file that is not merged yet. `docker stack
// deploy` resolves the environment of each file before it merges the files, so a later `env_file` overrides
// an earlier `environment`. A service with `profiles`, or with a tag such as `!reset` on either field, is
// left to resolve_environment().
Result<> resolve_stack_environment(YamlNode& document, const EnvContext& context, const ReadFile& read,
                                   SourceFiles& sources);

// Fills in the defaults that apply even with --no-normalize, such as the build context and the condition of a
// dependency.
void fill_required_defaults(YamlNode& model);

// Fills in resource names, the default network, implicit dependencies and other defaults. Fails if a legacy
// field such as `mem_limit` contradicts its counterpart in `deploy`.
Result<> fill_defaults(YamlNode& model, const std::string& project, const NormalizeContext& paths,
                       SourceFiles& sources);

// Removes the services whose profiles are not enabled from the model and returns them. A service in
// `named_services` enables its own profiles.
Result<YamlNode> extract_disabled_services(YamlNode& model, const std::vector<std::string>& profiles,
                                           const std::vector<std::string>& named_services);

// Removes, with a warning, each `service_started` dependency on a service that the stack lacks. `docker stack
// deploy` ignores `depends_on`, so it accepts such files.
void drop_unknown_dependencies(YamlNode& model, SourceFiles& sources);

// Fails on contradictory fields, references to undefined resources and dependency cycles. `disabled` holds
// the services from extract_disabled_services(), on which others may still depend.
Result<> check_consistency(const YamlNode& model, const YamlNode& disabled, Dialect dialect,
                           const SourceFiles& sources);

// Removes the networks, volumes, secrets and configs that no service uses. A stack keeps the secrets and
// configs that have a readable file, because `docker stack deploy` creates them.
void drop_unused(YamlNode& model, Dialect dialect, const ReadFile& read);

}  // namespace panal::compose
