#include "cli/git/project.h"

#include <algorithm>

#include "base/path.h"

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
  return project;
}

Result<compose::ProjectLocation> locate_in_checkout(const deploy::ProjectOptions& project) {
  const compose::LoadOptions& load = project.load;
  return compose::locate_project(load, [&load](const std::string& path) {
    const auto is_path = [&](const std::string& name) {
      return path == clean_absolute_path(name.starts_with('/') ? name : load.working_dir + "/" + name);
    };
    return !exists(path) && std::ranges::any_of(load.env_files, is_path) ? ""
                                                                         : compose::read_project_file(path);
  });
}

}  // namespace panal::git
