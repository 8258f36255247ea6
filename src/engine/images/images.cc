#include "engine/images/images.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/images/for_each_layer.h"
#include "engine/images/layer_blobs.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/removal_plan.h"
#include "image/progress.h"
#include "image/reference.h"

namespace panal {

// Returns the digests of the image's layer blobs, config and manifest.
static std::vector<std::string> blob_digests(const Image& image) {
  std::vector<std::string> digests = image.layer_digests;
  digests.insert(digests.end(), {image.id, image.manifest_digest});
  return digests;
}

static std::vector<std::string> sorted_union(const std::vector<std::string>& a,
                                             const std::vector<std::string>& b) {
  std::set<std::string> all(a.begin(), a.end());
  all.insert(b.begin(), b.end());
  return {all.begin(), all.end()};
}

// An image that is added again keeps the names and origin of its previous record.
static void merge_previous_record(Image& image, const Image& previous) {
  image.tags = sorted_union(image.tags, previous.tags);
  image.repo_digests = sorted_union(image.repo_digests, previous.repo_digests);
  image.created_at = previous.created_at;
  image.tagged_at = std::max(image.tagged_at, previous.tagged_at);
  // Each of these flags means that no user has asked for the image here, so it stays only if both have it.
  image.from_peer = image.from_peer && previous.from_peer;
  image.pulled_for_tasks = image.pulled_for_tasks && previous.pulled_for_tasks;
  image.build_step = image.build_step && previous.build_step;
  // The new record inherits the documents and the build history that it does not bring itself.
  if (image.index.empty()) image.index = previous.index;
  if (image.pushed_manifest.empty()) {
    image.pushed_manifest = previous.pushed_manifest;
    image.pushed_digest = previous.pushed_digest;
  }
  image.build_ref = previous.build_ref;
  image.built_at = previous.built_at;
  image.stage_images = previous.stage_images;
  if (image.build_key.empty()) {
    image.build_key = previous.build_key;
    image.parent = previous.parent;
  }
}

Images::Pin::Pin(Images& images, std::vector<std::string> names) : images_(images), names_(std::move(names)) {
  images_.pinned_.insert(names_.begin(), names_.end());
}

Images::Pin::~Pin() {
  for (const auto& name : names_) images_.pinned_.erase(images_.pinned_.find(name));
}

// ---- Startup

Result<> Images::load() {
  TRY(const bool layers_readable, layers_.load());
  TRY(const bool images_readable, catalog_.load());
  has_unreadable_records_ = !layers_readable || !images_readable;
  // A layer's record can still name a removed blob if the write that repointed it has failed.
  for (const auto& [chain_id, layer] : layers_.all())
    if (!files_.has_blob(layer.blob_digest)) repoint_layer_blob(chain_id);
  return {};
}

static Task<bool> verify_blobs(LayerStore& files, std::vector<std::string> digests) {
  for (const std::string& digest : digests)
    if (!co_await files.verify_blob(digest)) co_return false;
  co_return true;
}

// Removes the variants and attestations whose own blobs are corrupted. A variant's blobs were written
// together with the record of its image, so they are verified only if that image is in `suspect`. No record
// shows whether an attestation was synced before a crash, so all attestations are verified.
static Task<void> recover_multi_platform(Images& images, LayerStore& files, MultiPlatformImage record,
                                         const std::vector<Image>& suspect) {
  const std::vector<std::string> blobs = record.blobs();
  bool changed = false;
  for (ImageVariant& variant : std::exchange(record.variants, {})) {
    const auto image = std::ranges::find(suspect, variant.image_id, &Image::id);
    // If the variant has the same blobs as its image, recover() verifies them with the image.
    const bool needs_check = image != suspect.end() && image->layer_digests != variant.layer_digests;
    if (needs_check) {
      if (const bool intact = co_await verify_blobs(files, variant.layer_digests); !intact) {
        log::error("removed an image variant that was corrupted by a host crash; pull or build it again",
                   {{"image", record.id}, {"platform", variant.platform.text()}});
        changed = true;
        continue;
      }
    }
    record.variants.push_back(std::move(variant));
  }
  for (ImageAttestation& attestation : std::exchange(record.attestations, {})) {
    if (const bool intact = co_await verify_blobs(files, attestation.blobs); !intact) {
      log::error("removed a corrupted attestation; pull or load the image again",
                 {{"image", record.id}, {"digest", attestation.digest}});
      changed = true;
      continue;
    }
    record.attestations.push_back(std::move(attestation));
  }
  if (!changed) co_return;
  if (const auto stored = images.catalog().put(std::move(record)); !stored)
    log::error("failed to remove corrupted content from an image", {{"error", stored.error().message}});
  co_await images.remove_unreferenced(/*chain_ids=*/{}, blobs);
}

Task<void> Images::recover() {
  const std::set<std::string> lost_layers = co_await layers_.recover();
  const auto has_lost_layer = [&lost_layers](const Image& image) {
    return std::ranges::any_of(image.chain_ids, [&](const auto& id) { return lost_layers.contains(id); });
  };
  // An image is suspect if it has lost a layer, or if the host rebooted before its files were synced. A boot
  // ID on any other image means that only the daemon has restarted, so the sync is still due.
  std::vector<Image> suspect;
  for (const auto& [id, image] : all()) {
    if (sync_.is_unverified(image.boot_id) || has_lost_layer(image))
      suspect.push_back(image);
    else if (!image.boot_id.empty())
      schedule_sync(id);
  }

  // This comes first, because the loop below marks the suspect images as verified.
  const auto records = catalog_.multi_platform();
  for (const auto& [id, record] : records) co_await recover_multi_platform(*this, files_, record, suspect);

  for (const Image& image : suspect) {
    bool intact = !has_lost_layer(image);
    if (intact) intact = co_await verify_blobs(files_, blob_digests(image));
    // If either write below fails, the next startup checks the image again.
    if (intact) {
      (void)catalog_.update(image.id, [this](Image& record) {
        record.boot_id = sync_.boot_id();
        return true;
      });
      schedule_sync(image.id);
      continue;
    }
    log::error("removed an image that was corrupted by a host crash; pull or build it again",
               {{"image", image.id}, {"tags", join(image.tags, ",")}});
    (void)co_await erase(image.id);
  }
  repair_layer_blobs(*this, files_);
}

Task<void> Images::collect_garbage() {
  if (has_unreadable_records_) co_return;
  const std::vector<int64_t> orphaned_dirs = layers_.find_orphaned_dirs();
  std::vector<std::string> chain_ids;
  for (const auto& [chain_id, layer] : layers_.all()) chain_ids.push_back(chain_id);
  const size_t count_before = chain_ids.size();

  // Removing blobs does not suspend, so no new image can start to use them.
  co_await remove_unreferenced(/*chain_ids=*/{}, files_.stored_blobs());
  co_await remove_unreferenced(std::move(chain_ids), /*digests=*/{});
  const size_t removed = count_before - layers_.all().size() + orphaned_dirs.size();
  // The next startup retries a directory that cannot be removed.
  for (const int64_t number : orphaned_dirs) (void)co_await files_.remove_layer(number);
  if (removed)
    log::info("removed layers left over from an interrupted image load or removal", {{"count", removed}});
}

// ---- Adding images

// Clears the image's boot ID once its files are on disk; see deferred_sync.h.
void Images::schedule_sync(const std::string& id) {
  sync_.schedule(DeferredSync::Record::kImage, id, [this, id] {
    // The image may have been removed. A record that cannot be stored keeps its boot ID, so its files are
    // verified after a reboot.
    (void)catalog_.update(id, [](Image& image) {
      image.boot_id.clear();
      return true;
    });
  });
}

Task<Result<std::string>> Images::unpack_and_register(Image image, std::vector<std::string> tags,
                                                      std::set<std::string> new_blobs) {
  if (image.diff_ids.size() != image.layer_digests.size())
    co_return fail(Code::kInvalid,
                   "invalid image: the config lists " + std::to_string(image.diff_ids.size()) +
                       " layers, but the manifest lists " + std::to_string(image.layer_digests.size()));
  std::map<size_t, Error> wrong_blobs;  // by position
  const LayerWork unpack = [this, &image, &new_blobs, &wrong_blobs](size_t index) -> Task<Result<>> {
    if (layer(image.chain_ids[index]) && is_checked_blob(*this, image, index)) co_return Result<>{};
    // A new blob has just been hashed. One that was in the store already is verified while it is unpacked.
    const bool is_new = new_blobs.contains(image.layer_digests[index]);
    const Result<> unpacked =
        co_await layers_.unpack(image, index, is_new ? BlobVerification::kSkip : BlobVerification::kVerify);
    if (unpacked || !unpacked.error().is(kWrongLayerBlob)) co_return unpacked;
    wrong_blobs.emplace(index, unpacked.error());
    co_return Result<>{};
  };
  CO_TRYV(co_await for_each_layer(image.chain_ids.size(), unpack));
  for (const auto& [index, error] : wrong_blobs) {
    image.layer_digests[index] = layers_.all().at(image.chain_ids[index]).blob_digest;
    if (!files_.has_blob(image.layer_digests[index])) co_return fail(error);
  }
  for (const auto& chain_id : image.chain_ids) image.size_bytes += layers_.all().at(chain_id).size_bytes;

  for (auto& tag : tags) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(tag));
    tag = ref.familiar();
  }
  image.tags = sorted_union(tags, {});
  // The previous record may refer to blobs with another compression.
  std::vector<std::string> replaced_blobs;
  if (const Image* previous = catalog_.get(image.id)) {
    merge_previous_record(image, *previous);
    replaced_blobs = blob_digests(*previous);
  }
  if (image.created_at == WallTime{})
    image.created_at = parse_rfc3339(image.created).value_or(loop_.wall_now());
  // The boot ID marks the files as not synced yet, so that they are verified after a host crash.
  image.boot_id = sync_.boot_id();

  const std::string id = image.id;
  CO_TRYV(catalog_.remove_names_from_others(id, sorted_union(image.tags, image.repo_digests)));
  CO_TRYV(catalog_.put(std::move(image)));
  schedule_sync(id);
  co_await remove_unreferenced(/*chain_ids=*/{}, std::move(replaced_blobs));
  co_return id;
}

