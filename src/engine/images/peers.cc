#include "engine/images/peers.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "engine/images/ingest_blob.h"
#include "engine/images/multi_platform_store.h"
#include "engine/images/peer_location.h"
#include "image/config.h"
#include "image/reference.h"
#include "io/file_source.h"

#include <fcntl.h>

namespace panal {

static constexpr Duration kAuthorizationTtl = 5min;
static constexpr size_t kMaxWarnings = 1000;
static constexpr Duration kFindTimeout = 3s;
static constexpr const char* kFindVariantMethod = "/panal.Images/FindVariant";

static bool is_tag_of(const std::string& reference, const NamedImage& image) {
  const auto ref = parse_tagged_reference(reference);
  return ref && ref->digest.empty() && std::ranges::count(image.tags(), ref->familiar()) > 0;
}

// Returns whether `reference` is a tag of an image that this node has copied from another node and that no
// registry is known to have. The node that built the image may have built the tag again since.
static bool is_copy_of_tag(const std::string& reference, const NamedImage& image) {
  return image.is_from_peer() && image.repo_digests().empty() && is_tag_of(reference, image);
}

void ImagePeers::serve() {
  transport_.serve(kFindVariantMethod, {"manager", "worker"},
                   [this](Peer p, std::string r) { return on_find_variant(std::move(p), std::move(r)); });
  transport_.serve_stream("/panal.Images/Blob", {"manager", "worker"},
                          [this](Peer p, RpcStream& s) { return on_blob(std::move(p), s); });
}

ImagePeers::ImageNames ImagePeers::image_names(const ImageCatalog& catalog, const Image& image,
                                               const LayerStore& layers) {
  ImageNames names{{image.id}, {}};
  if (!image.index.empty()) names.digests.push_back(layers.sha256(image.index));
  std::vector<NamedImage> all = catalog.containing(image.id);
  all.push_back({&image});
  for (const NamedImage& named : all) {
    names.tags.insert(names.tags.end(), named.tags().begin(), named.tags().end());
    names.digests.push_back(named.local_digest());
    const std::string& pushed = named.multi ? named.multi->pushed_digest : image.pushed_digest;
    if (!pushed.empty()) names.digests.push_back(pushed);
    for (const auto& name : named.repo_digests()) names.digests.push_back(name.substr(name.find('@') + 1));
  }
  return names;
}

// Succeeds if the peer is a manager, or a worker with a task that needs the image. A worker's authorization
// is cached for kAuthorizationTtl.
Task<Result<>> ImagePeers::authorize_image(Peer peer, std::string image_id) {
  if (peer.role == "manager" || !authorize_worker) co_return Result<>{};
  const std::pair key(peer.node_id, image_id);
  if (auto it = authorized_until_.find(key); it != authorized_until_.end() && it->second > loop_.now())
    co_return Result<>{};
  CO_TRY(const Image* image, images_.find(image_id));
  CO_TRYV(co_await authorize_worker(peer.node_id, image_names(images_.catalog(), *image, layers_)));
  authorize(peer.node_id, image_id);
  co_return Result<>{};
}

void ImagePeers::authorize(const std::string& node_id, const std::string& image_id) {
  std::erase_if(authorized_until_, [&](const auto& entry) { return entry.second <= loop_.now(); });
  authorized_until_[{node_id, image_id}] = loop_.now() + kAuthorizationTtl;
}

// A worker may fetch a blob if it may fetch any image that contains it. Images with a cached authorization
// are tried first.
Task<Result<>> ImagePeers::authorize_blob(Peer peer, std::string digest) {
  if (peer.role == "manager") co_return Result<>{};
  std::vector<std::string> images;
  for (const auto& [id, image] : images_.all())
    if (std::ranges::find(image.layer_digests, digest) != image.layer_digests.end()) images.push_back(id);
  for (const auto& [id, multi] : images_.catalog().multi_platform())
    for (const ImageVariant& variant : multi.variants)
      if (std::ranges::count(variant.layer_digests, digest) > 0 &&
          std::ranges::count(images, variant.image_id) == 0)
        images.push_back(variant.image_id);
  std::ranges::stable_partition(
      images, [&](const std::string& id) { return authorized_until_.contains({peer.node_id, id}); });
  for (const auto& id : images)
    if (co_await authorize_image(peer, id)) co_return Result<>{};
  co_return fail(Code::kNotFound, "no such blob: " + digest);
}

// Describes the variant for `platform`, or another one if this node lacks it. An unauthorized peer gets the
// same error as for a missing image.
Task<Result<ImagePeers::Location>> ImagePeers::offer(Peer peer, std::string reference,
                                                     ImagePlatform platform) {
  const Error not_found{Code::kNotFound, "No such image: " + reference};
  const auto found = images_.catalog().resolve_content(reference);
  if (!found) co_return std::unexpected(not_found);
  const NamedImage named = images_.catalog().select_platform(*found, platform).value_or(*found);
  Location location = locate(named, reference, layers_);
  if (auto allowed = co_await authorize_image(peer, named.image->id); !allowed) {
    log::debug("refused to send an image to a peer",
               {{"node", peer.node_id}, {"image", reference}, {"error", allowed.error().message}});
    co_return std::unexpected(not_found);
  }
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(location.manifest));
  for (const auto& digest : manifest_info.layer_digests)
    if (!layers_.has_blob(digest)) co_return fail(Code::kNotFound, "blob " + digest + " no longer exists");
  co_return location;
}

