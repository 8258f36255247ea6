#include "engine/images/images.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "image/config.h"
#include "image/reference.h"
#include "model/image_json.h"

namespace panal {

Result<> Images::load() {
  // An unreadable record does not prevent loading the others. It disables garbage collection, because it may
  // refer to any file.
  const auto read = [this]<class T>(const std::vector<std::pair<std::string, std::string>>& records,
                                    std::map<std::string, T>& table) {
    for (const auto& [id, json] : records) {
      if (auto record = decode_json<T>(json)) {
        table[id] = std::move(*record);
        continue;
      }
      log::error("msg=\"skipping an unreadable image or layer record\" id={}", id);
      has_unreadable_records_ = true;
    }
  };
  TRY(const auto layers, db_.list("layer"));
  read(layers, layer_records_);
  for (const auto& [id, layer] : layer_records_)
    next_layer_number_ = std::max(next_layer_number_, layer.number + 1);
  TRY(const auto images, db_.list("image"));
  read(images, images_);
  for (auto& [id, layer] : layer_records_)
    if (!layers_.has_blob(layer.blob_digest)) repoint_layer_blob(layer);
  return {};
}

Task<Result<>> Images::store(const Image& image) { co_return db_.put("image", image.id, encode_json(image)); }

const Layer* Images::layer(const std::string& chain_id) const {
  auto it = layer_records_.find(chain_id);
  return it == layer_records_.end() ? nullptr : &it->second;
}

const Image* Images::find_by_reference(const ImageRef& ref) const {
  for (const auto& [id, image] : images_) {
    if (ref.digest.empty()) {
      if (std::ranges::find(image.tags, ref.familiar()) != image.tags.end()) return &image;
      continue;
    }
    if (std::ranges::find(image.repo_digests, ref.familiar_name() + "@" + ref.digest) !=
        image.repo_digests.end())
      return &image;
    if (!image.has_digest(ref.digest)) continue;
    for (const auto& tag : image.tags)
      if (auto t = parse_reference(tag); t && t->domain == ref.domain && t->path == ref.path) return &image;
  }
  return nullptr;
}

// Builds print step IDs with this many digits. A shorter prefix matches only listed images.
static constexpr size_t kShortIdDigits = 12;

// Returns null if no image matches, or if a prefix without "sha256:" is ambiguous.
Result<const Image*> Images::find_by_id_prefix(const std::string& name) const {
  if (!looks_like_id(name)) return nullptr;
  const std::string prefix = name.starts_with("sha256:") ? name : "sha256:" + name;
  const bool include_steps = prefix.size() - 7 >= kShortIdDigits;
  const Image* found = nullptr;
  for (auto it = images_.lower_bound(prefix); it != images_.end() && it->first.starts_with(prefix); ++it) {
    if (it->second.is_hidden() && !include_steps) continue;
    if (found && name.starts_with("sha256:"))
      return fail(Code::kInvalid, "image ID prefix " + name + " is ambiguous");
    if (found) return nullptr;
    found = &it->second;
  }
  return found;
}

// A name such as "db" or "cafe" is tried as a reference before it is tried as an ID prefix.
Result<const Image*> Images::find(const std::string& name) const {
  const auto exact = images_.find(name.starts_with("sha256:") ? name : "sha256:" + name);
  if (exact != images_.end()) return &exact->second;
  const auto ref = parse_tagged_reference(name);
  if (ref)
    if (const Image* image = find_by_reference(*ref)) return image;
  TRY(const Image* by_id, find_by_id_prefix(name));
  if (by_id) return by_id;
  if (!ref && !name.starts_with("sha256:")) return std::unexpected(ref.error());
  return fail(Code::kNotFound, "No such image: " + (ref ? ref->familiar() : name));
}

Result<const Image*> Images::find_content(const std::string& name) const {
  auto found = find(name);
  const auto ref = parse_tagged_reference(name);
  if (found || !ref || ref->digest.empty()) return found;
  for (const auto& [id, image] : images_)
    if (image.has_digest(ref->digest)) return &image;
  return found;
}

std::vector<int64_t> Images::layer_numbers(const Image& image) const {
  std::vector<int64_t> out;
  for (const auto& chain : image.chain_ids)
    if (const Layer* record = layer(chain)) out.push_back(record->number);
  return out;
}

// Each layer is unpacked once, even if several images need it concurrently.
Task<Result<>> Images::unpack_layer(const Image& image, size_t layer_index,
                                    std::function<void(int64_t)> progress) {
  const std::string chain = image.chain_ids[layer_index], diff_id = image.diff_ids[layer_index],
                    digest = image.layer_digests[layer_index];
  while (unpacking_.contains(chain)) (void)co_await unpacked_.wait(loop_);
  if (layer_records_.contains(chain)) co_return Result<>{};
  unpacking_.insert(chain);
  const int64_t number = next_layer_number_++;
  auto unpacked = co_await layers_.unpack(layers_.blob_path(digest), digest, number, std::move(progress));
  if (unpacked && unpacked->diff_id != diff_id)
    unpacked = fail(Code::kInvalid, "layer " + digest + " has the diff ID " + unpacked->diff_id +
                                        ", but the image config lists " + diff_id);
  Result<> stored;
  if (unpacked) {
    Layer record{chain, diff_id, digest, number, unpacked->size_bytes, boot_id_};
    stored = co_await store(record);
    if (stored) {
      layer_records_[chain] = record;
      schedule_sync(unsynced_layers_, chain);
    }
  } else {
    (void)co_await layers_.remove_layer(number);
  }
  unpacking_.erase(chain);
  unpacked_.notify(loop_);
  if (!unpacked) co_return std::unexpected(unpacked.error());
  co_return stored;
}

Task<Result<std::string>> Images::add(Image image, std::vector<std::string> tags) {
  if (image.diff_ids.size() != image.layer_digests.size())
    co_return fail(Code::kInvalid,
                   "invalid image: the config lists " + std::to_string(image.diff_ids.size()) +
                       " layers, but the manifest lists " + std::to_string(image.layer_digests.size()));
  for (size_t i = 0; i < image.chain_ids.size(); ++i) CO_TRYV(co_await unpack_layer(image, i));
  std::set<std::string> names;
  std::vector<std::string> replaced;  // the previous blobs of the same image
  for (const auto& tag : tags) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(tag));
    names.insert(ref.familiar());
  }
  for (const auto& chain : image.chain_ids) image.size_bytes += layer_records_[chain].size_bytes;
  if (auto it = images_.find(image.id); it != images_.end()) {
    names.insert(it->second.tags.begin(), it->second.tags.end());
    image.created_at = it->second.created_at;
    image.from_peer = image.from_peer && it->second.from_peer;
    image.pulled_for_tasks = image.pulled_for_tasks && it->second.pulled_for_tasks;
    image.tagged_at = std::max(image.tagged_at, it->second.tagged_at);
    std::set<std::string> digests(image.repo_digests.begin(), image.repo_digests.end());
    digests.insert(it->second.repo_digests.begin(), it->second.repo_digests.end());
    image.repo_digests.assign(digests.begin(), digests.end());
    if (image.index.empty()) image.index = it->second.index;
    if (image.pushed_manifest.empty()) {
      image.pushed_manifest = it->second.pushed_manifest;
      image.pushed_digest = it->second.pushed_digest;
    }
    if (image.build_key.empty()) {
      image.build_key = it->second.build_key;
      image.parent = it->second.parent;
    }
    image.build_step = image.build_step && it->second.build_step;
    replaced = it->second.layer_digests;
    replaced.push_back(it->second.manifest_digest);
  }
  if (image.created_at == WallTime{})
    image.created_at = parse_rfc3339(image.created).value_or(loop_.wall_now());
  // A tag or repository digest refers to only one image.
  for (auto& [id, other] : images_) {
    if (id == image.id) continue;
    const size_t before = other.tags.size() + other.repo_digests.size();
    std::erase_if(other.tags, [&](const std::string& t) { return names.contains(t); });
    std::erase_if(other.repo_digests, [&](const std::string& d) {
      return std::ranges::find(image.repo_digests, d) != image.repo_digests.end();
    });
    if (other.tags.size() + other.repo_digests.size() != before) CO_TRYV(co_await store(other));
  }
  image.tags.assign(names.begin(), names.end());
  image.boot_id = boot_id_;
  CO_TRYV(co_await store(image));
  const std::string id = image.id;
  images_[id] = std::move(image);
  schedule_sync(unsynced_images_, id);
  co_await remove_unreferenced({}, std::move(replaced));
  co_return id;
}

