// Tags, annotations and repository digests of images.
#include <algorithm>

#include "engine/images/images.h"
#include "image/reference.h"

namespace panal {

Task<Result<>> Images::tag(const std::string& name, std::string target, TaggedBy by) {
  CO_TRY(const Image* found, find(name));
  CO_TRY(const ImageRef ref, parse_tagged_reference(target));
  if (!ref.digest.empty()) co_return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
  if (ref.familiar_name() == "sha256")
    co_return fail(Code::kInvalid, "refusing to create an ambiguous tag using digest algorithm as name");
  const std::string id = found->id, tag = ref.familiar();
  Image updated = *found;
  std::erase(updated.tags, tag);
  updated.tags.push_back(tag);
  std::ranges::sort(updated.tags);
  updated.tagged_at = loop_.wall_now();
  updated.from_peer = false;
  if (by == TaggedBy::kUser) updated.pulled_for_tasks = false;
  CO_TRYV(co_await store(updated));
  images_[id] = std::move(updated);
  for (auto& [other_id, image] : images_)
    if (other_id != id && std::erase(image.tags, tag) != 0) CO_TRYV(co_await store(image));
  publish_event("tag", id, tag);
  co_return Result<>{};
}

Task<Result<>> Images::claim_for_user(std::string id) {
  const auto it = images_.find(id);
  if (it == images_.end() || !std::exchange(it->second.pulled_for_tasks, false)) co_return Result<>{};
  co_return co_await store(it->second);
}

Task<Result<>> Images::annotate(std::string id, std::map<std::string, std::string> annotations) {
  const auto it = images_.find(id);
  if (it == images_.end()) co_return fail(Code::kNotFound, "No such image: " + id);
  if (it->second.annotations == annotations) co_return Result<>{};
  it->second.annotations = std::move(annotations);
  co_return co_await store(it->second);
}

Task<Result<>> Images::record_push(std::string id, std::string name, std::string manifest) {
  auto it = images_.find(id);
  if (it == images_.end()) co_return Result<>{};
  Image& image = it->second;
  const std::string digest = layers_.sha256(manifest), repo_digest = name + "@" + digest;
  const bool is_local_manifest = digest == image.manifest_digest;
  const bool is_new = std::ranges::find(image.repo_digests, repo_digest) == image.repo_digests.end();
  if (!is_new && (is_local_manifest || digest == image.pushed_digest)) co_return Result<>{};
  if (is_new) image.repo_digests.push_back(repo_digest);
  std::ranges::sort(image.repo_digests);
  if (!is_local_manifest) {
    image.pushed_manifest = std::move(manifest);
    image.pushed_digest = digest;
  }
  co_return co_await store(image);
}

const Image* Images::find_by_manifest_digest(const std::string& digest) const {
  for (const auto& [id, image] : images_)
    if (image.manifest_digest == digest || (!image.pushed_manifest.empty() && image.pushed_digest == digest))
      return &image;
  return nullptr;
}

std::string Images::find_manifest(const std::string& digest) const {
  if (const Image* image = find_by_manifest_digest(digest))
    return image->manifest_digest == digest ? image->manifest : image->pushed_manifest;
  for (const auto& [id, image] : images_)
    if (!image.index.empty() && layers_.sha256(image.index) == digest) return image.index;
  return "";
}

LayerBlob Images::find_pushed_layer(const std::string& diff_id) const {
  for (const auto& [chain, record] : layer_records_)
    if (record.diff_id == diff_id && !record.pushed_digest.empty())
      return {record.pushed_digest, record.pushed_bytes, "+gzip"};
  return {};
}

Task<void> Images::record_pushed_layer(std::string diff_id, LayerBlob blob) {
  std::vector<Layer> changed;
  for (auto& [chain, record] : layer_records_) {
    if (record.diff_id != diff_id || record.pushed_digest == blob.digest) continue;
    record.pushed_digest = blob.digest;
    record.pushed_bytes = blob.size_bytes;
    changed.push_back(record);
  }
  for (const auto& record : changed) (void)co_await store(record);
}

std::vector<std::string> Images::expand_repositories(const std::vector<std::string>& names) const {
  std::vector<std::string> out;
  for (const auto& name : names) {
    const size_t before = out.size();
    const auto ref = parse_reference(name);
    if (ref && ref->tag.empty() && ref->digest.empty())
      for (const auto& [id, image] : images_)
        for (const auto& tag : image.tags)
          if (const auto t = parse_reference(tag); t && t->familiar_name() == ref->familiar_name())
            out.push_back(tag);
    if (out.size() == before) out.push_back(name);
  }
  return out;
}

}  // namespace panal