Task<Result<std::string>> ImagePeers::on_find_variant(Peer peer, std::string request) {
  CO_TRY(const FindVariantRequest decoded, decode_find_variant_request(request));
  CO_TRY(const ImagePlatform platform, parse_platform(decoded.platform));
  CO_TRY(const Location location, co_await offer(std::move(peer), decoded.reference, platform));
  co_return encode_location(location);
}

// Handles /panal.Images/Blob: reads a digest from the stream, and responds with the content of that blob.
Task<Result<>> ImagePeers::on_blob(Peer peer, RpcStream& stream) {
  CO_TRY(auto digest, co_await stream.read());
  if (!digest || !is_valid_digest(*digest)) co_return fail(Code::kInvalid, "invalid digest");
  CO_TRYV(co_await authorize_blob(std::move(peer), *digest));
  auto file = std::make_shared<Fd>(::open(layers_.blob_path(*digest).c_str(), O_RDONLY | O_CLOEXEC));
  if (!*file) co_return fail(Code::kNotFound, "no such blob: " + *digest);
  const Source source = file_source(loop_, file);
  for (;;) {
    CO_TRY(std::string chunk, co_await source());
    if (chunk.empty()) co_return Result<>{};
    CO_TRYV(co_await stream.write(std::move(chunk)));
  }
}

std::vector<std::string> ImagePeers::peer_addresses(PeerScope scope) const {
  std::vector<std::string> managers, workers;
  for (const auto& address : peers_) {
    const bool is_manager = std::ranges::find(managers_, address) != managers_.end();
    (is_manager ? managers : workers).push_back(address);
  }
  if (scope == PeerScope::kWorkers) return workers;
  if (scope == PeerScope::kAll) managers.insert(managers.end(), workers.begin(), workers.end());
  return managers;
}

// Logs that only a worker has the tag, and keeps the warning under the image's digest for warning_for().
void ImagePeers::record_worker_warning(const std::string& reference, const Location& found) {
  const std::string warning =
      "image " + reference + " was not found on a manager or in a registry, but on the worker at " +
      found.address.substr(0, found.address.rfind(':')) + ": tasks will run that node's image";
  log::warn(warning);
  if (worker_warnings_.size() >= kMaxWarnings) worker_warnings_.clear();
  worker_warnings_[layers_.sha256(found.top_manifest())] = warning;
}

std::string ImagePeers::warning_for(const std::string& reference) const {
  const auto ref = parse_tagged_reference(reference);
  const auto it = ref ? worker_warnings_.find(ref->digest) : worker_warnings_.end();
  return it == worker_warnings_.end() ? "" : it->second;
}

Task<Result<ImagePeers::Location>> ImagePeers::ask_peer(std::string address, std::string reference,
                                                        ImagePlatform platform) {
  const std::string request = encode_request({reference, platform.text()});
  CO_TRY(const std::string response,
         co_await transport_.call(address, kFindVariantMethod, request, kFindTimeout));
  CO_TRY(Location location, decode_location(response, layers_));
  location.address = std::move(address);
  co_return location;
}

