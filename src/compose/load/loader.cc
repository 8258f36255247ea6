// Runs the stages of loading a project: file discovery, naming, merging and finalization.
#include "compose/load/loader.h"

#include <algorithm>
#include <memory>

#include "base/text.h"
#include "compose/dependencies.h"
#include "compose/load/discovery.h"
#include "compose/load/finalize.h"
#include "compose/normalize/merge.h"
#include "compose/spec/map_index.h"
#include "compose/spec/scalars.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// Returns the top-level `name` of the last file that has one. It is needed before the files are loaded,
// because they can refer to COMPOSE_PROJECT_NAME.
Result<std::string> find_declared_name(const ProjectFiles& files, const ReadFile& read) {
  std::string name;
  SourceFiles ignored;
  const VariableLookup lookup = make_lookup(files.variables, ignored);
  for (const std::string& path : files.files) {
    const auto text = read_normalized_text(read, path);
    // A file without the word is not parsed. load_files() reports a file that cannot be read.
    if (!text || !text->contains("name")) continue;
    const auto documents = parse_yaml_tree(*text);
    if (!documents) continue;  // load_files() reports the error
    for (const YamlNode& document : *documents) {
      const std::string declared = document.text_of("name");
      const auto interpolated = interpolate(declared, lookup);
      if (!declared.empty() && !interpolated)
        return fail(Code::kInvalid, path + ": name: " + interpolated.error().message);
      if (!declared.empty()) name = *interpolated;
    }
  }
  return name;
}

// Returns the first name that is set: -p, COMPOSE_PROJECT_NAME, the `name` in the files, or the name of the
// project directory.
Result<std::string> resolve_project_name(const LoadOptions& options, const ProjectFiles& files,
                                         const ReadFile& read) {
  const auto variable = files.variables.find("COMPOSE_PROJECT_NAME");
  if (!options.name.empty())
    return options.is_stack_name ? options.name : validate_project_name(options.name);
  if (variable != files.variables.end() && !variable->second.empty())
    return validate_project_name(variable->second);
  TRY(const std::string declared, find_declared_name(files, read));
  std::string name = normalize_project_name(declared.empty() ? base_name(files.dir) : declared);
  if (name.empty())
    return fail(Code::kInvalid,
                "project name must not be empty: pass -p NAME, or set \"name\" in the Compose file");
  return name;
}

// Returns the profiles from --profile, or else from COMPOSE_PROFILES. Without a selection, the profile with
// the empty name is enabled, so `profiles: ["${P:-}"]` runs the service.
std::vector<std::string> enabled_profiles(const LoadOptions& options, const Variables& variables) {
  if (!options.profiles.empty()) return options.profiles;
  const auto listed = variables.find("COMPOSE_PROFILES");
  if (listed == variables.end() || listed->second.empty()) return {""};
  std::vector<std::string> out;
  for (const std::string& name : split(listed->second, ',')) out.emplace_back(trim(name));
  return out;
}

// Sets `platform` from DOCKER_DEFAULT_PLATFORM in each service that has `build` and no platform. Docker
// Compose does the same, and the config hash includes the result.
void apply_default_platform(YamlNode& model, const Variables& variables) {
  const auto platform = variables.find("DOCKER_DEFAULT_PLATFORM");
  YamlNode* services = model.find("services");
  if (platform == variables.end() || !services) return;
  for (YamlEntry& service : services->entries) {
    if (service.value.find("build") && service.value.text_of("platform").empty())
      service.value.at("platform") = YamlNode::string(platform->second);
  }
}

// Returns the services that others depend on with `service_completed_successfully`.
std::set<std::string> find_awaited_services(const YamlNode& services) {
  std::set<std::string> out;
  for (const YamlEntry& service : services.entries) {
    for (const Dependency& dependency : dependencies_of(service.value))
      if (dependency.condition == Condition::kCompleted) out.insert(dependency.service);
  }
  return out;
}

// Reads the files that `security_opt` names into `project.seccomp_profiles`. A read error is stored as the
// profile's result, and is reported only when a container needs the profile.
void read_seccomp_profiles(Project& project, const NormalizeContext& paths, const ReadFile& read,
                           const SourceFiles& sources) {
  for (const YamlEntry& service : project.section("services").entries) {
    for (const YamlNode& item : field_or_empty(service.value, "security_opt").items) {
      const SecurityOption option(item.text);
      if (!option.names_seccomp_file() || project.seccomp_profiles.contains(option.value)) continue;
      const auto path = sources.resolve(item.mark, paths.base_dir, option.value, paths.home_dir);
      project.seccomp_profiles.emplace(option.value, path ? read_utf8_text(read, *path) : path);
    }
  }
}