Task<Result<std::string>> Images::add(Image image, std::vector<ArchiveFile> blobs,
                                      std::vector<std::string> tags, std::set<std::string> hashed_blobs) {
  const std::vector<std::string> digests = blob_digests(image);
  const std::vector<std::string> chain_ids = image.chain_ids;
  // The pins end with this lambda, so that remove_unreferenced() can remove what a failed attempt has stored.
  const auto add_pinned = [&]() -> Task<Result<std::string>> {
    const Pin blob_pin(*this, digests);
    const Pin layer_pin(*this, chain_ids);
    std::set<std::string> new_blobs = std::move(hashed_blobs);
    for (const auto& blob : blobs) {
      // A file is missing if an earlier image of the same archive has moved it.
      if (!exists(blob.file)) continue;
      if (!files_.has_blob(blob.digest)) new_blobs.insert(blob.digest);
      CO_TRYV(files_.adopt_blob(blob.file, blob.digest));
    }
    CO_TRYV(files_.write_blob(image.id, image.config_json));
    CO_TRYV(files_.write_blob(image.manifest_digest, image.manifest));
    co_return co_await unpack_and_register(std::move(image), std::move(tags), std::move(new_blobs));
  };
  auto id = co_await add_pinned();
  // An image that has not kept all of its blobs leaves garbage, too.
  const Image* added = id ? catalog_.get(*id) : nullptr;
  if (!added || blob_digests(*added) != digests) co_await remove_unreferenced(chain_ids, digests);
  co_return id;
}

