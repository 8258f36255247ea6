#include "cli/git/project.h"

#include <algorithm>

#include "base/path.h"
#include "compose/load/discovery.h"

namespace panal::git {

deploy::ProjectOptions make_project_options(deploy::Checkout& checkout, const std::string& directory,
                                            const GitDeployOptions& options) {
  deploy::ProjectOptions project{.load = {.files = options.files,
                                          .env_files = options.env_files,
                                          .profiles = options.profiles,
                                          .name = options.name,
                                          .working_dir = clean_absolute_path(checkout.root + "/" + directory),
                                          .environment = options.variables},
                                 .has_no_home = options.has_no_home,
                                 .checkout = &checkout,
                                 .home = options.home};
  project.load.environment.emplace("PWD", project.load.working_dir);
  if (options.has_no_home) return project;
  project.set_variables = options.variables;
  project.removed_variables = options.removed_variables;
  project.takes_checkpoints = options.takes_checkpoints;
  return project;
}

// Locates the project as if its directory were at `alias`.
static Result<compose::ProjectLocation> locate_as(compose::LoadOptions load, const std::string& alias) {
  const std::string directory = std::exchange(load.working_dir, alias);
  return compose::locate_project(load, [&](const std::string& requested) {
    const std::string path =
        is_within(requested, alias) ? directory + requested.substr(alias.size()) : requested;
    const auto is_path = [&](const std::string& name) {
      return path == clean_absolute_path(name.starts_with('/') ? name : directory + "/" + name);
    };
    return !exists(path) && std::ranges::any_of(load.env_files, is_path) ? ""
                                                                         : compose::read_project_file(path);
  });
}

Result<compose::ProjectLocation> locate_in_checkout(const deploy::ProjectOptions& project) {
  return locate_as(project.load, project.load.working_dir);
}

Result<> choose_name(const std::string& directory, const KnownNames& names, deploy::ProjectOptions& project) {
  TRY(const compose::ProjectLocation location, locate_in_checkout(project));
  const auto has = [](const std::vector<std::string>& list, const std::string& name) {
    return std::ranges::count(list, name, compose::normalize_project_name) > 0;
  };
  const std::string long_name = compose::normalize_project_name(join(split(directory, '/'), "-"));
  if (long_name.empty() || has(names.own, location.name)) return {};
  if (!has(names.own, long_name) && !has(names.taken, location.name)) return {};

  TRY(const compose::ProjectLocation renamed,
      locate_as(project.load, clean_absolute_path(project.load.working_dir + "/../" + long_name)));
  project.load.name = renamed.name;
  return {};
}

}  // namespace panal::git
