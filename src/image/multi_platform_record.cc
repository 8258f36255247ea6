#include "image/multi_platform_record.h"

#include <algorithm>

#include "model/image_json.h"

namespace panal {

template <class A>
void fields(A& a, ImageVariant& v) {
  a("Os", v.platform.os);
  a("Architecture", v.platform.architecture);
  a.opt("Variant", v.platform.variant);
  a("Digest", v.digest);
  a("ImageId", v.image_id);
  a("Manifest", v.manifest);
  a("LayerDigests", v.layer_digests);
  a.opt("Pushed", v.pushed_manifest);
}
template <class A>
void fields(A& a, ImageAttestation& attestation) {
  a("Digest", attestation.digest);
  a("Manifest", attestation.manifest);
  a("Subject", attestation.subject);
  a("Blobs", attestation.blobs);
}
template <class A>
void fields(A& a, MultiPlatformImage& i) {
  a("Id", i.id);
  a("Index", i.index);
  a.opt("Pushed", i.pushed_index);
  a.opt("PushedDigest", i.pushed_digest);
  a("Tags", i.tags);
  a.opt("RepoDigests", i.repo_digests);
  a("Variants", i.variants);
  a.opt("Attestations", i.attestations);
  a.opt("LastPulled", i.last_pulled);
  time_field(a, "TaggedAt", i.tagged_at);
  a.opt("FromPeer", i.from_peer);
}

std::string encode_record(const MultiPlatformImage& image) { return encode_json(image); }

Result<MultiPlatformImage> decode_multi_platform_image(std::string_view json) {
  return decode_json<MultiPlatformImage>(json);
}

bool MultiPlatformImage::has_image(const std::string& image_id) const {
  return std::ranges::find(variants, image_id, &ImageVariant::image_id) != variants.end();
}

const ImageVariant* MultiPlatformImage::find_variant(const ImagePlatform& platform) const {
  std::vector<IndexEntry> entries;
  entries.reserve(variants.size());
  for (const ImageVariant& variant : variants) entries.push_back({.platform = variant.platform});
  const IndexEntry* best = choose_platform(entries, platform);
  return best ? &variants[static_cast<size_t>(best - entries.data())] : nullptr;
}

const ImageVariant& MultiPlatformImage::default_variant() const {
  const ImageVariant* native = find_variant(best_host_platform());
  return native ? *native : variants.front();
}

std::vector<ImagePlatform> MultiPlatformImage::platforms() const {
  std::vector<ImagePlatform> out;
  out.reserve(variants.size());
  for (const ImageVariant& variant : variants) out.push_back(variant.platform);
  return out;
}

std::vector<std::string> MultiPlatformImage::blobs() const {
  std::vector<std::string> out;
  for (const ImageVariant& variant : variants)
    out.insert(out.end(), variant.layer_digests.begin(), variant.layer_digests.end());
  for (const ImageAttestation& attestation : attestations)
    out.insert(out.end(), attestation.blobs.begin(), attestation.blobs.end());
  return out;
}

}  // namespace panal
