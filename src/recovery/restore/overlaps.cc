#include "recovery/restore/overlaps.h"

#include <tuple>

namespace panal {

static std::string resolved_path(const BackupItem& item) {
  if (!item.has_copy()) return {};
  return item.real_path.empty() ? item.host_path() : item.real_path;
}

static std::string path_below(const BackupItem& inner, const BackupItem& outer) {
  const std::string path = resolved_path(inner), dir = resolved_path(outer);
  return !dir.empty() && path.starts_with(dir + "/") ? path.substr(dir.size() + 1) : "";
}

bool covers(const BackupItem& outer, const BackupItem& inner) {
  if (inner.node_id != outer.node_id || resolved_path(outer).empty()) return false;
  const auto is_stale = [](const BackupItem& item) {
    return !item.error.empty() || item.loss == DataLoss::kUncovered;
  };
  if (resolved_path(outer) == resolved_path(inner))
    return std::tuple(is_stale(outer), outer.real_path, outer.name) <
           std::tuple(is_stale(inner), inner.real_path, inner.name);
  return is_stale(inner) && inner.copy.time < outer.copy.time && !path_below(inner, outer).empty();
}

std::string nested_path(const BackupItem& inner, const BackupItem& outer) {
  return inner.node_id != outer.node_id || covers(outer, inner) ? "" : path_below(inner, outer);
}

}  // namespace panal