// The archive's manifest is kept, which preserves its digest, unless it refers to other blobs.
Task<Result<std::string>> Images::load_archive_image(ArchiveImage archived,
                                                     std::optional<ImagePlatform> platform) {
  CO_TRY(const std::string config, read_file(archived.config.file, 8 << 20));
  CO_TRY(Image image, image_from_config(config, layers_.sha256(config), layers_));
  if (platform && !is_platform_compatible(platform_of(image), *platform))
    co_return fail(Code::kNotFound, "requested platform (" + platform->text() + ") not found: image is for " +
                                        platform_of(image).text());
  std::vector<LayerBlob> blobs;
  for (const auto& file : archived.layers) {
    image.layer_digests.push_back(file.digest);
    blobs.push_back(describe_layer_blob(exists(file.file) ? file.file : layers_.blob_path(file.digest),
                                        file.digest, file.size_bytes));
  }
  const auto archived_manifest = parse_manifest(archived.manifest);
  const bool matches = archived_manifest && archived_manifest->config_digest == image.id &&
                       archived_manifest->layer_digests == image.layer_digests;
  image.manifest = matches ? archived.manifest : make_manifest(image.id, config.size(), blobs);
  image.manifest_digest = layers_.sha256(image.manifest);
  co_return co_await store_and_add(std::move(image), config, std::move(archived.layers),
                                   std::move(archived.tags));
}

