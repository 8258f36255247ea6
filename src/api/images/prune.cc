// Prunes images, previews what a prune would remove, and releases single images by the same rule.
#include <algorithm>

#include "api/body.h"
#include "api/images/images.h"
#include "engine/containers/image_use.h"
#include "engine/disk/disk_usage.h"
#include "image/reference.h"
#include "node/image_gc/image_census.h"

namespace panal {

namespace {

struct ImagePrunePlan {
  // Each is the ID of an unused image, or a tag of an image that a container uses.
  std::vector<std::string> candidates;
  // It also protects the variants and parents that would be removed together with a candidate.
  Images::InUse in_use;

  bool is_used(const std::string& id) const {
    bool running = false;
    return !in_use(id, running).empty();
  }
};

struct ReleaseRequest {
  std::vector<std::string> ids;
};
template <class A>
void fields(A& a, ReleaseRequest& request) {
  a("IDs", request.ids);
}

}  // namespace

// Returns the use that keeps an image from being pruned.
static Images::InUse find_prune_users(ApiDeps& deps, std::set<std::string> service_images) {
  return [&deps, service_images = std::move(service_images)](const std::string& image, bool& running) {
    std::string user = deps.containers.records().container_using_image(image, running);
    if (service_images.contains(image)) user = "of a service";
    running |= !user.empty();  // a stopped container also prevents pruning
    return user;
  };
}

// Returns the tags that `image prune -a` removes from an image in use. Tags that containers refer to are
// kept. If there is no such tag, the last one is kept.
static std::vector<std::string> prunable_tags(ApiDeps& deps, const NamedImage& image) {
  std::vector<std::string> prunable = sort_by_full_name(image.tags());
  for (const auto& [id, container] : deps.containers.all()) {
    auto ref = is_created_from(container->record, image) ? parse_tagged_reference(container->record.image_ref)
                                                         : fail(Code::kNotFound, "");
    if (!ref) continue;
    // A container that was created from NAME:TAG@DIGEST keeps NAME:TAG.
    ref->digest.clear();
    std::erase(prunable, ref->familiar());
  }
  if (!prunable.empty() && prunable.size() == image.tags().size()) prunable.pop_back();
  return prunable;
}

// Returns the bytes of each layer and its archive by chain ID, as `system df` counts them.
static std::map<std::string, int64_t> layer_sizes(ApiDeps& deps) {
  std::map<std::string, int64_t> sizes;
  for (const auto& [chain_id, layer] : deps.images.layers().all())
    sizes[chain_id] = layer.size_bytes + archive_bytes(deps.layers, layer);
  return sizes;
}

static Task<Result<ImagePrunePlan>> plan_image_prune(ApiDeps& deps, const HttpRequest& request) {
  CO_TRY(const Filters filters, Filters::parse(request, {"dangling", "label", "label!", "until"}));
  CO_TRY(const auto dangling_filter, filters.get_bool("dangling"));
  CO_TRY(const auto until, filters.until(deps.loop.wall_now()));
  const bool dangling = dangling_filter.value_or(true);
  const std::set<std::string> service_images =
      co_await find_service_images(deps.swarm, deps.images, deps.layers);
  ImagePrunePlan plan;
  plan.in_use = find_prune_users(deps, service_images);
  for (const NamedImage& named : deps.images.catalog().list()) {
    const Image& image = *named.image;
    const std::string& id = named.id();
    // A hidden image is the result of a build step, and belongs to the build cache.
    if (named.is_hidden() || (dangling && !named.tags().empty()) || service_images.contains(id)) continue;
    if (!filters.matches_labels("label", image.config.labels) ||
        filters.matches_any_label("label!", image.config.labels) || (until && image.created_at > *until))
      continue;
    if (plan.is_used(id))
      std::ranges::copy(prunable_tags(deps, named), std::back_inserter(plan.candidates));
    else
      plan.candidates.push_back(id);
  }
  co_return plan;
}

static Task<Result<>> prune_images(ApiDeps& deps, Call& call) {
  CO_TRY(const ImagePrunePlan plan, co_await plan_image_prune(deps, call.request()));
  const std::map<std::string, int64_t> sizes = layer_sizes(deps);
  JsonArray deleted;
  for (const std::string& name : plan.candidates) {
    // Removal by ID is forced, so that it also succeeds for an image with several tags.
    const bool by_id = name.starts_with("sha256:");
    auto removed = co_await deps.images.remove(name, by_id, Images::Parents::kRemove, plan.in_use);
    // An image that cannot be removed, for example because a container now uses it, does not fail the prune.
    if (removed) append_removal(*removed, deleted);
  }
  int64_t reclaimed = 0;
  for (const auto& [chain_id, size] : sizes)
    if (!deps.images.layer(chain_id)) reclaimed += size;
  deps.events.publish("image", "prune", "", {{"reclaimed", std::to_string(reclaimed)}});
  co_return co_await call.reply_json(
      200, JsonObject{{"ImagesDeleted", null_if_empty(deleted)}, {"SpaceReclaimed", reclaimed}});
}

// ---- The release

// Returns the images that removing these may delete: themselves, their variants and their build steps.
static std::set<std::string> with_variants_and_steps(const ImageCatalog& catalog,
                                                     const std::vector<std::string>& ids) {
  std::set<std::string> all;
  std::vector<std::string> pending;
  for (const std::string& id : ids) {
    const auto named = catalog.resolve(id);
    if (!named) continue;
    if (named->multi) all.insert(named->id());
    for (const NamedImage& variant : catalog.variants_of(*named)) pending.push_back(variant.image->id);
  }
  while (!pending.empty()) {
    const Image* image = catalog.get(pending.back());
    pending.pop_back();
    if (!image || !all.insert(image->id).second) continue;
    pending.push_back(image->parent);
    std::ranges::copy(image->stage_images, std::back_inserter(pending));
  }
  return all;
}

// Adds the steps from which a remaining image was built. Without them, its next build could differ.
static Images::InUse with_stage_users(const ImageCatalog& catalog, Images::InUse in_use) {
  return [&catalog, in_use = std::move(in_use)](const std::string& id, bool& running) -> std::string {
    if (const Image* step = catalog.get(id); step && step->is_hidden())
      for (const auto& [other, image] : catalog.all())
        if (std::ranges::count(image.stage_images, id) > 0) return "of a build";
    return in_use(id, running);
  };
}

static Task<Result<>> release_images(ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  CO_TRY(const auto request, from_json<ReleaseRequest>(body));
  for (const std::string& id : request.ids)
    if (!is_valid_digest(id)) co_return fail(Code::kInvalid, "not a full image ID: " + id);
  const ImageCatalog& catalog = deps.images.catalog();
  const std::set<std::string> affected = with_variants_and_steps(catalog, request.ids);
  std::set<std::string> stages;
  for (const std::string& id : affected)
    if (const Image* image = catalog.get(id))
      stages.insert(image->stage_images.begin(), image->stage_images.end());
  auto service_images = co_await find_service_images(deps.swarm, deps.images, deps.layers, &affected);
  const ImagePrunePlan plan{request.ids,
                            with_stage_users(catalog, find_prune_users(deps, std::move(service_images)))};

  for (const std::string& id : plan.candidates) {
    // An image that has arrived since `affected` was listed has not been checked.
    const auto named = catalog.resolve(id);
    if (!named || !affected.contains(named->id())) continue;
    if (named->is_hidden() || plan.is_used(named->id())) continue;
    // An image that cannot be removed is reported as kept.
    (void)co_await deps.images.remove(named->id(), /*force=*/true, Images::Parents::kRemove, plan.in_use);
  }
  // A step that cannot be removed stays in the build cache.
  for (const std::string& id : stages)
    if (deps.images.is_unused_step(id, plan.in_use))
      (void)co_await deps.images.erase_with_parents(id, Images::Parents::kRemove, plan.in_use);

  std::vector<std::string> kept = request.ids;
  std::erase_if(kept, [&catalog](const std::string& id) { return !catalog.resolve(id); });
  co_return co_await call.reply_json(200, JsonObject{{"Kept", json_array(kept)}});
}

// ---- The preview

// Returns the single-platform records that go with an image: itself, or the variants that nothing else lists.
static std::vector<std::string> exclusive_records(const ImageCatalog& catalog, const NamedImage& named) {
  std::vector<std::string> ids;
  for (const NamedImage& variant : catalog.variants_of(named)) {
    const Image& image = *variant.image;
    const size_t owner_count = catalog.containing(image.id).size();
    if (named.multi ? owner_count == 1 && image.tags.empty() && image.repo_digests.empty() : owner_count == 0)
      ids.push_back(image.id);
  }
  return ids;
}

// Returns the bytes of the layers that only the `removed` records and their own build steps have.
static int64_t reclaimable_bytes(ApiDeps& deps, const ImagePrunePlan& plan,
                                 std::vector<std::string> removed) {
  const ImageCatalog& catalog = deps.images.catalog();
  std::map<std::string, int> child_counts, layer_users;
  for (const auto& [id, image] : catalog.all()) {
    ++child_counts[image.parent];
    for (const std::string& chain_id : image.chain_ids) ++layer_users[chain_id];
  }
  std::map<std::string, int64_t> sizes = layer_sizes(deps);
  std::set<std::string> counted;
  int64_t bytes = 0;
  while (!removed.empty()) {
    const Image* image = catalog.get(removed.back());
    removed.pop_back();
    if (!image || !counted.insert(image->id).second) continue;
    for (const std::string& chain_id : image->chain_ids)
      if (--layer_users[chain_id] == 0) bytes += sizes[chain_id];
    const Image* parent = catalog.get(image->parent);
    if (parent && --child_counts[parent->id] == 0 && parent->is_hidden() && !plan.is_used(parent->id))
      removed.push_back(parent->id);
  }
  return bytes;
}

static Task<Result<>> preview_image_prune(ApiDeps& deps, Call& call) {
  CO_TRY(const ImagePrunePlan plan, co_await plan_image_prune(deps, call.request()));
  const ImageCatalog& catalog = deps.images.catalog();
  JsonArray images;
  std::vector<std::string> untagged, removed;
  for (const std::string& name : plan.candidates) {
    if (!name.starts_with("sha256:")) {
      untagged.push_back(name);
      continue;
    }
    CO_TRY(const NamedImage named, catalog.resolve(name));
    const std::vector<std::string> records = exclusive_records(catalog, named);
    if (std::ranges::any_of(records, [&plan](const std::string& id) { return plan.is_used(id); })) continue;
    // A variant of a multi-platform image loses only its own names.
    if (!named.multi && records.empty()) {
      std::ranges::copy(named.tags(), std::back_inserter(untagged));
      continue;
    }
    std::ranges::copy(records, std::back_inserter(removed));
    images.push_back(JsonObject{{"Id", name},
                                {"Tags", json_array(sort_by_full_name(named.tags()))},
                                {"SizeBytes", deps.images.size(named)}});
  }
  const JsonObject out{{"Images", std::move(images)},
                       {"Untagged", json_array(untagged)},
                       {"ReclaimableBytes", reclaimable_bytes(deps, plan, std::move(removed))}};
  co_return co_await call.reply_json(200, out);
}

void add_image_prune_routes(Api& api) {
  api.route("POST", "/images/prune", Access::kAdmin, prune_images);
  api.route("POST", "/panal/images/release", Access::kAdmin, release_images);
  api.route("GET", "/panal/image-prune-preview", Access::kAdmin, preview_image_prune);
}

}  // namespace panal
