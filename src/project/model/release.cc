#include "project/model/release.h"

#include <algorithm>

#include "base/path.h"
#include "compose/load/discovery.h"
#include "compose/plan/labels.h"
#include "project/model/requests.h"

namespace panal::project {

const ResolvedService* Release::find(const std::string& service) const {
  const auto found = std::ranges::find(services, service, &ResolvedService::name);
  return found == services.end() ? nullptr : &*found;
}

std::vector<std::string> Release::list_compose_files() const {
  const auto found = compose::discover_project_files(inputs.load_options(), make_recorded_reader(inputs));
  return found ? found->files : std::vector<std::string>();
}

// The whole repository has moved if the project has kept its place in it.
PathMove::PathMove(const std::string& directory, const std::string& root, const std::string& new_directory) {
  const std::string below = directory.substr(std::min(root.size(), directory.size()));
  const bool keeps_place = new_directory.ends_with(below) && new_directory != below;
  from_ = keeps_place ? root : directory;
  to_ = new_directory.substr(0, new_directory.size() - (keeps_place ? below.size() : 0));
}

std::string PathMove::operator()(const std::string& path) const {
  return !from_.empty() && is_within(path, from_) ? to_ + path.substr(from_.size()) : path;
}

Release relocate(Release release, const std::string& directory, const std::set<std::string>& fixed) {
  if (directory.empty() || release.directory.empty() || release.directory == directory) return release;
  const PathMove move(release.directory, release.root, directory);
  const auto move_source = [&](const std::string& path) { return fixed.contains(path) ? path : move(path); };
  release.directory = directory;
  release.root = move.new_root();
  move.apply(release.files);
  compose::ProjectInputs& inputs = release.inputs;
  move.apply(inputs.contents);
  inputs.working_dir = move(inputs.working_dir);
  for (std::vector<std::string>* paths : {&inputs.files, &inputs.env_files})
    std::ranges::transform(*paths, paths->begin(), move);
  if (inputs.environment.contains("PWD")) inputs.environment["PWD"] = move(inputs.environment["PWD"]);

  for (ResolvedService& service : release.services) {
    Json request = parse_request(service.request);
    change_mount_sources(request,
                         [&](const std::string&, const std::string& path) { return move_source(path); });
    for (const std::string& name :
         {compose::label::kWorkingDir, compose::label::kConfigFiles, compose::label::kEnvFiles}) {
      std::vector<std::string> paths = split(string_at(request, {"Labels", name}), ',');
      std::ranges::transform(paths, paths.begin(), move);
      if (!paths.front().empty()) edit_object(request, {"Labels"})[name] = join(paths, ",");
    }
    service.request = dump(request);
  }
  return release;
}

}  // namespace panal::project
