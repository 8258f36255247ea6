#include "node/image_gc/image_holder.h"

#include <algorithm>

#include "base/json.h"
#include "engine/disk/disk_space.h"
#include "engine/disk/disk_warning.h"
#include "image/reference.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kHeldImagesMethod = "/panal.Node/HeldImages";
static constexpr const char* kShareImageMethod = "/panal.Node/ShareImage";
static constexpr const char* kCopyImageMethod = "/panal.Node/CopyImage";
static constexpr Duration kHolderTimeout = 5s;
static constexpr Duration kImageCopyTimeout = 1h;

template <class A>
void fields(A& a, HeldImage& i) {
  a("Variants", i.variants);
  a.opt("Copy", i.is_copy);
  a.opt("InRegistry", i.is_in_registry);
}

struct ShareImageRequest {
  std::string node_id, image_id;
};
template <class A>
void fields(A& a, ShareImageRequest& r) {
  a("Node", r.node_id);
  a("ImageID", r.image_id);
}

struct CopyImageRequest {
  std::string address, reference, platform;
};
template <class A>
void fields(A& a, CopyImageRequest& r) {
  a("Address", r.address);
  a("Reference", r.reference);
  a("Platform", r.platform);
}

ImageHolder::ImageHolder(SwarmNode& swarm, const Images& images, std::string data_root)
    : swarm_(swarm), images_(images), data_root_(std::move(data_root)) {
  const auto serve = [this](const char* name, Method method) {
    swarm_.transport().serve(name, {"manager"}, [this, method](Peer, std::string text) {
      return (this->*method)(std::move(text));
    });
  };
  serve(kHeldImagesMethod, &ImageHolder::on_list);
  serve(kShareImageMethod, &ImageHolder::on_share);
  serve(kCopyImageMethod, &ImageHolder::on_copy);
}

// ---- The leader's side

Task<Result<std::string>> ImageHolder::call(Node node, std::string name, Method method, std::string request,
                                            Duration timeout) {
  if (node.meta.id == swarm_.node_id()) co_return co_await (this->*method)(std::move(request));
  const std::string address = peer_address(swarm_.transport_settings(), node);
  co_return co_await swarm_.transport().call(address, name, std::move(request), timeout);
}

Task<Result<std::map<std::string, HeldImage>>> ImageHolder::list(Node node,
                                                                 std::vector<std::string> references) {
  CO_TRY(const std::string response, co_await call(std::move(node), kHeldImagesMethod, &ImageHolder::on_list,
                                                   encode_json(references), kHolderTimeout));
  co_return decode_json<std::map<std::string, HeldImage>>(response);
}

Task<Result<>> ImageHolder::copy(Node source, Node target, std::string reference, ScarceVariant variant) {
  const ShareImageRequest share{target.meta.id, variant.image_id};
  const CopyImageRequest request{peer_address(swarm_.transport_settings(), source), std::move(reference),
                                 variant.platform};
  CO_TRYV(
      co_await call(source, kShareImageMethod, &ImageHolder::on_share, encode_json(share), kHolderTimeout));
  CO_TRYV(co_await call(target, kCopyImageMethod, &ImageHolder::on_copy, encode_json(request),
                        kImageCopyTimeout));
  co_return Result<>{};
}

// ---- The node's side

// A copy does not count, because it gets a repository digest if its source has one in any repository.
static bool is_known_in_registry(const NamedImage& image, const std::string& reference) {
  const auto ref = parse_tagged_reference(reference);
  return ref && !image.is_from_peer() && std::ranges::any_of(image.repo_digests(), [&ref](const auto& name) {
           return name.starts_with(ref->familiar_name() + "@" + ref->digest);
         });
}

std::optional<HeldImage> find_held_image(const Images& images, const std::string& reference) {
  const auto image = images.catalog().resolve_content(reference);
  if (!image) return std::nullopt;
  HeldImage held{.is_copy = image->is_from_peer(), .is_in_registry = is_known_in_registry(*image, reference)};
  for (const NamedImage& variant : images.catalog().variants_of(*image))
    held.variants[normalize_platform(variant.platform()).text()] = variant.image->id;
  return held;
}

Task<Result<std::string>> ImageHolder::on_list(std::string request) {
  CO_TRY(const auto references, decode_json<std::vector<std::string>>(request));
  if (references.size() > kMaxReferences) co_return fail(Code::kTooLarge, "too many images in one request");
  std::map<std::string, HeldImage> held;
  for (const std::string& reference : references)
    if (auto image = find_held_image(images_, reference)) held[reference] = std::move(*image);
  co_return encode_json(held);
}

Task<Result<std::string>> ImageHolder::on_share(std::string request) {
  CO_TRY(const auto share, decode_json<ShareImageRequest>(request));
  CO_TRYV(images_.find(share.image_id));
  swarm_.images().authorize(share.node_id, share.image_id);
  co_return std::string("{}");
}

Task<Result<std::string>> ImageHolder::on_copy(std::string request) {
  CO_TRY(auto copy, decode_json<CopyImageRequest>(request));
  CO_TRY(const ImagePlatform platform, parse_platform(copy.platform));
  CO_TRY(ImageRef ref, parse_tagged_reference(copy.reference));
  if (const auto space = disk_space(data_root_); space && is_almost_full(*space))
    co_return fail(Code::kUnavailable, "its disk is almost full");
  // A pinned image does not need its tag. It must not take that from a user's image, or give it to an image
  // that cannot run here.
  if (!ref.digest.empty() && !ref.tag.empty()) {
    const auto tagged = images_.resolve(ref.familiar_name() + ":" + ref.tag);
    if ((tagged && !tagged->is_from_peer()) || !is_platform_compatible(platform, best_host_platform()))
      copy.reference = ref.familiar_name() + "@" + ref.digest;
  }
  CO_TRYV(co_await swarm_.images().copy_from(copy.address, copy.reference, platform));
  co_return std::string("{}");
}

}  // namespace panal
