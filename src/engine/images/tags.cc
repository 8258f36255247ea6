// Names of images.
#include <algorithm>

#include "engine/images/images.h"
#include "image/reference.h"

namespace panal {

Task<Result<>> Images::tag(const std::string& name, std::string target, TaggedBy by) {
  CO_TRY(const Image* found, find(name));
  CO_TRY(const ImageRef ref, parse_tagged(target));
  if (!ref.digest.empty()) co_return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
  if (ref.familiar_name() == "sha256")
    co_return fail(Code::kInvalid, "refusing to create an ambiguous tag using digest algorithm as name");
  const std::string id = found->id, tag = ref.familiar();
  Image named = *found;
  std::erase(named.tags, tag);
  named.tags.push_back(tag);
  std::ranges::sort(named.tags);
  named.tagged_at = loop_.wall_now();
  named.from_peer = false;
  if (by == TaggedBy::kUser) named.for_tasks = false;
  CO_TRYV(co_await store(named));
  images_[id] = std::move(named);
  for (auto& [other_id, image] : images_)
    if (other_id != id && std::erase(image.tags, tag) != 0) CO_TRYV(co_await store(image));
  told("tag", id, tag);
  co_return Result<>{};
}

Task<Result<>> Images::claim_for_user(std::string id) {
  const auto it = images_.find(id);
  if (it == images_.end() || !std::exchange(it->second.for_tasks, false)) co_return Result<>{};
  co_return co_await store(it->second);
}

Task<Result<>> Images::annotate(std::string id, std::map<std::string, std::string> annotations) {
  const auto it = images_.find(id);
  if (it == images_.end()) co_return fail(Code::kNotFound, "No such image: " + id);
  if (it->second.annotations == annotations) co_return Result<>{};
  it->second.annotations = std::move(annotations);
  co_return co_await store(it->second);
}

Task<Result<>> Images::note_pushed(std::string id, std::string name, std::string manifest) {
  auto it = images_.find(id);
  if (it == images_.end()) co_return Result<>{};
  Image& image = it->second;
  const std::string digest = layers_.sha256(manifest), known = name + "@" + digest;
  const bool as_here = digest == image.manifest_digest;
  const bool is_new = std::ranges::find(image.repo_digests, known) == image.repo_digests.end();
  if (!is_new && (as_here || digest == image.pushed_digest)) co_return Result<>{};
  if (is_new) image.repo_digests.push_back(known);
  std::ranges::sort(image.repo_digests);
  if (!as_here) {
    image.pushed = std::move(manifest);
    image.pushed_digest = digest;
  }
  co_return co_await store(image);
}

const Image* Images::with_manifest(const std::string& digest) const {
  for (const auto& [id, image] : images_)
    if (image.manifest_digest == digest || (!image.pushed.empty() && image.pushed_digest == digest))
      return &image;
  return nullptr;
}

std::string Images::known_manifest(const std::string& digest) const {
  if (const Image* image = with_manifest(digest))
    return image->manifest_digest == digest ? image->manifest : image->pushed;
  for (const auto& [id, image] : images_)
    if (!image.index.empty() && layers_.sha256(image.index) == digest) return image.index;
  return "";
}

PackedLayer Images::sent_layer(const std::string& diff_id) const {
  for (const auto& [chain, row] : layer_rows_)
    if (row.diff_id == diff_id && !row.sent_digest.empty()) return {row.sent_digest, row.sent_bytes, "+gzip"};
  return {};
}

Task<void> Images::note_sent(std::string diff_id, PackedLayer sent) {
  std::vector<Layer> changed;
  for (auto& [chain, row] : layer_rows_) {
    if (row.diff_id != diff_id || row.sent_digest == sent.digest) continue;
    row.sent_digest = sent.digest;
    row.sent_bytes = sent.size_bytes;
    changed.push_back(row);
  }
  for (const auto& row : changed) (void)co_await store(row);
}

std::vector<std::string> Images::with_all_tags(const std::vector<std::string>& names) const {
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
