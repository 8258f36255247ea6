#include "agent/facts/volume_contents.h"

#include <utility>

namespace panal {

// The data of a volume with a device is not on this node, or not in Panal's care.
static bool is_named_node_volume(const Volume& volume) {
  return volume.driver == "local" && !volume.anonymous && !volume.options.contains("device");
}

void VolumeContents::mark_all() {
  for (const auto& [name, volume] : volumes_.all())
    if (is_named_node_volume(volume)) marked_.insert(name);
}

Task<void> VolumeContents::check(std::set<std::string> mounted) {
  const std::set<std::string> names = std::exchange(marked_, {});
  for (const std::string& name : names) {
    const auto volume = volumes_.all().find(name);
    bool has_data = volume != volumes_.all().end() && is_named_node_volume(volume->second);
    if (has_data && !mounted.contains(name)) {
      const auto work = [this, dir = volume->second.mountpoint] { return files_.is_empty_dir(dir); };
      const Result<bool> is_empty = co_await blocking(loop_, work);
      has_data = !is_empty.value_or(false);
    }
    if (has_data)
      with_data_.insert(name);
    else
      with_data_.erase(name);
  }
}

}  // namespace panal
