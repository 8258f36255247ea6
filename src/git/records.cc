#include "git/records.h"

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

}  // namespace panal::git
