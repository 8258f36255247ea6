#include "sim/lifetimes/facts.h"

#include <algorithm>

#include "model/data_names.h"

namespace panal::lifetime_sim {

// `sim --upgrades` judges those.
static bool is_in_checkpoint(const std::string& path) {
  return path.contains(kCheckpointsName) || path.starts_with(kStateDirectory + "/data/");
}

Facts Facts::observe(World& world, const std::string& project) {
  Facts facts;
  for (const std::string& top : {kDataRoot + "/projects", kToolVolume, kSecondDisk, kPersonHome,
                                 std::string("/opt"), std::string("/srv"), std::string("/root")})
    for (const auto& [path, file] : MemoryDisk::list_files(world.disk.find(top), top)) {
      if (name_of_file(path) == kRowsFile || name_of_file(path) == kFormatFile) continue;
      if (is_in_checkpoint(path)) continue;
      facts.files[path] = file->content;
      facts.modes[path] = file->status.mode;
    }
  for (const SimContainer& container : world.engine.containers)
    if (container.project == project)
      world.expect(facts.containers.emplace(container.service, container).second,
                   "service " + container.service + " has two containers");
  if (const SimContainer* guest = world.engine.find_container("guest")) facts.guest = *guest;
  facts.last_runs = world.engine.workloads.last_runs;
  for (const auto& [service, run] : facts.last_runs)
    if (const auto mount = run.mounts.find(run.image.data_path);
        mount != run.mounts.end() &&
        has_row(world.disk.text(locate_source(mount->second) + "/" + kRowsFile), run.newest_row))
      facts.with_data_in_place.insert(service);
  facts.tags = world.engine.tags;
  facts.written = world.disk.written;
  facts.directory = world.directory;
  facts.has_compose_file = facts.files.contains(world.directory + "/" + world.compose_file);
  return facts;
}

const SimContainer* Facts::find(const std::string& service) const {
  return containers.contains(service) ? &containers.at(service) : nullptr;
}

bool Facts::is_edited(const std::string& path) const {
  return files.contains(path) && !(written.contains(path) && written.at(path) == files.at(path));
}

bool Trial::has_accepted(project::ConsequenceKind kind, const std::string& object) const {
  return std::ranges::any_of(outcome.plan.consequences, [&](const project::Consequence& consequence) {
    return consequence.kind == kind && consequence.object.starts_with(object);
  });
}

bool Trial::has_warned_of(const std::string& path) const {
  return std::ranges::any_of(outcome.plan.warnings,
                             [&path](const std::string& warning) { return warning.contains(path); });
}

std::string read_variable(const SimContainer& container, const std::string& name) {
  for (const std::string& entry : strings_at(container.config, {"Env"}))
    if (entry.starts_with(name + "=")) return entry.substr(name.size() + 1);
  return "";
}

static InodePtr find_row(const World& world, int row) {
  for (const auto& [path, file] : world.disk.list_all_files())
    if (name_of_file(path) == kRowsFile && has_row(file->content, row) && !is_in_checkpoint(path))
      return file;
  return nullptr;
}

bool is_row_anywhere(const World& world, int row) { return find_row(world, row) != nullptr; }

bool is_row_on_absent_disk(const World& world, int row) {
  const InodePtr file = world.disk.has_second_disk() ? nullptr : find_row(world, row);
  return file && file->status.device != world.disk.status("/").device;
}

}  // namespace panal::lifetime_sim
