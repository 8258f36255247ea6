#include "engine/images/catalog.h"

#include <algorithm>

#include "engine/images/records.h"
#include "image/reference.h"

namespace panal {

static bool includes_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

Result<bool> ImageCatalog::load() { return load_image_records(db_, "image", images_); }

const Image* ImageCatalog::get(const std::string& id) const {
  const auto it = images_.find(id);
  return it == images_.end() ? nullptr : &it->second;
}

const Image* ImageCatalog::find_by_reference(const ImageRef& ref) const {
  const std::string tag_name = ref.familiar();
  const std::string repo_digest = ref.familiar_name() + "@" + ref.digest;
  for (const auto& [id, image] : images_) {
    if (ref.digest.empty()) {
      if (includes_name(image.tags, tag_name)) return &image;
      continue;
    }
    if (includes_name(image.repo_digests, repo_digest)) return &image;
    if (!image.has_digest(ref.digest)) continue;
    for (const auto& tag : image.tags)
      if (auto t = parse_reference(tag); t && t->domain == ref.domain && t->path == ref.path) return &image;
  }
  return nullptr;
}

// Builds print step IDs with this many digits. A shorter prefix matches only listed images.
static constexpr size_t kShortIdDigits = 12;

// Returns null if no image matches, or if a prefix without "sha256:" is ambiguous.
Result<const Image*> ImageCatalog::find_by_id_prefix(const std::string& name) const {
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
Result<const Image*> ImageCatalog::find(const std::string& name) const {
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

Result<const Image*> ImageCatalog::find_content(const std::string& name) const {
  auto found = find(name);
  const auto ref = parse_tagged_reference(name);
  if (found || !ref || ref->digest.empty()) return found;
  for (const auto& [id, image] : images_)
    if (image.has_digest(ref->digest)) return &image;
  return found;
}

const Image* ImageCatalog::find_by_manifest_digest(const std::string& digest) const {
  for (const auto& [id, image] : images_)
    if (image.manifest_digest == digest || (!image.pushed_manifest.empty() && image.pushed_digest == digest))
      return &image;
  return nullptr;
}

std::vector<std::string> ImageCatalog::expand_repositories(const std::vector<std::string>& names) const {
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

bool ImageCatalog::has_children(const std::string& id) const {
  return std::ranges::any_of(images_, [&](const auto& entry) { return entry.second.parent == id; });
}

bool ImageCatalog::references(const std::string& name) const {
  return std::ranges::any_of(images_, [&](const auto& entry) {
    const Image& image = entry.second;
    return image.id == name || image.manifest_digest == name || includes_name(image.chain_ids, name) ||
           includes_name(image.layer_digests, name);
  });
}

Result<> ImageCatalog::store(const Image& image) { return db_.put("image", image.id, encode_json(image)); }

Result<> ImageCatalog::put(Image image) {
  TRYV(store(image));
  const std::string id = image.id;
  images_[id] = std::move(image);
  return {};
}

Result<> ImageCatalog::reserve_names(const std::string& owner_id, const std::vector<std::string>& names) {
  if (names.empty()) return {};
  const auto is_reserved = [&names](const std::string& name) { return includes_name(names, name); };
  for (auto& [id, image] : images_) {
    if (id == owner_id) continue;
    const size_t removed =
        std::erase_if(image.tags, is_reserved) + std::erase_if(image.repo_digests, is_reserved);
    if (removed > 0) TRYV(store(image));
  }
  return {};
}

Result<> ImageCatalog::update(const std::string& id, const std::function<bool(Image&)>& change) {
  const auto it = images_.find(id);
  if (it == images_.end()) return fail(Code::kNotFound, "No such image: " + id);
  return change(it->second) ? store(it->second) : Result<>{};
}

Result<Image> ImageCatalog::erase(const std::string& id) {
  const auto it = images_.find(id);
  if (it == images_.end()) return fail(Code::kNotFound, "No such image: " + id);
  TRYV(db_.erase("image", id));
  return std::move(images_.extract(it).mapped());
}

}  // namespace panal
