#include "recovery/restore/waiting_containers.h"

#include <algorithm>

#include "base/json.h"
#include "base/path.h"
#include "container/start_order.h"
#include "recovery/node/mount_labels.h"
#include "recovery/node/standalone_format.h"

namespace panal {

static bool container_needs_item(const StandaloneState& state, const StandaloneContainer& saved,
                                 const BackupItem& item) {
  if (item.kind == BackupKind::kImage)
    return std::ranges::any_of(saved.images, [&item](const StandaloneImage& image) {
      return item.name == image.reference || item.name == image.id || item.image_id == image.id;
    });
  return std::ranges::any_of(saved.record.mounts, [&](const MountPoint& mount) {
    std::string path = mount.type == "bind" ? mounted_path(mount) : "";
    if (const auto volume = state.volumes.find(mount.name); volume != state.volumes.end())
      path = BackupItem{.options = volume->second.options}.host_path();
    // A monitor's read-only view of a parent directory needs none of the items below it.
    const auto overlaps = [&](const std::string& other) {
      return !path.empty() && !other.empty() &&
             (is_within(path, other) || (mount.rw && is_within(other, path)));
    };
    return item_name_of(mount) == item.name || overlaps(item.host_path()) || overlaps(item.real_path);
  });
}

Result<std::string> without_waiting_containers(const std::string& records,
                                               const std::vector<BackupItem>& awaited) {
  if (records.empty() || awaited.empty()) return records;
  TRY(StandaloneState state, decode_json<StandaloneState>(records));
  std::vector<const Container*> containers;
  containers.reserve(state.containers.size());
  for (const StandaloneContainer& saved : state.containers) containers.push_back(&saved.record);
  std::set<std::string> waiting;
  for (const StartStep& step : plan_start_order(containers)) {
    const auto is_needed = [&](const BackupItem& item) {
      return container_needs_item(state, state.containers[step.index], item);
    };
    const auto is_waiting = [&](const StartStep::Dependency& dependency) {
      return waiting.contains(containers[dependency.index]->id);
    };
    if (std::ranges::any_of(awaited, is_needed) || std::ranges::any_of(step.dependencies, is_waiting))
      waiting.insert(containers[step.index]->id);
  }
  std::erase_if(state.containers,
                [&waiting](const StandaloneContainer& saved) { return waiting.contains(saved.record.id); });
  return encode_json(state);
}

}  // namespace panal
