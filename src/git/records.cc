#include "git/records.h"

#include <algorithm>

namespace panal::git {

static const std::string kProjectObjectPrefix = "git-project.";

std::string Project::id() const { return kProjectObjectPrefix + source + "/" + directory; }

std::string Project::display_name() const {
  return !name.empty() ? name : directory.empty() ? source : directory.substr(directory.rfind('/') + 1);
}

std::optional<Project> read_project(const ObjectEdit& objects, const std::string& id) {
  const StoredObject* object = objects.find(id);
  if (!object) return std::nullopt;
  Result<Project> project = decode_stored_object<Project>(*object);
  return project ? std::optional(std::move(*project)) : std::nullopt;
}

std::vector<Project> read_projects(const ObjectEdit& objects) {
  std::vector<Project> projects;
  for (const std::string& id : objects.ids_with_prefix(kProjectObjectPrefix))
    if (std::optional<Project> project = read_project(objects, id)) projects.push_back(std::move(*project));
  return projects;
}

void write_project(ObjectEdit& objects, const Project& project) {
  objects.put_text(project.id(), encode_json(project));
}

// The next poll replaces a state that cannot be read.
SourceStates read_states(const ObjectEdit& objects) {
  return objects.get<SourceStates>().value_or(SourceStates{});
}

bool is_followed(const GitSettings& settings, const std::string& url) {
  return std::ranges::any_of(
      settings.sources, [&url](const auto& entry) { return entry.second.address.repository.url == url; });
}

Result<> remove_source(ObjectEdit& objects, const std::string& id) {
  TRY(GitSettings settings, objects.get<GitSettings>());
  for (const Project& project : read_projects(objects))
    if (project.source == id) objects.remove(project.id());
  const std::string url = settings.sources[id].address.repository.url;
  settings.sources.erase(id);
  if (!is_followed(settings, url)) settings.logins.erase(url);
  SourceStates states = read_states(objects);
  states.sources.erase(id);

  objects.put(settings);
  objects.put(states);
  if (settings.sources.empty()) objects.remove(SourceStates::kObjectId);
  if (settings.sources.empty() && settings.logins.empty()) objects.remove(GitSettings::kObjectId);
  return {};
}

Result<> release_project(ObjectEdit& objects, const Project& project) {
  TRY(GitSettings settings, objects.get<GitSettings>());
  GitSource& source = settings.sources[project.source];
  if (project.directory == source.address.pattern) return remove_source(objects, project.source);
  if (project.gone_commit.empty()) source.excludes.push_back(project.directory);
  objects.put(settings);
  objects.remove(project.id());
  return {};
}

}  // namespace panal::git