// A digest identifies the same image on every node, so the first compatible response wins. A tag that no
// registry has refers to the image that a user tagged on this node, or else to the one that was tagged last
// on another node. An image that a node has only fetched from a peer ranks last.
Task<Result<ImagePeers::Location>> ImagePeers::find(std::string reference, PeerScope scope) {
  const auto ref = parse_tagged_reference(reference);
  const bool by_content = !ref || !ref->digest.empty();
  std::optional<Location> best;
  if (const auto local = images_.catalog().resolve_content(reference);
      local && scope != PeerScope::kWorkers) {
    best = locate(*local, reference, layers_);
    const bool may_find_better =
        by_content ? lacks_host_platform_variant(*best) : is_copy_of_tag(reference, *local);
    if (!may_find_better) co_return std::move(*best);
  }
  const auto rank = [](const Location& location) {
    return std::pair(location.is_compatible, location.tagged_at);
  };
  for (const auto& address : peer_addresses(scope)) {
    const auto remote = co_await ask_peer(address, reference);
    if (!remote) continue;
    if (!best || rank(*remote) > rank(*best)) best = *remote;
    // An image from a registry also ends the search. Tag times are compared only for images that no registry
    // has.
    if (remote->is_compatible && (remote->from_registry || by_content)) break;
  }
  if (best && scope == PeerScope::kWorkers) record_worker_warning(reference, *best);
  if (best) co_return std::move(*best);
  co_return fail(Code::kNotFound,
                 "No such image: " + (ref ? ref->familiar() : reference) +
                     (peers_.empty() ? "" : " (asked " + std::to_string(peers_.size()) + " other nodes)"));
}

Task<Result<BlobVerification>> ImagePeers::fetch_blob(std::string address, std::string digest,
                                                      std::shared_ptr<CancelToken> cancel) {
  CO_TRY(auto stream, co_await transport_.open(address, "/panal.Images/Blob"));
  auto* raw = stream.get();
  const auto transfer = [&]() -> Task<Result<BlobVerification>> {
    CO_TRYV(co_await raw->write(digest));
    raw->finish();
    const Source source = [raw]() -> Task<Result<std::string>> {
      CO_TRY(auto chunk, co_await raw->read());
      co_return chunk ? std::move(*chunk) : std::string();
    };
    co_return co_await ingest_blob(layers_, source, digest, address);
  };
  cancel->on_cancel(raw, [raw] { raw->cancel(); });
  const auto result = co_await transfer();
  cancel->remove_callback(raw);
  co_return result;
}

// Downloads a blob into the content store from the first of `addresses` that supplies it. Concurrent requests
// for a blob share one transfer. When it ends, the waiters check the store and retry if it failed.
Task<Result<BlobVerification>> ImagePeers::fetch_blob_from_any(std::vector<std::string> addresses,
                                                               std::string digest,
                                                               std::shared_ptr<CancelToken> cancel) {
  while (fetching_.contains(digest) && !cancel->is_cancelled()) {
    const auto event = fetching_[digest];
    co_await event->wait(loop_, std::nullopt, cancel.get());
  }
  if (layers_.has_blob(digest)) co_return BlobVerification::kVerify;
  Result<BlobVerification> result = fail(Code::kNotFound, "blob " + digest + ": no node has it");
  if (cancel->is_cancelled()) co_return result;
  const auto event = fetching_[digest] = std::make_shared<Event>();
  for (const auto& address : addresses) {
    result = co_await fetch_blob(address, digest, cancel);
    if (result || cancel->is_cancelled()) break;
    log::warn("failed to fetch a blob from a peer",
              {{"peer", address}, {"digest", digest}, {"error", result.error().message}});
  }
  fetching_.erase(digest);
  event->notify(loop_);
  co_return result;
}

// The reference's digest must be that of the manifest, of the pushed manifest, or of an index that lists one
// of them. Images::add_incoming() verifies that a pushed manifest describes the same image.
Result<> ImagePeers::verify_digest(const ImageRef& ref, const Location& found) const {
  if (ref.digest.empty() || layers_.sha256(found.manifest) == ref.digest) return {};
  if (!found.pushed.empty() && layers_.sha256(found.pushed) == ref.digest) return {};
  if (layers_.sha256(found.index) == ref.digest &&
      MultiPlatformStore(images_, layers_).lists({.index = found.index}, found.manifest, found.pushed))
    return {};
  return fail(Code::kInvalid, "image " + ref.familiar() + ": the manifest from " + found.address +
                                  " does not match its digest");
}

// Returns the digests of the blobs that were hashed on arrival, and need not be hashed again.
Task<Result<std::set<std::string>>> ImagePeers::fetch_blobs(ImageRef ref, Location found,
                                                            std::vector<std::string> layers,
                                                            std::shared_ptr<CancelToken> cancel) {
  log::info("fetching image from a peer",
            {{"image", ref.familiar()}, {"peer", found.address}, {"layers", layers.size()}});
  // A blob is verified by its digest, so any other node may supply it if the first one fails.
  std::vector<std::string> addresses = {found.address};
  for (const auto& p : peers_)
    if (p != found.address) addresses.push_back(p);
  Scope scope;
  std::vector<Result<BlobVerification>> results(layers.size());
  auto fetch_layer = [&](size_t i) -> Task<void> {
    results[i] = co_await fetch_blob_from_any(addresses, layers[i], cancel);
  };
  for (size_t i = 0; i < results.size(); ++i) scope.spawn(fetch_layer(i));
  co_await scope.join();
  if (cancel->is_cancelled())
    co_return fail(Code::kCancelled, "image " + ref.familiar() + ": the download was canceled");
  std::set<std::string> hashed;
  for (size_t i = 0; i < results.size(); ++i) {
    if (!results[i]) co_return fail(wrap("image " + ref.familiar(), results[i].error()));
    if (*results[i] == BlobVerification::kSkip) hashed.insert(layers[i]);
  }
  co_return hashed;
}

