#include "node/image_gc/copy_plan.h"

#include <algorithm>

#include "store/stack_revisions.h"
#include "swarm/spec/image_platforms.h"

namespace panal {

std::map<std::string, SpecImage> spec_images(const Store& store) {
  std::map<std::string, SpecImage> images;
  const auto add = [&images](const TaskSpec& task, const SpecImage& user) {
    images.try_emplace(task.container.image, user);
    for (const Mount& mount : task.container.mounts)
      if (mount.type == "image") images.try_emplace(mount.source, user);
  };
  for (const auto& [id, service] : store.services)
    add(service.spec.task, {service.spec.name, service.registry_auth});
  for (const auto& [id, service] : store.services)
    if (service.previous)
      add(service.previous->task, {service.spec.name, service.previous_auth, /*is_previous=*/true});
  for (const RecordedSpec* recorded : specs_with_images(store))
    add(recorded->spec.task, {recorded->spec.name, recorded->registry_auth, /*is_previous=*/true});
  return images;
}

static bool has_manager_role(const Store& store, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return node && node->spec.role == NodeRole::kManager;
}

// Returns the variants that the reference stands for. A digest names the same image on every node. A tag
// names the image of a manager, because a copy of a worker's image would let that worker choose what the tag
// runs.
static std::map<std::string, std::string> wanted_variants(const Store& store, bool is_pinned,
                                                          const ImageHolders& holders) {
  std::map<std::string, std::string> variants;
  // An original comes first, because a copy may be that of an earlier build.
  for (const bool is_copy : {false, true})
    for (const auto& [node_id, held] : holders)
      if (held.is_copy == is_copy && (is_pinned || (variants.empty() && has_manager_role(store, node_id))))
        variants.insert(held.variants.begin(), held.variants.end());
  return variants;
}

std::vector<ScarceVariant> find_scarce_variants(const Store& store, const std::string& reference,
                                                const ImageHolders& holders,
                                                const std::set<std::string>& nodes) {
  if (std::ranges::any_of(holders, [](const auto& entry) { return entry.second.is_in_registry; })) return {};
  const bool is_pinned = reference.contains('@');
  const auto variants = wanted_variants(store, is_pinned, holders);
  std::vector<ScarceVariant> scarce;
  for (const auto& [platform, image_id] : variants) {
    std::vector<std::string> having;
    for (const auto& [node_id, held] : holders)
      if (const auto it = held.variants.find(platform); it != held.variants.end() && it->second == image_id)
        having.push_back(node_id);
    if (having.size() != 1) continue;

    const auto runs_it = [&](const std::string& id) {
      return runs_on({platform}, store.node(id)->description);
    };
    // A node runs whatever it has under a tag, so a copy must neither replace its own build nor give it an
    // image that is only for another platform.
    const auto accepts_tag = [&](const std::string& id) {
      const auto held = holders.find(id);
      return (held == holders.end() || held->second.is_copy) && (variants.size() > 1 || runs_it(id));
    };
    std::vector<std::string> targets;
    for (const std::string& id : nodes)
      if (id != having[0] && store.node(id) && (is_pinned || accepts_tag(id))) targets.push_back(id);
    // Managers come first, because they may read every image anyway.
    std::ranges::stable_sort(targets, std::greater(), [&](const std::string& id) {
      return std::pair(has_manager_role(store, id), runs_it(id));
    });
    scarce.push_back({platform, image_id, having[0], std::move(targets)});
  }
  return scarce;
}

}  // namespace panal