Task<Result<std::string>> Images::add_incoming(IncomingImage incoming) {
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(incoming.manifest));
  CO_TRY(Image image, image_from_config(incoming.config, files_.sha256(incoming.config), files_));
  if (image.id != manifest_info.config_digest)
    co_return fail(Code::kInvalid, "image config does not match its digest " + manifest_info.config_digest);
  image.layer_digests = manifest_info.layer_digests;
  image.manifest = std::move(incoming.manifest);
  image.index = std::move(incoming.index);
  image.repo_digests = std::move(incoming.repo_digests);
  image.manifest_digest = files_.sha256(image.manifest);
  image.build_step = incoming.for_builds;
  image.from_peer = incoming.from_peer;
  image.pulled_for_tasks = incoming.for_tasks;
  if (!incoming.pushed.empty()) {
    // The config identifies layers by their content, so equal configs mean the same image under any
    // compression.
    CO_TRY(const ManifestInfo pushed, parse_manifest(incoming.pushed));
    if (pushed.config_digest != image.id)
      co_return fail(Code::kInvalid,
                     "image " + image.id + ": the pushed manifest belongs to a different image");
    image.pushed_digest = files_.sha256(incoming.pushed);
    image.pushed_manifest = std::move(incoming.pushed);
  }
  co_return co_await add(std::move(image), {}, std::move(incoming.tags), std::move(incoming.hashed_blobs));
}

