#include "compose/project.h"

#include <algorithm>
#include <memory>

#include "base/text.h"
#include "compose/load/dependency_order.h"
#include "compose/load/discovery.h"
#include "compose/load/finalize.h"
#include "compose/normalize/merge.h"
#include "compose/spec/scalars.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

std::string last_part(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// The name is needed before the files are read, since they may ask for it.
Result<std::string> name_in_files(const Surroundings& surroundings, const ReadFile& read) {
  std::string name;
  Sources ignored;
  const Lookup lookup = lookup_in(surroundings.variables, ignored);
  for (const std::string& path : surroundings.files) {
    const auto text = read_lines(read, path);
    if (!text || !text->contains("name")) continue;
    const auto documents = parse_yaml_tree(*text);
    if (!documents) continue;  // said when the file is loaded
    for (const YamlNode& document : *documents) {
      const std::string own = document.text_of("name");
      const auto filled = with_variables(own, lookup);
      if (!own.empty() && !filled) return fail(Code::kInvalid, path + ": name: " + filled.error().message);
      if (!own.empty()) name = *filled;
    }
  }
  return name;
}

Result<std::string> project_name(const Wish& wish, const Surroundings& surroundings, const ReadFile& read) {
  const auto variable = surroundings.variables.find("COMPOSE_PROJECT_NAME");
  if (!wish.name.empty()) return wish.names_stack ? wish.name : given_project_name(wish.name);
  if (variable != surroundings.variables.end() && !variable->second.empty())
    return given_project_name(variable->second);
  TRY(const std::string own, name_in_files(surroundings, read));
  const std::string name = fitting_project_name(own.empty() ? last_part(surroundings.folder) : own);
  if (name.empty())
    return fail(Code::kInvalid,
                "project name must not be empty: pass -p NAME, or set \"name\" in the Compose file");
  return name;
}

// Without a selection, the profile with the empty name is enabled, so `profiles: ["${P:-}"]` runs the
// service.
std::vector<std::string> wanted_profiles(const Wish& wish, const Variables& variables) {
  if (!wish.profiles.empty()) return wish.profiles;
  const auto listed = variables.find("COMPOSE_PROFILES");
  if (listed == variables.end() || listed->second.empty()) return {""};
  std::vector<std::string> out;
  for (const std::string& name : split(listed->second, ',')) out.emplace_back(trim(name));
  return out;
}

// Docker Compose applies the variable to the services that it can build, and hashes the result.
void apply_default_platform(YamlNode& model, const Variables& variables) {
  const auto platform = variables.find("DOCKER_DEFAULT_PLATFORM");
  YamlNode* services = model.find("services");
  if (platform == variables.end() || !services) return;
  for (YamlEntry& service : services->entries) {
    if (service.value.find("build") && service.value.text_of("platform").empty())
      service.value.at("platform") = YamlNode::of(platform->second);
  }
}

std::set<std::string> awaited_services(const YamlNode& services) {
  std::set<std::string> out;
  for (const YamlEntry& service : services.entries) {
    const YamlNode* all = service.value.find("depends_on");
    if (!all) continue;
    for (const YamlEntry& dependency : all->entries) {
      if (dependency.value.text_of("condition") == "service_completed_successfully")
        out.insert(dependency.key);
    }
  }
  return out;
}

void read_seccomp_profiles(Project& project, const Folders& folders, const ReadFile& read) {
  for (const YamlEntry& service : project.section("services").entries) {
    const YamlNode* all = service.value.find("security_opt");
    if (!all) continue;
    for (const YamlNode& item : all->items) {
      const SecurityOption option(item.text);
      if (!option.names_seccomp_file() || project.seccomp_profiles.contains(option.value)) continue;
      project.seccomp_profiles.emplace(option.value,
                                       read_text(read, whole_path(folders.here, option.value, folders.home)));
    }
  }
}

// Turns the merged files into the final model.
Result<> finish(Project& project, const Wish& wish, const ReadFile& read, Sources& sources) {
  YamlNode& model = project.model;
  const auto home = project.variables.find("HOME");
  const Folders folders{.here = project.folder,
                        .home = home == project.variables.end() ? "/" : home->second,
                        .keeps_variables = wish.keeps_variables,
                        .keeps_paths = wish.keeps_paths,
                        .dialect = wish.dialect};
  const bool is_stack = wish.dialect == Dialect::kStack;
  drop_resets(model);
  TRYV(shape_object(model, kFile, "", folders, sources));
  model.at("name") = YamlNode::of(project.name);
  TRY(project.disabled, take_disabled(model, wanted_profiles(wish, project.variables), wish.services));
  complete(model);
  if (is_stack && !wish.keeps_faults) drop_unknown_dependencies(model, sources);
  if (!wish.keeps_gaps) TRYV(fill_defaults(model, project.name, folders, sources));
  if (!is_stack && !wish.keeps_gaps) apply_default_platform(model, project.variables);
  if (!wish.keeps_faults) TRYV(check_consistency(model, project.disabled, wish.dialect, sources));
  const Surrounding around{project.variables, project.folder, wish.keeps_env_files, wish.dialect};
  if (!wish.keeps_variables) TRYV(fill_environment(model, around, read, sources));
  if (!wish.keeps_unused) drop_unused(model, wish.dialect, read);
  TRYV(shape_object(model, kFile, "", folders, sources));
  drop_blank(model, kFile);
  project.awaited = awaited_services(project.section("services"));
  if (!is_stack) read_seccomp_profiles(project, folders, read);
  return {};
}

}  // namespace

ReadFile with_cache(ReadFile read) {
  const auto cache = std::make_shared<std::map<std::string, Result<std::string>>>();
  return [cache, read = std::move(read)](const std::string& path) {
    const auto there = cache->find(path);
    return there != cache->end() ? there->second : cache->emplace(path, read(path)).first->second;
  };
}

const YamlNode& Project::section(std::string_view name) const {
  static const YamlNode kNone = YamlNode::map();
  const YamlNode* there = model.find(name);
  return there ? *there : kNone;
}

Result<Project> load_project(const Wish& wish, const ReadFile& read) {
  const ReadFile read_once = with_cache(read);
  TRY(Surroundings found, find_surroundings(wish, read_once));
  Project out;
  TRY(out.name, project_name(wish, found, read_once));
  out.folder = found.folder;
  out.files = found.files;
  out.env_files = found.env_files;
  out.variables = found.variables;
  out.variables["COMPOSE_PROJECT_NAME"] = out.name;
  out.dialect = wish.dialect;

  Sources sources;
  for (const std::string& warning : found.warnings) sources.warn(warning);
  const Scope scope{out.folder, out.variables, wish.keeps_variables, wish.keeps_paths, wish.dialect};
  TRY(out.model, load_files(out.files, scope, read_once, sources));
  TRYV(finish(out, wish, read_once, sources));
  out.warnings = sources.warnings();
  return out;
}

std::vector<std::string> in_order(const YamlNode& services) {
  return order_services(services, DependencyEdges::kAll).names;
}

}  // namespace panal::compose
