// Loads a stack by Docker's stack rules, and compares the result with two other readings that users may
// expect: by Compose's rules, and without `.env`, which `docker stack deploy` does not read. The warnings
// name fields and variables but never values, which may be passwords.
#include <algorithm>

#include "compose/normalize/merge.h"
#include "compose/plan/convert.h"
#include "compose/plan/requests.h"
#include "compose/spec/map_index.h"
#include "compose/stack/diff.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

constexpr size_t kMaxListedNames = 10;

std::string format_name_list(std::vector<std::string> names) {
  if (names.size() <= kMaxListedNames) return join(names, ", ");
  const size_t omitted = names.size() - kMaxListedNames;
  names.resize(kMaxListedNames);
  return join(names, ", ") + " and " + std::to_string(omitted) + " more";
}

// Returns an empty ID for every secret and config, so that service specs can be built without a swarm.
StackIds placeholder_ids(const Project& project) {
  StackIds ids;
  for (const YamlEntry& secret : project.section("secrets").entries)
    ids.secrets[secret.value.text_of("name")];
  for (const YamlEntry& config : project.section("configs").entries)
    ids.configs[config.value.text_of("name")];
  return ids;
}

// Returns the names of the variables that only one service sets, or that have different values.
std::set<std::string> differing_variables(const YamlNode& a, const YamlNode& b) {
  // The keys are "NAME=VALUE" entries, so an entry that both services share is counted twice.
  std::map<std::string, int> counts;
  for (const YamlNode* service : {&a, &b}) {
    for (const Json& variable : to_env_list(service->find("environment"))) ++counts[str(variable)];
  }
  std::set<std::string> names;
  for (const auto& [variable, count] : counts) {
    if (count == 1) names.insert(variable.substr(0, variable.find('=')));
  }
  return names;
}

// Appends to `paths` each field, such as "services.web.command", for which the two projects give different
// service specs. Environment variables are listed by name.
void compare_services(const Project& stack, const Project& other, std::vector<std::string>& paths) {
  const StackIds stack_ids = placeholder_ids(stack);
  const StackIds other_ids = placeholder_ids(other);
  for (const YamlEntry& service : stack.section("services").entries) {
    const YamlNode* counterpart = find_sorted(other.section("services"), service.key);
    if (!counterpart || has_same_content(*counterpart, service.value)) continue;
    const auto a = make_stack_service_request(stack, stack.name, service.key,
                                              service_image(stack, service.key), stack_ids);
    const auto b = make_stack_service_request(other, stack.name, service.key,
                                              service_image(other, service.key), other_ids);
    if (!a || !b) continue;  // the deployment reports the error
    const std::string prefix = "services." + service.key + ".";
    for (const FieldChange& difference : diff_service_specs(a->body(), b->body())) {
      if (difference.field == "environment") {
        for (const std::string& name : differing_variables(service.value, *counterpart))
          paths.push_back(prefix + "environment." + name);
      } else if (difference.field != "networks" || !counterpart->find("network_mode")) {
        // A difference that comes from network_mode is skipped, because that field has its own warning.
        paths.push_back(prefix + difference.field);
      }
    }
  }
}

// Returns the fields whose values differ between two readings of the same files.
std::vector<std::string> differing_fields(const Project& stack, Project other) {
  other.dialect = stack.dialect;  // the options that a stack ignores have their own warnings
  std::vector<std::string> paths;
  compare_services(stack, other, paths);
  for (const std::string section : {"networks", "volumes", "secrets", "configs"}) {
    for (const YamlEntry& entry : stack.section(section).entries) {
      const YamlNode* counterpart = find_sorted(other.section(section), entry.key);
      if (counterpart && !has_same_content(*counterpart, entry.value))
        paths.push_back(section + "." + entry.key);
    }
  }
  return paths;
}

// Loads the files again without `.env`, and adds a warning to `stack` that lists the fields that change.
void warn_about_dot_env(Project& stack, LoadOptions options, const ReadFile& read) {
  const auto is_from_file = [&](const auto& variable) {
    // The loader sets COMPOSE_PROJECT_NAME itself.
    return variable.first != "COMPOSE_PROJECT_NAME" && !options.environment.contains(variable.first);
  };
  // There is nothing to warn about if the user named the env files, or if `.env` set no variable.
  if (!stack.env_files.empty() || std::ranges::none_of(stack.variables, is_from_file)) return;
  options.environment["COMPOSE_DISABLE_ENV_FILE"] = "true";
  auto without = load_project(options, read);
  if (!without) return;
  const std::vector<std::string> paths = differing_fields(stack, std::move(*without));
  if (paths.empty()) return;
  stack.warnings.push_back("Using values from .env, which docker stack deploy does not read, for " +
                           format_name_list(paths) +
                           ". Pass --env-file .env to confirm this, or set COMPOSE_DISABLE_ENV_FILE=1");
}

}  // namespace

Result<Project> load_stack(LoadOptions options, const ReadFile& read) {
  const ReadFile read_once = with_cache(read);
  options.is_stack_name = true;
  LoadOptions compose_options = options;
  compose_options.dialect = Dialect::kCompose;
  options.dialect = Dialect::kStack;
  auto stack = load_project(options, read_once);
  // Files that exceed the expansion limit are not loaded a second time.
  if (!stack && stack.error().code == Code::kTooLarge) return stack;
  auto compose = load_project(compose_options, read_once);
  // If both readings fail, the error of the stack rules is reported.
  if (!stack && !compose) return stack;
  if (!stack) {
    compose->warnings.push_back(
        "Using Compose's rules, because the rules of docker stack deploy reject the files: " +
        stack.error().message);
    return compose;
  }
  // The comparison builds service specs, which need a complete model.
  if (options.skip_interpolation) return stack;
  if (std::exchange(options.skip_normalization, false)) {
    if (options.name.empty()) options.name = "stack";
    if (auto complete = load_stack(options, read_once)) stack->warnings = std::move(complete->warnings);
    return stack;
  }
  const auto paths = compose ? differing_fields(*stack, std::move(*compose)) : std::vector<std::string>();
  if (!paths.empty())
    stack->warnings.push_back(
        "Using the rules of docker stack deploy; Compose's rules give different values for " +
        format_name_list(paths));
  warn_about_dot_env(*stack, options, read_once);
  return stack;
}

}  // namespace panal::compose