void Images::publish_event(std::string action, const std::string& id, std::string name) {
  const auto image = find(id);
  auto attributes = image ? (*image)->config.labels : std::map<std::string, std::string>();
  attributes["name"] = std::move(name);
  events_.publish("image", std::move(action), id, std::move(attributes));
}

// ---- Names

Result<> Images::tag(const std::string& name, const std::string& target, TaggedBy by) {
  TRY(const NamedImage found, resolve(name));
  TRY(const ImageRef ref, parse_tagged_reference(target));
  if (!ref.digest.empty()) return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
  if (ref.familiar_name() == "sha256")
    return fail(Code::kInvalid, "refusing to create an ambiguous tag using digest algorithm as name");

  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): put() replaces the record.
  const std::string id = found.id();
  const std::string new_tag = ref.familiar();
  const auto with_tag = [&](auto record) {
    record.tags = sorted_union(record.tags, {new_tag});
    record.tagged_at = loop_.wall_now();
    // A tag that is set on this node makes the image more than a copy from another node.
    record.from_peer = false;
    return record;
  };
  // A tag from a user protects every variant from automatic removal.
  if (by == TaggedBy::kUser)
    for (const NamedImage& variant : catalog_.variants_of(found)) TRYV(claim_for_user(variant.image->id));
  TRYV(found.multi ? catalog_.put(with_tag(*found.multi)) : catalog_.put(with_tag(*found.image)));
  TRYV(catalog_.remove_names_from_others(id, {new_tag}));
  publish_event("tag", id, new_tag);
  return {};
}

Result<> Images::claim_for_user(const std::string& id) {
  if (!catalog_.get(id)) return {};
  return catalog_.update(id, [](Image& image) { return std::exchange(image.pulled_for_tasks, false); });
}

static std::set<std::string> chain_ids_of(const std::vector<NamedImage>& variants) {
  std::set<std::string> chain_ids;
  for (const NamedImage& variant : variants)
    chain_ids.insert(variant.image->chain_ids.begin(), variant.image->chain_ids.end());
  return chain_ids;
}

int64_t Images::size(const NamedImage& image) const {
  if (!image.multi) return image.image->size_bytes;
  int64_t total = 0;
  for (const auto& chain_id : chain_ids_of(catalog_.variants_of(image)))
    if (const Layer* record = layer(chain_id)) total += record->size_bytes;
  return total;
}

int64_t Images::shared_size(const NamedImage& image) const {
  const std::vector<NamedImage> variants = catalog_.variants_of(image);
  const auto is_own = [&variants](const Image& other) {
    return std::ranges::find(variants, &other, &NamedImage::image) != variants.end();
  };
  std::set<std::string_view> counted;
  int64_t shared = 0;
  for (const NamedImage& variant : variants) {
    const std::vector<std::string>& chain_ids = variant.image->chain_ids;
    // If the variant also belongs to another multi-platform image or has its own tags, it shares all layers.
    const bool has_other_name = catalog_.containing(variant.image->id).size() > (image.multi ? 1 : 0) ||
                                (image.multi && !variant.image->tags.empty());
    for (size_t i = 0; i < chain_ids.size(); ++i) {
      // A chain ID covers all layers below it, so it has the same position in every image.
      const auto has_layer = [&](const auto& entry) {
        const Image& other = entry.second;
        return i < other.chain_ids.size() && other.chain_ids[i] == chain_ids[i] && !is_own(other);
      };
      // The layers above the first unshared one cannot be shared either.
      if (!has_other_name && std::ranges::none_of(all(), has_layer)) break;
      const Layer* record = layer(chain_ids[i]);
      if (record && counted.insert(chain_ids[i]).second) shared += record->size_bytes;
    }
  }
  return shared;
}

// ---- Removing images