// Moves the blobs into the content store, unpacks the layers and stores the record. After a failure, it
// removes what is unreferenced.
Task<Result<std::string>> Images::store_and_add(Image image, const std::string& config,
                                                std::vector<ArchiveFile> layers,
                                                std::vector<std::string> tags) {
  std::vector<std::string> digests = image.layer_digests;
  digests.insert(digests.end(), {image.id, image.manifest_digest});
  const std::vector<std::string> chains = image.chain_ids;
  auto work = [&]() -> Task<Result<std::string>> {
    const Pin blobs(*this, digests), unpacked(*this, chains);
    for (const auto& file : layers)
      if (exists(file.file)) CO_TRYV(layers_.adopt_blob(file.file, file.digest));
    CO_TRYV(layers_.write_blob(image.id, config));
    CO_TRYV(layers_.write_blob(image.manifest_digest, image.manifest));
    co_return co_await add(std::move(image), std::move(tags));
  };
  auto id = co_await work();
  if (!id) co_await remove_unreferenced(chains, digests);
  co_return id;
}

Task<Result<std::vector<std::string>>> Images::load_archive(Source source,
                                                            std::optional<ImagePlatform> platform) {
  const std::string dir = layers_.new_ingest_dir();
  std::vector<std::string> lines;
  auto work = [&]() -> Task<Result<>> {
    CO_TRY(const auto files, co_await layers_.open_archive(std::move(source), dir));
    CO_TRY(const auto found, images_in_archive(files, platform));
    for (const auto& archived : found) {
      CO_TRY(const std::string id, co_await load_archive_image(archived, platform));
      if (archived.tags.empty()) lines.push_back("Loaded image ID: " + id);
      for (const auto& tag : archived.tags) {
        auto ref = parse_tagged_reference(tag);
        lines.push_back("Loaded image: " + (ref ? ref->familiar() : tag));
        publish_event("load", id, tag);
      }
    }
    co_return Result<>{};
  };
  auto result = co_await work();
  co_await layers_.remove_ingest_dir(dir);
  if (!result) co_return std::unexpected(result.error());
  co_return lines;
}

Task<Result<std::string>> Images::add_incoming(IncomingImage incoming) {
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(incoming.manifest));
  CO_TRY(Image image, image_from_config(incoming.config, layers_.sha256(incoming.config), layers_));
  if (image.id != manifest_info.config_digest)
    co_return fail(Code::kInvalid, "image config does not match its digest " + manifest_info.config_digest);
  image.layer_digests = manifest_info.layer_digests;
  image.manifest = std::move(incoming.manifest);
  image.index = std::move(incoming.index);
  image.repo_digests = std::move(incoming.repo_digests);
  image.manifest_digest = layers_.sha256(image.manifest);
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
    image.pushed_digest = layers_.sha256(incoming.pushed);
    image.pushed_manifest = std::move(incoming.pushed);
  }
  co_return co_await store_and_add(std::move(image), incoming.config, {}, std::move(incoming.tags));
}

