#include "recovery/state/item_users.h"

#include <algorithm>

#include "base/path.h"

namespace panal {

static bool may_expand_to(std::string source, const std::string& name) {
  for (size_t open = source.find("{{"); open != source.npos; open = source.find("{{", open))
    source.replace(open, std::min(source.find("}}", open), source.size()) + 2 - open, "*");
  return glob_match(source, name);
}

std::vector<const Service*> services_needing(const Store& store, const BackupItem& item) {
  const auto is_item = [&item](const Mount& mount) {
    if (item.kind == BackupKind::kBind)
      return mount.type == "bind" && may_expand_to("/" + clean_path(mount.source), item.name);
    return mount.type == "volume" && may_expand_to(mount.source, item.name);
  };
  std::vector<const Service*> services;
  for (const auto& [id, service] : store.services)
    if (std::ranges::any_of(service.spec.task.container.mounts, is_item)) services.push_back(&service);
  return services;
}

}  // namespace panal
