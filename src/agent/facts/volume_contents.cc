#include "agent/facts/volume_contents.h"

#include <algorithm>
#include <utility>

#include "io/shares.h"

namespace panal {

static constexpr Duration kMinEmptyVolumeInterval = 1s, kMaxEmptyVolumeInterval = 10min;
// A person may have moved the data to a share. The node's other facts wait for the reading.
static constexpr Duration kVolumeReadTimeout = 2s;

// The data of a volume with a device is not on this node, or not in Panal's care.
static bool is_named_node_volume(const Volume& volume) {
  return volume.driver == "local" && !volume.anonymous && !volume.options.contains("device");
}

void VolumeContents::mark_all() {
  for (const auto& [name, volume] : volumes_.all())
    if (is_named_node_volume(volume)) marked_.insert(name);
}

Task<void> VolumeContents::check(std::set<std::string> mounted) {
  if (!marked_.empty()) last_marked_ = loop_.now();
  std::set<std::string> names = std::exchange(marked_, {});
  names.insert(mounted_empty_.begin(), mounted_empty_.end());
  mounted_empty_.clear();
  for (const std::string& name : names) {
    const auto volume = volumes_.all().find(name);
    bool has_data = volume != volumes_.all().end() && is_named_node_volume(volume->second);
    if (has_data) {
      const auto read = [](HostFiles& files, const std::string& dir) { return files.is_empty_dir(dir); };
      const Result<bool> is_empty =
          co_await volumes_.shares().access(UserPath(volume->second.mountpoint), read, kVolumeReadTimeout);
      has_data = !is_empty.value_or(false);
      if (!has_data && mounted.contains(name)) mounted_empty_.insert(name);
    }
    if (has_data)
      with_data_.insert(name);
    else
      with_data_.erase(name);
  }
  // Most containers write soon after their start, so the interval doubles.
  const Duration interval =
      std::clamp<Duration>(loop_.now() - last_marked_, kMinEmptyVolumeInterval, kMaxEmptyVolumeInterval);
  next_check_ = MonoTime::max();
  if (!mounted_empty_.empty()) next_check_ = loop_.now() + interval;
}

}  // namespace panal