// Turns the merged files into the final model.
Result<> finalize_model(Project& project, const LoadOptions& options, const ReadFile& read,
                        SourceFiles& sources) {
  YamlNode& model = project.model;

  const NormalizeContext paths{.base_dir = project.dir,
                               .home_dir = home_dir_of(project.variables),
                               .skip_interpolation = options.skip_interpolation,
                               .skip_path_resolution = options.skip_path_resolution,
                               .dialect = options.dialect,
                               .merge_rules = options.merge_rules};
  const bool is_stack = options.dialect == Dialect::kStack;
  // The values tagged `!reset` have served their purpose in the merge.
  drop_resets(model);
  TRYV(normalize_object(model, kFileSchema, "", paths, sources));
  model.at("name") = YamlNode::string(project.name);
  TRY(project.disabled_services,
      extract_disabled_services(model, enabled_profiles(options, project.variables), options.services));
  fill_required_defaults(model);
  if (is_stack && !options.skip_consistency_check) drop_unknown_dependencies(model, sources);
  if (!options.skip_normalization) TRYV(fill_defaults(model, project.name, paths, sources));
  if (!is_stack && !options.skip_normalization) apply_default_platform(model, project.variables);
  if (!options.skip_consistency_check)
    TRYV(check_consistency(model, project.disabled_services, options.dialect, sources));
  const EnvContext env_context{
      project.variables, project.dir,
      options.skip_env_resolution ? std::optional(std::set<std::string>()) : options.env_file_services,
      options.dialect};
  if (!options.skip_interpolation) TRYV(resolve_environment(model, env_context, read, sources));
  if (!options.keep_unused_resources) drop_unused(model, options.dialect, read);
  // Normalize again to sort the fields that the steps above have added.
  TRYV(normalize_object(model, kFileSchema, "", paths, sources));
  omit_empty_fields(model, kFileSchema);
  project.awaited_services = find_awaited_services(project.section("services"));
  if (!is_stack) read_seccomp_profiles(project, paths, read, sources);
  return {};
}

}  // namespace

ReadFile with_cache(ReadFile read) {
  const auto cache = std::make_shared<std::map<std::string, Result<std::string>>>();
  return [cache, read = std::move(read)](const std::string& path) {
    const auto found = cache->find(path);
    return found != cache->end() ? found->second : cache->emplace(path, read(path)).first->second;
  };
}

Result<ProjectLocation> locate_project(const LoadOptions& options, const ReadFile& read) {
  const ReadFile read_once = with_cache(read);
  TRY(const ProjectFiles files, discover_project_files(options, read_once));
  TRY(std::string name, resolve_project_name(options, files, read_once));
  return ProjectLocation{std::move(name), files.dir, files.files, files.env_files};
}

Result<Project> load_project(const LoadOptions& options, const ReadFile& read) {
  const ReadFile read_once = with_cache(read);
  TRY(ProjectFiles files, discover_project_files(options, read_once));
  Project out;
  TRY(out.name, resolve_project_name(options, files, read_once));
  out.dir = files.dir;
  out.files = files.files;
  out.env_files = files.env_files;
  out.variables = files.variables;
  out.variables["COMPOSE_PROJECT_NAME"] = out.name;
  out.dialect = options.dialect;

  SourceFiles sources(options.allows_unknown_home);
  for (const std::string& warning : files.warnings) sources.warn(warning);
  const LoadScope scope{
      out.dir,         out.variables,       options.skip_interpolation, options.skip_path_resolution,
      options.dialect, options.merge_rules, &out.included_values,       options.is_stack_name};
  TRY(out.model, load_files(out.files, scope, read_once, sources));
  TRYV(finalize_model(out, options, read_once, sources));
  out.warnings = sources.warnings();
  out.unset_variables = sources.unset_variables();
  // The services under other merge rules give the config hashes that other tools and earlier releases wrote,
  // so that their containers are not recreated.
  out.reload_services = [options, read_once](MergeRules rules) -> Result<YamlNode> {
    LoadOptions other_options = options;
    other_options.merge_rules = rules;
    TRY(const Project other, load_project(other_options, read_once));
    return other.section("services");
  };
  out.reload_with_env_files = [options, read_once](std::set<std::string> services) {
    LoadOptions other_options = options;
    other_options.env_file_services = std::move(services);
    return load_project(other_options, read_once);
  };
  return out;
}

}  // namespace panal::compose
