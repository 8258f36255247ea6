#include "engine/images/multi_platform_store.h"

#include <algorithm>
#include <filesystem>

#include "engine/images/removal_plan.h"
#include "image/index_entries.h"

namespace panal {

// Makes the manifest list the stored blobs, if some were replaced; see layer_blobs.h. Like a pushed manifest,
// the original one describes the same image with other blobs.
static Image with_matching_manifest(Image image, const LayerStore& layers) {
  const auto listed = parse_manifest(image.manifest);
  if (!listed || listed->layer_digests == image.layer_digests) return image;
  std::vector<LayerBlob> blobs;
  for (const std::string& digest : image.layer_digests) {
    std::error_code error;
    const auto size = static_cast<int64_t>(std::filesystem::file_size(layers.blob_path(digest), error));
    blobs.push_back(describe_layer_blob(layers.blob_path(digest), digest, error ? 0 : size));
  }
  if (image.pushed_manifest.empty()) {
    image.pushed_manifest = image.manifest;
    image.pushed_digest = image.manifest_digest;
  }
  image.manifest = manifest_with_layers(image.manifest, blobs).value_or(image.manifest);
  image.manifest_digest = layers.sha256(image.manifest);
  return image;
}

Image stored_content(const NamedImage& named, const LayerStore& layers) {
  Image image = *named.image;
  if (!named.multi) return with_matching_manifest(std::move(image), layers);
  image.index = named.multi->index;
  image.manifest = named.variant->manifest;
  image.manifest_digest = layers.sha256(image.manifest);
  image.layer_digests = named.variant->layer_digests;
  image.pushed_manifest = named.variant->pushed_manifest;
  image.pushed_digest = image.pushed_manifest.empty() ? "" : layers.sha256(image.pushed_manifest);
  image.annotations.clear();  // The variant's manifest contains them.
  return with_matching_manifest(std::move(image), layers);
}

static void add_names(std::vector<std::string>& names, const std::vector<std::string>& more) {
  names.insert(names.end(), more.begin(), more.end());
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

// Returns a variant for each entry that lists the image. An entry that names no platform (`any_platform`)
// gets the platform of the image's config.
static std::vector<ImageVariant> listed_variants(const std::vector<IndexEntry>& entries, const Image& image) {
  std::vector<ImageVariant> out;
  for (const IndexEntry& entry : entries)
    if (entry.digest == image.manifest_digest || entry.digest == image.pushed_digest)
      out.push_back({entry.any_platform ? platform_of(image) : entry.platform, entry.digest, image.id,
                     image.manifest, image.layer_digests, image.pushed_manifest});
  return out;
}

// Adds the image to the record unless it has it. Returns the digest under which the index lists it, or "".
static std::string insert_variant(MultiPlatformImage& record, const std::vector<IndexEntry>& entries,
                                  const Image& image) {
  const auto known = std::ranges::find(record.variants, image.id, &ImageVariant::image_id);
  const std::vector<ImageVariant> variants = listed_variants(entries, image);
  // The index may list the image under another manifest than this one, but the record can know it by its ID.
  if (variants.empty()) return known == record.variants.end() ? "" : known->digest;

  const std::string& digest = variants.front().digest;
  if (std::ranges::find(record.variants, digest, &ImageVariant::digest) != record.variants.end())
    return digest;
  record.variants.insert(record.variants.end(), variants.begin(), variants.end());
  // The variants are kept in the order of the index.
  std::ranges::stable_sort(record.variants, {}, [&entries](const ImageVariant& variant) {
    return std::ranges::find(entries, variant.digest, &IndexEntry::digest);
  });
  return digest;
}

// Adds to `record` the names under which the single-platform `image` was pulled from the record's index: its
// repository digests of that index, and its tags in those repositories.
static void take_names(MultiPlatformImage& record, const Image& image) {
  for (const std::string& name : image.repo_digests) {
    if (!name.ends_with("@" + record.id)) continue;
    add_names(record.repo_digests, {name});
    for (const std::string& tag : image.tags)
      if (tag.substr(0, tag.rfind(':')) + "@" + record.id == name) add_names(record.tags, {tag});
  }
}

// ---- Adding

bool MultiPlatformStore::lists(const Source& source, const std::string& manifest,
                               const std::string& pushed_manifest) const {
  const std::string digest = layers_.sha256(manifest);
  const std::string pushed_digest = pushed_manifest.empty() ? "" : layers_.sha256(pushed_manifest);
  return std::ranges::any_of(list_images(source.index), [&](const IndexEntry& entry) {
    return entry.digest == digest || entry.digest == pushed_digest;
  });
}

// Returns the record of the source's index, or null. An index that was pushed from here belongs to the record
// that it was made from, provided that this record has the image `image_id`.
const MultiPlatformImage* MultiPlatformStore::find_record(const Source& source,
                                                          const std::string& image_id) const {
  const std::string digest = layers_.sha256(source.index);
  const auto& records = images_.catalog().multi_platform();
  if (const auto found = records.find(digest); found != records.end()) return &found->second;
  for (const auto& [id, record] : records)
    if (record.has_digest(digest) && record.has_image(image_id)) return &record;
  return nullptr;
}

// Returns every variant of the images that have one of the source's names now.
std::vector<NamedImage> MultiPlatformStore::images_named_by(const Source& source) const {
  std::vector<NamedImage> out;
  for (const auto* names : {&source.tags, &source.repo_digests})
    for (const std::string& name : *names)
      if (const auto named = images_.resolve(name))
        std::ranges::copy(images_.catalog().variants_of(*named), std::back_inserter(out));
  return out;
}

// Whether the store has a record of the index, or has a variant other than `image_id` under its names.
bool MultiPlatformStore::has_other_variant(const Source& source, const std::string& image_id) const {
  if (find_record(source, image_id)) return true;
  const std::vector<IndexEntry> entries = list_images(source.index);
  return std::ranges::any_of(images_named_by(source), [&](const NamedImage& named) {
    return named.image->id != image_id && !listed_variants(entries, stored_content(named, layers_)).empty();
  });
}

// Stores the record and takes its names from all other images. Its variants no longer count as build cache,
// and unless `for_tasks` is set, they are also protected from automatic removal.
Result<> MultiPlatformStore::store(MultiPlatformImage record, bool for_tasks) {
  ImageCatalog& catalog = images_.catalog();
  for (const ImageVariant& variant : record.variants) {
    TRYV(catalog.update(variant.image_id,
                        [](Image& image) { return std::exchange(image.build_step, false); }));
    if (!for_tasks) TRYV(images_.claim_for_user(variant.image_id));
  }
  const std::string id = record.id;
  std::vector<std::string> names = record.tags;
  add_names(names, record.repo_digests);
  TRYV(catalog.put(std::move(record)));
  return catalog.remove_names_from_others(id, names);
}

Result<std::string> MultiPlatformStore::add_variant(const Source& source, const std::string& image_id) {
  TRY(const Image* image, images_.find(image_id));
  // A new record starts with `from_peer` set, which stays only while every source is another node.
  const MultiPlatformImage* existing = find_record(source, image_id);
  MultiPlatformImage record =
      existing
          ? *existing
          : MultiPlatformImage{.id = layers_.sha256(source.index), .index = source.index, .from_peer = true};
  const std::vector<IndexEntry> entries = list_images(record.index);
  const std::string digest = insert_variant(record, entries, *image);
  if (digest.empty())
    return fail(Code::kInvalid, "the image index " + record.id + " does not list the image " + image_id);

  // Images that already have one of the names become variants, too, if the index lists them.
  for (const NamedImage& named : images_named_by(source)) {
    const bool is_listed = !insert_variant(record, entries, stored_content(named, layers_)).empty();
    if (is_listed && !named.multi) take_names(record, *named.image);
  }
  add_names(record.tags, source.tags);
  add_names(record.repo_digests, source.repo_digests);
  record.from_peer = record.from_peer && source.from_peer;
  // Inspect shows the variant that a user has pulled last. A pull for a task does not change that.
  if (!source.for_tasks) record.last_pulled = source.selects_variant ? digest : "";
  std::string id = record.id;
  TRYV(store(std::move(record), source.for_tasks));
  return id;
}

Result<std::string> MultiPlatformStore::assign_names(const Source& source, const std::string& image_id) {
  if (has_other_variant(source, image_id)) return add_variant(source, image_id);
  TRYV(images_.catalog().remove_names_from_others(image_id, source.tags));
  TRYV(images_.catalog().remove_names_from_others(image_id, source.repo_digests));
  TRYV(images_.catalog().update(image_id, [&source](Image& image) {
    add_names(image.tags, source.tags);
    add_names(image.repo_digests, source.repo_digests);
    return true;
  }));
  return image_id;
}

Result<> MultiPlatformStore::add_attestation(const std::string& id, ImageAttestation attestation) {
  const auto found = images_.catalog().multi_platform().find(id);
  if (found == images_.catalog().multi_platform().end()) return fail(Code::kNotFound, "No such image: " + id);
  MultiPlatformImage record = found->second;
  std::erase_if(record.attestations,
                [&](const ImageAttestation& other) { return other.digest == attestation.digest; });
  record.attestations.push_back(std::move(attestation));
  return images_.catalog().put(std::move(record));
}

Result<std::string> MultiPlatformStore::create(const std::vector<BuiltImage>& images,
                                               const std::map<std::string, std::string>& index_annotations) {
  std::vector<ImageVariant> variants;
  std::vector<IndexEntry> entries;
  for (const BuiltImage& built : images) {
    TRY(const Image* image, images_.find(built.id));
    TRY(const std::string manifest, manifest_with_annotations(image->manifest, image->annotations));
    entries.push_back(make_index_entry(manifest, layers_.sha256(manifest), built.platform));
    variants.push_back(
        {built.platform, entries.back().digest, image->id, manifest, image->layer_digests, ""});
  }
  TRY(const std::string index, manifest_with_annotations(make_index(entries), index_annotations));
  std::string id = layers_.sha256(index);

  // An unchanged build keeps the names and the pushed documents of the previous one.
  const MultiPlatformImage* existing = find_record({.index = index}, "");
  MultiPlatformImage record = existing ? *existing : MultiPlatformImage{.id = id, .index = index};
  // This fills a new record, and restores the platforms that were removed from an existing one.
  if (record.variants.size() != variants.size()) record.variants = std::move(variants);
  record.from_peer = false;
  record.last_pulled.clear();
  TRYV(store(std::move(record), /*for_tasks=*/false));
  return id;
}

// ---- Removing

// Whether the image has no name of its own, and no multi-platform image except `owner_id` needs it.
bool MultiPlatformStore::is_exclusive(const std::string& image_id, const std::string& owner_id) const {
  const Image* image = images_.catalog().get(image_id);
  return image && image->tags.empty() && image->repo_digests.empty() &&
         std::ranges::all_of(images_.catalog().containing(image_id),
                             [&](const NamedImage& named) { return named.id() == owner_id; });
}

// Replaces a record with one that has fewer variants, and deletes the content that nothing needs any more.
Task<Result<ImageRemoval>> MultiPlatformStore::shrink(MultiPlatformImage remaining, RemoveOptions options) {
  const MultiPlatformImage before = images_.catalog().multi_platform().at(remaining.id);
  ImageRemoval removal;
  if (remaining.variants.empty()) {
    images_.publish_event("delete", before.id, before.id);
    removal.deleted.push_back(before.id);
  }
  CO_TRYV(images_.catalog().put(std::move(remaining)));  // This deletes a record that has no variants.

  for (const ImageVariant& variant : before.variants) {
    // A variant's image stays if a container runs it, or if it has a name or another owner. The empty owner
    // ID matches no record, so a variant that `remaining` still lists stays, too.
    bool running = false;
    options.in_use(variant.image_id, running);
    if (running || !is_exclusive(variant.image_id, /*owner_id=*/"")) continue;
    CO_TRY(const auto deleted,
           co_await images_.erase_with_parents(variant.image_id, options.parents, options.in_use));
    removal.deleted.insert(removal.deleted.end(), deleted.begin(), deleted.end());
  }
  co_await images_.remove_unreferenced(/*chain_ids=*/{}, before.blobs());
  co_return removal;
}

// Records in `user` a container that uses the image `id`, unless `user` already names a running one.
static void add_user(ImageUser& user, const Images::InUse& in_use, const std::string& id) {
  ImageUser found;
  found.container = in_use(id, found.running);
  if (!user.running && !found.container.empty()) user = std::move(found);
}

Task<Result<ImageRemoval>> MultiPlatformStore::remove(std::string id, std::string name,
                                                      RemoveOptions options) {
  MultiPlatformImage record = images_.catalog().multi_platform().at(id);
  // A container can block the removal only if it uses this image, or a variant that would be deleted with it.
  ImageUser user;
  add_user(user, options.in_use, id);
  for (const ImageVariant& variant : record.variants)
    if (is_exclusive(variant.image_id, id)) add_user(user, options.in_use, variant.image_id);

  // plan_image_removal() takes an Image, of which it reads only the ID and the names.
  Image names;
  names.id = id;
  names.tags = record.tags;
  names.repo_digests = record.repo_digests;
  CO_TRY(const ImageRemovalPlan plan, plan_image_removal(names, name, options.force, user));
  for (const auto& reference : plan.untag) {
    std::erase(record.tags, reference);
    std::erase(record.repo_digests, reference);
    images_.publish_event("untag", id, id);
  }
  if (!plan.deletes_image) {
    CO_TRYV(images_.catalog().put(std::move(record)));
    co_return ImageRemoval{.untagged = plan.untag};
  }
  // shrink() deletes a record that has no variants.
  record.variants.clear();
  CO_TRY(ImageRemoval removal, co_await shrink(std::move(record), std::move(options)));
  removal.untagged = plan.untag;
  co_return removal;
}

Task<Result<ImageRemoval>> MultiPlatformStore::remove_platforms(std::string name,
                                                                std::vector<ImagePlatform> platforms,
                                                                RemoveOptions options) {
  CO_TRY(const NamedImage named, images_.resolve(name));
  // A single-platform image is removed as a whole, provided that it has exactly the requested platform.
  if (!named.multi) {
    for (const ImagePlatform& platform : platforms) {
      if (normalize_platform(platform_of(*named.image)).text() != platform.text())
        co_return missing_platform_error(name, named, platform);
    }
    co_return co_await images_.remove(name, options.force, options.parents, options.in_use);
  }

  MultiPlatformImage remaining = *named.multi;
  ImageUser user;
  for (const ImagePlatform& platform : platforms) {
    // A compatible variant is not good enough, because linux/arm64 must never remove linux/arm/v7.
    const auto is_requested = [&platform](const ImageVariant& variant) {
      return normalize_platform(variant.platform).text() == platform.text();
    };
    const auto variant = std::ranges::find_if(named.multi->variants, is_requested);
    if (variant == named.multi->variants.end()) co_return missing_platform_error(name, named, platform);
    if (is_exclusive(variant->image_id, remaining.id)) add_user(user, options.in_use, variant->image_id);
    std::erase_if(remaining.variants, is_requested);
  }
  if (remaining.variants.empty()) co_return co_await remove(remaining.id, remaining.id, std::move(options));
  CO_TRYV(check_platform_removal(remaining.id, remaining.tags.size(), options.force, user));
  co_return co_await shrink(std::move(remaining), std::move(options));
}

std::unexpected<Error> missing_platform_error(const std::string& name, const NamedImage& named,
                                              const ImagePlatform& platform) {
  if (!named.multi)
    if (const auto compatible = check_platform(name, *named.image, platform); !compatible)
      return fail(compatible.error());
  return fail(Code::kNotFound, "image with reference " + name +
                                   " was found but does not provide the specified platform (" +
                                   platform.text() + ")");
}

}  // namespace panal
