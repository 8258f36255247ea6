#include "engine/images/catalog.h"

#include <algorithm>
#include <set>

#include "engine/images/records.h"
#include "image/reference.h"

namespace panal {

static bool includes_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

static constexpr const char* kMultiPlatformTable = "image-index";

Result<bool> ImageCatalog::load() {
  TRY(const bool images_readable, load_image_records(db_, "image", images_));
  TRY(const bool multi_platform_readable,
      load_image_records(db_, kMultiPlatformTable, multi_platform_, decode_multi_platform_image));
  // Variants whose image record was unreadable are dropped, and so are images that have no variant left.
  for (auto& [id, multi] : multi_platform_)
    std::erase_if(multi.variants, [this](const ImageVariant& variant) { return !get(variant.image_id); });
  std::erase_if(multi_platform_, [](const auto& entry) { return entry.second.variants.empty(); });
  return images_readable && multi_platform_readable;
}

const Image* ImageCatalog::get(const std::string& id) const {
  const auto it = images_.find(id);
  return it == images_.end() ? nullptr : &it->second;
}

NamedImage ImageCatalog::select(const MultiPlatformImage& multi, const ImageVariant& variant) const {
  return {get(variant.image_id), &multi, &variant};
}

std::optional<NamedImage> ImageCatalog::find_by_id(const std::string& id) const {
  if (const Image* image = get(id)) return NamedImage{image};
  const auto multi = multi_platform_.find(id);
  if (multi == multi_platform_.end()) return std::nullopt;
  return select(multi->second, multi->second.default_variant());
}

// Returns the ID of the record that `ref` names, or "". A digest also matches if the record has a tag in the
// same repository.
template <class Record>
static std::string find_id(const std::map<std::string, Record>& records, const ImageRef& ref) {
  const std::string tag_name = ref.familiar();
  const std::string repo_digest = ref.familiar_name() + "@" + ref.digest;
  for (const auto& [id, record] : records) {
    if (ref.digest.empty()) {
      if (includes_name(record.tags, tag_name)) return id;
      continue;
    }
    if (includes_name(record.repo_digests, repo_digest)) return id;
    if (!record.has_digest(ref.digest)) continue;
    for (const auto& tag : record.tags)
      if (auto t = parse_reference(tag); t && t->domain == ref.domain && t->path == ref.path) return id;
  }
  return "";
}

std::optional<NamedImage> ImageCatalog::find_by_reference(const ImageRef& ref) const {
  const std::string id = find_id(multi_platform_, ref);
  return find_by_id(id.empty() ? find_id(images_, ref) : id);
}

// Builds print step IDs with this many digits. A shorter prefix matches only listed images.
static constexpr size_t kShortIdDigits = 12;

// Returns nullopt if no image matches, or if a prefix without "sha256:" is ambiguous.
Result<std::optional<NamedImage>> ImageCatalog::find_by_id_prefix(const std::string& name) const {
  if (!looks_like_id(name)) return std::nullopt;
  const std::string prefix = name.starts_with("sha256:") ? name : "sha256:" + name;
  // The 7 is the length of "sha256:".
  const bool include_steps = prefix.size() - 7 >= kShortIdDigits;
  std::vector<std::string> ids;
  for (auto it = images_.lower_bound(prefix); it != images_.end() && it->first.starts_with(prefix); ++it)
    // A hidden image is an untagged build step.
    if (include_steps || !it->second.is_hidden()) ids.push_back(it->first);
  for (const auto& [id, multi] : multi_platform_)
    if (id.starts_with(prefix)) ids.push_back(id);
  if (ids.size() > 1 && name.starts_with("sha256:"))
    return fail(Code::kInvalid, "image ID prefix " + name + " is ambiguous");
  return ids.size() == 1 ? find_by_id(ids[0]) : std::nullopt;
}

// A name such as "db" or "cafe" is tried as a reference before it is tried as an ID prefix.
Result<NamedImage> ImageCatalog::resolve(const std::string& name) const {
  if (const auto exact = find_by_id(name.starts_with("sha256:") ? name : "sha256:" + name)) return *exact;
  const auto ref = parse_tagged_reference(name);
  if (ref)
    if (const auto named = find_by_reference(*ref)) return *named;
  TRY(const auto by_id, find_by_id_prefix(name));
  if (by_id) return *by_id;
  // A name that is neither a valid reference nor an ID gets the parser's error.
  if (!ref && !name.starts_with("sha256:")) return std::unexpected(ref.error());
  return fail(Code::kNotFound, "No such image: " + (ref ? ref->familiar() : name));
}

Result<const Image*> ImageCatalog::find(const std::string& name) const {
  TRY(const NamedImage named, resolve(name));
  return named.image;
}

Result<NamedImage> ImageCatalog::resolve_content(const std::string& name) const {
  auto found = resolve(name);
  const auto ref = parse_tagged_reference(name);
  if (found || !ref || ref->digest.empty()) return found;
  for (const auto& [id, multi] : multi_platform_)
    if (multi.has_digest(ref->digest)) return select(multi, multi.default_variant());
  for (const auto& [id, image] : images_)
    if (image.has_digest(ref->digest)) return NamedImage{&image};
  return found;
}

Result<const Image*> ImageCatalog::find_content(const std::string& name) const {
  TRY(const NamedImage named, resolve_content(name));
  return named.image;
}

std::optional<NamedImage> ImageCatalog::select_platform(const NamedImage& named,
                                                        const ImagePlatform& platform) const {
  if (!named.multi)
    return is_platform_compatible(named.platform(), platform) ? std::optional(named) : std::nullopt;
  const ImageVariant* variant = named.multi->find_variant(platform);
  return variant ? std::optional(select(*named.multi, *variant)) : std::nullopt;
}

std::vector<NamedImage> ImageCatalog::variants_of(const NamedImage& named) const {
  if (!named.multi) return {named};
  std::vector<NamedImage> out;
  out.reserve(named.multi->variants.size());
  for (const ImageVariant& variant : named.multi->variants) out.push_back(select(*named.multi, variant));
  return out;
}

std::vector<NamedImage> ImageCatalog::list() const {
  std::vector<NamedImage> out;
  std::set<std::string_view> variant_ids;
  for (const auto& [id, multi] : multi_platform_) {
    out.push_back(select(multi, multi.default_variant()));
    for (const ImageVariant& variant : multi.variants) variant_ids.insert(variant.image_id);
  }
  for (const auto& [id, image] : images_)
    if (!image.tags.empty() || !image.repo_digests.empty() || !variant_ids.contains(id))
      out.push_back({&image});
  return out;
}

std::vector<NamedImage> ImageCatalog::containing(const std::string& image_id) const {
  std::vector<NamedImage> out;
  for (const auto& [id, multi] : multi_platform_)
    for (const ImageVariant& variant : multi.variants)
      if (variant.image_id == image_id) out.push_back(select(multi, variant));
  return out;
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
      for (const NamedImage& image : list())
        for (const auto& tag : image.tags())
          if (const auto t = parse_reference(tag); t && t->familiar_name() == ref->familiar_name())
            out.push_back(tag);
    // Any other name, such as a tag or an ID, is passed through.
    if (out.size() == before) out.push_back(name);
  }
  return out;
}