// Returns whether `tag` names an image that a user has built or tagged here after the image in `found` was
// created. A task that uses an earlier build must not move the tag away from that image.
static bool has_newer_build(const Images& images, const ImageRef& tag, const ImagePeers::Location& found,
                            LayerStore& layers) {
  const auto local = images.resolve(tag.familiar());
  if (!local || local->is_from_peer() || !local->repo_digests().empty()) return false;
  const auto incoming = image_from_config(found.config, layers.sha256(found.config), layers);
  const WallTime tagged_at = std::max(local->tagged_at(), local->image->created_at);
  return incoming && tagged_at > parse_rfc3339(incoming->created).value_or(WallTime{});
}

// Adds the image, whose blobs have been downloaded, and returns its ID.
Task<Result<std::string>> ImagePeers::add_fetched(ImageRef ref, Location found,
                                                  std::set<std::string> hashed_blobs) {
  MultiPlatformStore::Source source{.index = found.index, .from_peer = true, .for_tasks = true};
  // Without a repository digest, the copy would count as an image that was built on this node.
  if (found.from_registry) {
    const std::string digest = ref.digest.empty() ? layers_.sha256(found.top_manifest()) : ref.digest;
    source.repo_digests.push_back(ref.familiar_name() + "@" + digest);
  }
  // The digest is cleared, so that ref.familiar() below yields only the name and the tag.
  const bool by_digest = !std::exchange(ref.digest, {}).empty();
  // A spec may combine any name with any digest, which must not give that name to the image.
  if (!ref.tag.empty() && !(by_digest && (!found.has_name || has_newer_build(images_, ref, found, layers_))))
    source.tags.push_back(ref.familiar());
  MultiPlatformStore store(images_, layers_);
  // If the index lists this manifest, the image is a variant, and the MultiPlatformStore assigns its names.
  const bool is_variant = store.lists(source, found.manifest, found.pushed);

  Images::IncomingImage incoming{found.manifest, found.config, found.index, {}, {}, found.pushed};
  incoming.from_peer = true;
  incoming.for_tasks = true;
  incoming.hashed_blobs = std::move(hashed_blobs);
  if (!is_variant) {
    incoming.tags = source.tags;
    incoming.repo_digests = source.repo_digests;
  } else if (!found.from_registry) {
    incoming.index.clear();  // The multi-platform image has it, and the variant may belong to several.
  }
  CO_TRY(const std::string id, co_await images_.add_incoming(std::move(incoming)));
  // An index that no registry has is known only by its record, so it gets one even with a single variant.
  if (is_variant)
    CO_TRYV(found.from_registry ? store.assign_names(source, id) : store.add_variant(source, id));
  co_return id;
}

// Downloads the image from the peer in `found`, adds it to the store and returns its ID.
Task<Result<std::string>> ImagePeers::fetch(ImageRef ref, Location found,
                                            std::shared_ptr<CancelToken> cancel) {
  CO_TRYV(verify_digest(ref, found));
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(found.manifest));
  std::vector<std::string> digests = manifest_info.layer_digests;
  digests.push_back(manifest_info.config_digest);
  Result<std::set<std::string>> fetched;
  {
    const Images::Pin pin(images_, digests);
    fetched = co_await fetch_blobs(ref, found, manifest_info.layer_digests, cancel);
    if (fetched) co_return co_await add_fetched(std::move(ref), std::move(found), std::move(*fetched));
  }
  // The pin has been released, so this deletes the blobs of the failed download that nothing else uses.
  co_await images_.remove_unreferenced(/*chain_ids=*/{}, digests);
  co_return std::unexpected(fetched.error());
}

Task<Result<std::string>> ImagePeers::find_and_fetch(ImageRef ref, std::string reference, PeerScope scope,
                                                     std::shared_ptr<CancelToken> cancel) {
  CO_TRY(Location found, co_await find(std::move(reference), scope));
  co_return co_await fetch(std::move(ref), std::move(found), std::move(cancel));
}

