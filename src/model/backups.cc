#include "model/backups.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"

namespace panal {

std::string_view describe(DataLoss loss) {
  static constexpr std::array<std::string_view, kDataLossNames.size()> kPredicates = {
      "exists",
      "no longer exists",
      "has become empty",
      "was removed and created again",
      "is no longer the mount that it was",
      "is gone with its node",
      "is no longer covered",
      "was not restored",
      "was replaced by a restore or a failover"};
  return kPredicates[static_cast<size_t>(loss)];
}

bool BackupItem::has_data() const {
  const bool has_entries = is_per_node() && origin != DataOrigin{} && !is_empty;
  return has_copy() && (copy.size_bytes > 0 || has_entries);
}

std::string BackupItem::host_path() const {
  if (kind == BackupKind::kBind) return name;
  const auto device = options.find("device"), flags = options.find("o");
  if (kind != BackupKind::kLocalVolume || !driver.empty() || device == options.end() ||
      flags == options.end())
    return {};
  const bool is_bind = std::ranges::any_of(
      split(flags->second, ','), [](const std::string& flag) { return flag == "bind" || flag == "rbind"; });
  return is_bind && device->second.starts_with('/') ? "/" + clean_path(device->second) : "";
}

bool BackupItem::was_copied_from(const DataOrigin& current) const {
  if (origin == DataOrigin{}) return current.created != WallTime{} && current.created <= copy.time;
  return origin.created == current.created && origin.inode == current.inode;
}

bool RestoreState::is_chosen(const BackupItem& item) const {
  return std::ranges::count(chosen_ids, item.id) > 0;
}

bool RestoreState::replaces_data(const BackupItem& item) const {
  return std::ranges::count(replacing_ids, item.id) > 0;
}

bool RestoreState::has_ended() const {
  return std::ranges::all_of(items, &RestoreItem::has_ended) &&
         std::ranges::none_of(nodes, &FormerNode::is_in_progress);
}

}  // namespace panal
