#include "recovery/state/project_files.h"

#include <algorithm>

#include "model/backups_json.h"
#include "recovery/storage/repository.h"
#include "store/stack_revisions.h"

namespace panal {

static constexpr const char* kProjectFilesKey = "ProjectFiles";

struct RecordedProjectFiles {
  BackupItem files;
};

template <class A>
void fields(A& a, RecordedProjectFiles& recorded) {
  a(kProjectFilesKey, recorded.files);
}

bool is_home(const ProjectHome& home, const BackupNode& node) {
  return home.node_id == node.id ||
         (!node.machine.empty() && home.machine_id == node.machine && home.hostname == node.name);
}

HomeReleases list_home_releases(const Store& store, const BackupNode& node) {
  HomeReleases releases;
  for (const auto& [project, history] : store.stacks)
    if (const RecordedHome* current = history.current_home();
        history.home && is_home(*history.home, node) && current && !current->release.content.empty())
      releases[project] = current->release;
  return releases;
}

RollbackImages list_rollback_images(const Store& store, const BackupNode& node) {
  RollbackImages images;
  for (const auto& [project, current] : list_home_releases(store, node)) {
    const StackHistory& history = store.stacks.at(project);
    const RecordedHome* previous = history.home_of(previous_revision(history));
    if (!previous) continue;
    for (const HomeService& service : previous->release.services)
      if (std::ranges::count(current.services, service.image_id, &HomeService::image_id) == 0)
        images[service.image_id] = project + "/" + service.name;
  }
  return images;
}

std::string name_project_files(const BackupNode& node) { return kProjectFilesPrefix + node.id; }

BackupItem find_project_files(const BackupNode& node) {
  if (!node.containers.contains(kProjectFilesKey)) return {};
  const BackupItem files =
      decode_json<RecordedProjectFiles>(node.containers).value_or(RecordedProjectFiles()).files;
  // The node has written the text, and must not make a restore hand out another repository's password.
  return files.repository.starts_with(name_project_files(node)) ? files : BackupItem();
}

// The other keys stay as they are, because the node may run a later release.
void set_project_files(BackupNode& node, const BackupItem& files) {
  Json records = parse_json(node.containers).value_or(JsonObject());
  if (!records.is_object()) return;
  records.get_object()[kProjectFilesKey] = to_json(files);
  node.containers = dump(records);
}

}  // namespace panal