Task<Result<ImageRemoval>> Images::remove(std::string name, bool force, Parents parents, InUse in_use) {
  CO_TRY(const NamedImage named, resolve(name));
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the ID must outlive the record.
  const std::string id = named.id();
  if (named.multi) {
    MultiPlatformStore store(*this, files_);
    MultiPlatformStore::RemoveOptions options{force, parents, std::move(in_use)};
    co_return co_await store.remove(id, std::move(name), std::move(options));
  }

  // `owners` are the multi-platform images that have this image as a variant. If there are any, the image
  // only loses its own names and is not deleted, so the containers that use it do not matter.
  const std::vector<NamedImage> owners = catalog_.containing(id);
  ImageUser user;
  if (owners.empty()) user.container = in_use(id, user.running);
  CO_TRY(const ImageRemovalPlan plan, plan_image_removal(*named.image, name, force, user));
  if (!owners.empty() && plan.untag.empty())
    co_return fail(Code::kConflict, "conflict: unable to delete " + short_digest(id) +
                                        " (cannot be forced) - image is the " + owners[0].platform().text() +
                                        " variant of image " + short_digest(owners[0].id()));

  Image updated = *named.image;
  for (const auto& reference : plan.untag) {
    std::erase(updated.tags, reference);
    std::erase(updated.repo_digests, reference);
  }
  CO_TRYV(catalog_.put(std::move(updated)));
  ImageRemoval removal{.untagged = plan.untag};
  // One event is published for each removed name, but it carries only the image ID.
  for (size_t i = 0; i < plan.untag.size(); ++i) publish_event("untag", id, id);
  if (!plan.deletes_image || !owners.empty()) co_return removal;
  CO_TRY(removal.deleted, co_await erase_with_parents(id, parents, std::move(in_use)));
  co_return removal;
}

bool Images::is_unused_step(const std::string& id, const InUse& in_use) const {
  const Image* step = catalog_.get(id);
  if (!step || !step->is_hidden() || catalog_.has_children(id)) return false;
  bool running = false;
  return !is_pinned(id) && in_use(id, running).empty();
}

Task<Result<std::vector<std::string>>> Images::erase_with_parents(std::string id, Parents parents,
                                                                  InUse in_use) {
  CO_TRY(const Image* image, find(id));
  std::string parent_id = image->parent;
  CO_TRYV(co_await erase(id));
  std::vector<std::string> deleted = {id};
  while (parents == Parents::kRemove && is_unused_step(parent_id, in_use)) {
    deleted.push_back(std::exchange(parent_id, catalog_.get(parent_id)->parent));
    CO_TRYV(co_await erase(deleted.back()));
  }
  co_return deleted;
}

Task<Result<>> Images::erase(std::string id) {
  // Erasing the record also removes the image from the multi-platform images that list it. Their blobs are
  // collected first, and remove_unreferenced() keeps those that are still referenced.
  std::vector<std::string> variant_blobs;
  for (const NamedImage& owner : catalog_.containing(id))
    variant_blobs = sorted_union(variant_blobs, owner.multi->blobs());
  CO_TRY(const Image image, catalog_.erase(id));
  auto attributes = image.config.labels;
  attributes["name"] = id;
  events_.publish("image", "delete", id, std::move(attributes));
  co_await remove_unreferenced(image.chain_ids, sorted_union(blob_digests(image), variant_blobs));
  co_return Result<>{};
}

// Points a layer whose blob is being removed to the blob of another image, which may use a different
// compression.
void Images::repoint_layer_blob(const std::string& chain_id) {
  for (const auto& [id, image] : all()) {
    const auto found = std::ranges::find(image.chain_ids, chain_id);
    if (found == image.chain_ids.end()) continue;
    layers_.set_blob(chain_id, image.layer_digests[static_cast<size_t>(found - image.chain_ids.begin())]);
    return;
  }
}

// References are checked again before each removal, because an image with the same layers may be added
// meanwhile.
Task<void> Images::remove_unreferenced(std::vector<std::string> chain_ids, std::vector<std::string> digests) {
  if (has_unreadable_records_) co_return;
  // The layers of an image are listed lowest first, so this removes them from the top.
  for (auto it = chain_ids.rbegin(); it != chain_ids.rend(); ++it)
    if (!is_referenced(*it)) co_await layers_.remove(*it);
  for (const auto& digest : digests) {
    if (is_referenced(digest)) continue;
    for (const auto& [chain_id, record] : layers_.all())
      if (record.blob_digest == digest) repoint_layer_blob(chain_id);
    files_.remove_blob(digest);
  }
}

}  // namespace panal