Task<Result<>> ImagePeers::copy_from(std::string address, std::string reference, ImagePlatform platform) {
  CO_TRY(ImageRef ref, parse_tagged_reference(reference));
  CO_TRY(Location found, co_await ask_peer(std::move(address), std::move(reference), std::move(platform)));
  // The copy would replace the local manifest, to whose digest another service may be pinned.
  const Image* local = images_.catalog().get(layers_.sha256(found.config));
  if (local && local->manifest != found.manifest)
    co_return fail(Code::kConflict, "the node has this image under another digest");
  CO_TRYV(co_await fetch(std::move(ref), std::move(found), std::make_shared<CancelToken>()));
  co_return Result<>{};
}

// Returns whether the registry may have a newer image for `reference` than `local`. A tag from a registry may
// have moved since the pull. A built or loaded image has no upstream, and a digest never moves.
static bool may_be_outdated(const std::string& reference, const NamedImage& local) {
  return is_tag_of(reference, local) && !local.repo_digests().empty();
}

Task<Result<std::string>> ImagePeers::ensure(std::string reference, std::string registry_auth,
                                             std::shared_ptr<CancelToken> cancel) {
  RegistryFetch from_registry;
  if (pull)
    from_registry = [this, reference, registry_auth, cancel] {
      return pull(reference, registry_auth, cancel);
    };
  return obtain(std::move(reference), std::move(from_registry), std::move(cancel));
}

Task<Result<std::string>> ImagePeers::ensure(std::string reference, RegistryFetch from_registry,
                                             std::shared_ptr<CancelToken> cancel) {
  CO_TRY(const std::string id,
         co_await obtain(std::move(reference), std::move(from_registry), std::move(cancel)));
  CO_TRYV(images_.claim_for_user(id));
  co_return id;
}

// Implements the lookup order that ensure() describes.
Task<Result<std::string>> ImagePeers::obtain(std::string reference, RegistryFetch from_registry,
                                             std::shared_ptr<CancelToken> cancel) {
  auto local = images_.catalog().resolve_content(reference);
  if (local && lacks_host_platform_variant(locate(*local, reference, layers_)))
    local = fail(Code::kNotFound, "this node has the image only for other platforms");
  // A local copy is replaced if the tag now refers to another image on a manager.
  if (local && is_copy_of_tag(reference, *local)) {
    const std::string copy = local->image->id;
    auto original = co_await find(reference, PeerScope::kManagers);
    if (!original || layers_.sha256(original->config) == copy) co_return copy;
    CO_TRY(ImageRef tag, parse_tagged_reference(reference));
    co_return co_await fetch(std::move(tag), std::move(*original), std::move(cancel));
  }
  if (local && !(from_registry && may_be_outdated(reference, *local))) co_return local->image->id;
  CO_TRY(const ImageRef ref, parse_tagged_reference(reference));
  // The local image came from a registry, where its tag may have moved.
  if (local) {
    const std::string local_id = local->image->id;
    auto newest = co_await from_registry();
    if (newest || cancel->is_cancelled()) co_return newest;
    log::warn("failed to reach the registry; using the local image",
              {{"image", ref.familiar()}, {"error", newest.error().message}});
    co_return local_id;
  }
  const bool by_tag = ref.digest.empty();
  auto found = co_await find(reference, by_tag ? PeerScope::kManagers : PeerScope::kAll);
  // The registry or a worker may have this platform.
  if (found && !found->is_compatible && (found->from_registry || lacks_host_platform_variant(*found)))
    found = fail(Code::kNotFound, "No such image: " + ref.familiar() + " for " + host_platform().text());
  // For a tag, the registry goes before a peer whose image may be outdated or is for another platform.
  // `pulled` keeps the result, so that the registry is tried only once.
  std::optional<Result<std::string>> pulled;
  if (found && (found->from_registry || !found->is_compatible) && by_tag && from_registry) {
    pulled = co_await from_registry();
    if (*pulled || cancel->is_cancelled()) co_return *pulled;
  }
  auto fetched = found ? co_await fetch(ref, *found, cancel) : Result<std::string>(fail(found.error()));
  // If no peer has supplied the image, the registry is tried, and then, for a tag, the workers.
  if (fetched || !from_registry || cancel->is_cancelled()) co_return fetched;
  if (!pulled) pulled = co_await from_registry();
  if (*pulled || cancel->is_cancelled()) co_return *pulled;
  if (by_tag) fetched = co_await find_and_fetch(ref, reference, PeerScope::kWorkers, cancel);
  if (fetched) co_return fetched;
  co_return fail(fetched.error().code, fetched.error().message + "; " + pulled->error().message);
}

}  // namespace panal