bool ImageCatalog::has_children(const std::string& id) const {
  return std::ranges::any_of(images_, [&](const auto& entry) { return entry.second.parent == id; });
}

bool ImageCatalog::references(const std::string& name) const {
  for (const auto& [id, multi] : multi_platform_)
    if (includes_name(multi.blobs(), name)) return true;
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

Result<> ImageCatalog::remove_names_from_others(const std::string& owner_id,
                                                const std::vector<std::string>& names) {
  if (names.empty()) return {};
  const auto is_reserved = [&names](const std::string& name) { return includes_name(names, name); };
  for (auto& [id, image] : images_) {
    if (id == owner_id) continue;
    const size_t removed =
        std::erase_if(image.tags, is_reserved) + std::erase_if(image.repo_digests, is_reserved);
    if (removed > 0) TRYV(store(image));
  }
  for (auto& [id, multi] : multi_platform_) {
    if (id == owner_id) continue;
    const size_t removed =
        std::erase_if(multi.tags, is_reserved) + std::erase_if(multi.repo_digests, is_reserved);
    if (removed > 0) TRYV(db_.put(kMultiPlatformTable, id, encode_record(multi)));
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
  std::vector<MultiPlatformImage> affected;
  for (const auto& [multi_id, multi] : multi_platform_)
    if (multi.has_image(id)) affected.push_back(multi);
  for (MultiPlatformImage& multi : affected) {
    std::erase_if(multi.variants, [&id](const ImageVariant& variant) { return variant.image_id == id; });
    TRYV(put(std::move(multi)));
  }
  TRYV(db_.erase("image", id));
  return std::move(images_.extract(it).mapped());
}

Result<> ImageCatalog::put(MultiPlatformImage image) {
  const std::string id = image.id;
  if (image.variants.empty()) {
    TRYV(db_.erase(kMultiPlatformTable, id));
    multi_platform_.erase(id);
    return {};
  }
  for (const ImageVariant& variant : image.variants)
    if (!get(variant.image_id)) return fail(Code::kNotFound, "No such image: " + variant.image_id);
  // An attestation describes one variant, its subject, and is dropped together with it.
  std::erase_if(image.attestations, [&image](const ImageAttestation& attestation) {
    return std::ranges::find(image.variants, attestation.subject, &ImageVariant::digest) ==
           image.variants.end();
  });
  TRYV(db_.put(kMultiPlatformTable, id, encode_record(image)));
  multi_platform_[id] = std::move(image);
  return {};
}

}  // namespace panal