void Images::publish_event(std::string action, const std::string& id, std::string name) {
  const auto it = images_.find(id);
  auto attributes = it == images_.end() ? std::map<std::string, std::string>() : it->second.config.labels;
  attributes["name"] = std::move(name);
  events_.publish("image", std::move(action), id, std::move(attributes));
}

Task<Result<ImageRemoval>> Images::remove(std::string name, bool force, Parents parents, InUse in_use) {
  CO_TRY(const Image* found, find(name));
  const std::string id = found->id;
  ImageRemoval out;
  auto ref = parse_tagged_reference(name);
  const bool by_digest = ref && !ref->digest.empty() && !found->tags.empty() &&
                         std::ranges::find(found->repo_digests, ref->familiar_name() + "@" + ref->digest) !=
                             found->repo_digests.end();
  const bool by_tag =
      by_digest || (ref && std::ranges::find(found->tags, ref->familiar()) != found->tags.end());
  bool running = false;
  const std::string container = in_use(id, running);
  const std::string short_id = id.substr(7, 12);
  if (!by_tag && found->tags.size() > 1 && !force)
    co_return fail(Code::kConflict, "conflict: unable to delete " + short_id +
                                        " (must be forced) - image is referenced in multiple repositories");
  if (!by_digest && !(by_tag && found->tags.size() > 1) && !container.empty() &&
      (by_tag ? !force : running || !force))
    co_return fail(
        Code::kConflict,
        "conflict: unable to " +
            std::string(by_tag ? "remove repository reference \"" + name + "\"" : "delete " + short_id) +
            (running && !by_tag ? " (cannot be forced) - "
             : by_tag           ? " (must force) - "
                                : " (must be forced) - ") +
            (by_tag ? "container " + container + " is using its referenced image " + short_id
                    : std::string("image is being used by ") +
                          (running ? "running container " : "stopped container ") + container));
  std::vector<std::string> references = by_digest ? std::vector<std::string>{}
                                        : by_tag  ? std::vector<std::string>{ref->familiar()}
                                                  : found->tags;
  // The digests of a repository are removed with its last tag.
  const auto in_use_by_tag = [&](const std::string& repository) {
    return std::ranges::any_of(found->tags, [&](const std::string& t) {
      return t.substr(0, t.rfind(':')) == repository && std::ranges::find(references, t) == references.end();
    });
  };
  for (const auto& digest : found->repo_digests) {
    const std::string repository = digest.substr(0, digest.find('@'));
    if (by_digest ? digest == repository + "@" + ref->digest && repository == ref->familiar_name()
                  : !in_use_by_tag(repository) && (!by_tag || repository == ref->familiar_name()))
      references.push_back(digest);
  }
  Image updated = *found;
  for (const auto& tag : references) {
    std::erase(updated.tags, tag);
    std::erase(updated.repo_digests, tag);
  }
  CO_TRYV(co_await store(updated));
  if (!images_.contains(id)) co_return out;  // removed concurrently
  auto& image = images_[id] = std::move(updated);
  for (const auto& tag : references) {
    out.untagged.push_back(tag);
    publish_event("untag", id, id);
  }
  // A stopped container retains its layers, but not the image's name and record.
  if (!image.tags.empty() || (by_tag && !image.repo_digests.empty()) ||
      (!container.empty() && (running || !force)))
    co_return out;
  std::string next = image.parent;
  CO_TRYV(co_await erase(id));
  out.deleted.push_back(id);
  while (parents == Parents::kRemove) {
    const auto step = images_.find(next);
    if (step == images_.end() || !step->second.is_hidden() || has_children(next) || pinned_.contains(next) ||
        !in_use(next, running).empty())
      break;
    out.deleted.push_back(next);
    const std::string step_id = std::exchange(next, step->second.parent);
    CO_TRYV(co_await erase(step_id));
  }
  co_return out;
}

Task<Result<>> Images::erase(std::string id) {
  CO_TRYV(db_.erase("image", id));
  publish_event("delete", id, id);
  const Image image = std::move(images_[id]);
  images_.erase(id);
  std::vector<std::string> digests = image.layer_digests;
  digests.insert(digests.end(), {image.id, image.manifest_digest});
  co_await remove_unreferenced(image.chain_ids, digests);
  co_return Result<>{};
}

}  // namespace panal
