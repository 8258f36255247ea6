#include "engine/images/peers.h"

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "engine/images/ingest_blob.h"
#include "image/config.h"
#include "image/index.h"
#include "image/reference.h"
#include "io/file_source.h"
#include "model/image_json.h"

#include <fcntl.h>

namespace panal {

static constexpr Duration kAuthorizationTtl = 5min;
static constexpr size_t kMaxWarnings = 1000;

struct FindImageResponse {
  std::string manifest, config, index;
  bool from_registry = false;
  std::string pushed;
  // For a lookup by tag: when a user gave the image that tag, in Unix seconds, or 0 if the node only holds a
  // copy. Release 0.5.0 does not send it.
  int64_t tagged = 0;
};
template <class A>
void fields(A& a, FindImageResponse& f) {
  a("Manifest", f.manifest);
  a("Config", f.config);
  a.opt("Index", f.index);
  a.opt("FromRegistry", f.from_registry);
  a.opt("Pushed", f.pushed);
  a.opt("Tagged", f.tagged);
}

static bool is_tag_of(const std::string& reference, const Image& image) {
  const auto ref = parse_tagged_reference(reference);
  return ref && ref->digest.empty() && std::ranges::find(image.tags, ref->familiar()) != image.tags.end();
}

// The node that built the image may have built the tag again since this node copied it.
static bool is_copy_of_tag(const std::string& reference, const Image& image) {
  return image.from_peer && image.repo_digests.empty() && is_tag_of(reference, image);
}

static WallTime tag_time(const Image& image) { return std::max(image.tagged_at, image.created_at); }

void ImagePeers::serve() {
  transport_.serve("/panal.Images/Find", {"manager", "worker"},
                   [this](Peer p, std::string r) { return on_find(std::move(p), std::move(r)); });
  transport_.serve_stream("/panal.Images/Blob", {"manager", "worker"},
                          [this](Peer p, RpcStream& s) { return on_blob(std::move(p), s); });
}

ImagePeers::ImageNames ImagePeers::image_names(const ImageCatalog&, const Image& image,
                                               const LayerStore& layers) {
  ImagePeers::ImageNames names{{image.id, image.manifest_digest}, image.tags};
  if (!image.pushed_manifest.empty()) names.digests.push_back(image.pushed_digest);
  if (!image.index.empty()) names.digests.push_back(layers.sha256(image.index));
  for (const auto& name : image.repo_digests) names.digests.push_back(name.substr(name.find('@') + 1));
  return names;
}

Task<Result<>> ImagePeers::authorize_image(Peer peer, std::string image_id) {
  if (peer.role == "manager" || !authorize_worker) co_return Result<>{};
  const std::pair key(peer.node_id, image_id);
  if (auto it = authorized_until_.find(key); it != authorized_until_.end() && it->second > loop_.now())
    co_return Result<>{};
  CO_TRY(const Image* image, images_.find(image_id));
  CO_TRYV(co_await authorize_worker(peer.node_id, image_names(images_.catalog(), *image, layers_)));
  std::erase_if(authorized_until_, [&](const auto& entry) { return entry.second <= loop_.now(); });
  authorized_until_[key] = loop_.now() + kAuthorizationTtl;
  co_return Result<>{};
}

// A worker may fetch a blob if it may fetch any image that contains it. Images with a cached authorization
// are tried first.
Task<Result<>> ImagePeers::authorize_blob(Peer peer, std::string digest) {
  if (peer.role == "manager") co_return Result<>{};
  std::vector<std::string> images;
  for (const auto& [id, image] : images_.all())
    if (std::ranges::find(image.layer_digests, digest) != image.layer_digests.end()) images.push_back(id);
  std::ranges::stable_partition(
      images, [&](const std::string& id) { return authorized_until_.contains({peer.node_id, id}); });
  for (const auto& id : images)
    if (co_await authorize_image(peer, id)) co_return Result<>{};
  co_return fail(Code::kNotFound, "no such blob: " + digest);
}

// An unauthorized peer gets the same error as for a missing image.
Task<Result<std::string>> ImagePeers::on_find(Peer peer, std::string reference) {
  const Error not_found{Code::kNotFound, "No such image: " + reference};
  const auto found = images_.find_content(reference);
  if (!found) co_return std::unexpected(not_found);
  const std::string id = (*found)->id;
  if (auto allowed = co_await authorize_image(peer, id); !allowed) {
    log::debug("refused to send an image to a peer",
               {{"node", peer.node_id}, {"image", reference}, {"error", allowed.error().message}});
    co_return std::unexpected(not_found);
  }
  CO_TRY(const Image* image, images_.find(id));
  for (const auto& digest : image->layer_digests)
    if (!layers_.has_blob(digest)) co_return fail(Code::kNotFound, "blob " + digest + " no longer exists");
  FindImageResponse response{image->manifest, image->config_json, image->index, !image->repo_digests.empty(),
                             image->pushed_manifest};
  // The time is at least 1, because 0 marks a copy.
  if (!image->from_peer) response.tagged = std::max<int64_t>(tag_time(*image).time_since_epoch() / 1s, 1);
  co_return encode_json(response);
}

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

// An image config that cannot be parsed or names no architecture counts as compatible.
static bool is_compatible_with_host(const std::string& config) {
  const auto json = parse_json(config);
  if (!json || !json->is_object()) return true;
  const auto text = [&](const char* name) {
    const Json* value = json->get_object().if_contains(name);
    return value ? str(*value) : "";
  };
  const ImagePlatform platform{text("os"), text("architecture"), text("variant")};
  return platform.architecture.empty() || is_platform_compatible(platform, best_host_platform());
}

// A digest identifies the same image on every node, so the first compatible response wins. A tag that no
// registry has refers to the image that a user tagged on this node, or else to the one that was tagged last
// on another node. Copies rank last.
Task<Result<ImagePeers::Location>> ImagePeers::find(std::string reference, PeerScope scope) {
  std::optional<Location> best;
  if (const auto found = images_.find_content(reference); found && scope != PeerScope::kWorkers) {
    const Image& local = **found;
    best = Location{local.manifest,
                    local.config_json,
                    local.index,
                    local.pushed_manifest,
                    "",
                    !local.repo_digests.empty()};
    if (!is_copy_of_tag(reference, local)) co_return std::move(*best);
  }
  auto ref = parse_tagged_reference(reference);
  int64_t best_tagged = 0;
  for (const auto& address : peer_addresses(scope)) {
    auto response = co_await transport_.call(address, "/panal.Images/Find", reference, 3s);
    if (!response) continue;
    auto remote = decode_json<FindImageResponse>(*response);
    if (!remote) continue;
    const bool is_compatible = is_compatible_with_host(remote->config);
    if (!best || std::pair(is_compatible, remote->tagged) > std::pair(best->is_compatible, best_tagged)) {
      best = {remote->manifest, remote->config,        remote->index, remote->pushed,
              address,          remote->from_registry, is_compatible};
      best_tagged = remote->tagged;
    }
    if (is_compatible && (remote->from_registry || !ref || !ref->digest.empty())) break;
  }
  if (best && scope == PeerScope::kWorkers) record_worker_warning(reference, *best);
  if (best) co_return std::move(*best);
  co_return fail(Code::kNotFound,
                 "No such image: " + (ref ? ref->familiar() : reference) +
                     (peers_.empty() ? "" : " (asked " + std::to_string(peers_.size()) + " other nodes)"));
}

Task<Result<>> ImagePeers::fetch_blob(std::string address, std::string digest,
                                      std::shared_ptr<CancelToken> cancel) {
  CO_TRY(auto stream, co_await transport_.open(address, "/panal.Images/Blob"));
  auto* raw = stream.get();
  cancel->on_cancel(raw, [raw] { raw->cancel(); });
  const Source source = [raw]() -> Task<Result<std::string>> {
    CO_TRY(auto chunk, co_await raw->read());
    co_return chunk ? std::move(*chunk) : std::string();
  };
  Result<> result = co_await raw->write(digest);
  if (result) {
    raw->finish();
    result = co_await ingest_blob(layers_, source, digest, address);
  }
  cancel->remove_callback(raw);
  co_return result;
}

// Concurrent requests for a blob share one transfer. When it ends, the waiters check the store and retry if
// it failed.
Task<Result<>> ImagePeers::fetch_blob_from_any(std::vector<std::string> addresses, std::string digest,
                                               std::shared_ptr<CancelToken> cancel) {
  while (fetching_.contains(digest) && !cancel->is_cancelled()) {
    const auto event = fetching_[digest];
    (void)co_await event->wait(loop_, 1s);
  }
  if (layers_.has_blob(digest)) co_return Result<>{};
  Result<> result = fail(Code::kNotFound, "blob " + digest + ": no node has it");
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

// The reference's digest must be that of the manifest, of an index that lists the manifest, or of the pushed
// manifest. Images::add_incoming() verifies that a pushed manifest describes the same image.
Result<> ImagePeers::verify_digest(const ImageRef& ref, const Location& found) const {
  const std::string manifest_digest = layers_.sha256(found.manifest);
  if (ref.digest.empty() || manifest_digest == ref.digest) return {};
  if (!found.index.empty() && layers_.sha256(found.index) == ref.digest) {
    TRY(const auto entries, parse_index(found.index));
    if (entries &&
        std::ranges::any_of(*entries, [&](const IndexEntry& e) { return e.digest == manifest_digest; }))
      return {};
  }
  if (!found.pushed.empty() && layers_.sha256(found.pushed) == ref.digest) return {};
  return fail(Code::kInvalid, "image " + ref.familiar() + ": the manifest from " + found.address +
                                  " does not match its digest");
}

Task<Result<>> ImagePeers::fetch_blobs(ImageRef ref, Location found, std::vector<std::string> layers,
                                       std::shared_ptr<CancelToken> cancel) {
  log::info("fetching image from a peer",
            {{"image", ref.familiar()}, {"peer", found.address}, {"layers", layers.size()}});
  std::vector<std::string> addresses = {found.address};
  for (const auto& p : peers_)
    if (p != found.address) addresses.push_back(p);
  Scope scope;
  std::vector<Result<>> results(layers.size());
  auto fetch_layer = [&](size_t i) -> Task<void> {
    results[i] = co_await fetch_blob_from_any(addresses, layers[i], cancel);
  };
  for (size_t i = 0; i < results.size(); ++i) scope.spawn(fetch_layer(i));
  co_await scope.join();
  if (cancel->is_cancelled())
    co_return fail(Code::kCancelled, "image " + ref.familiar() + ": the download was canceled");
  for (auto& r : results)
    if (!r) co_return std::unexpected(wrap("image " + ref.familiar(), r.error()));
  co_return Result<>{};
}

// A task that uses an earlier build must not move the tag away from an image that a user has built here
// since.
static bool has_newer_build(const Images& images, const ImageRef& tag, const ImagePeers::Location& found,
                            LayerStore& layers) {
  const auto local = images.find(tag.familiar());
  if (!local || (*local)->from_peer || !(*local)->repo_digests.empty()) return false;
  const auto incoming = image_from_config(found.config, layers.sha256(found.config), layers);
  return incoming && tag_time(**local) > parse_rfc3339(incoming->created).value_or(WallTime{});
}

// Downloads the image from the peer in `found`, adds it to the store and returns its ID.
Task<Result<std::string>> ImagePeers::fetch(ImageRef ref, Location found,
                                            std::shared_ptr<CancelToken> cancel) {
  CO_TRYV(verify_digest(ref, found));
  CO_TRY(const ManifestInfo manifest_info, parse_manifest(found.manifest));
  std::vector<std::string> digests = manifest_info.layer_digests;
  digests.push_back(manifest_info.config_digest);
  Result<> fetched;
  {
    const Images::Pin pin(images_, digests);
    fetched = co_await fetch_blobs(ref, found, manifest_info.layer_digests, cancel);
    if (fetched) {
      Images::IncomingImage incoming{found.manifest, found.config, found.index, {}, {}, found.pushed};
      incoming.from_peer = true;
      incoming.for_tasks = true;
      // Without a repository digest, the copy would count as an image that was built on this node.
      if (found.from_registry) {
        const std::string digest = ref.digest.empty() ? layers_.sha256(found.top_manifest()) : ref.digest;
        incoming.repo_digests.push_back(ref.familiar_name() + "@" + digest);
      }
      const bool by_digest = !std::exchange(ref.digest, {}).empty();
      if (!ref.tag.empty() && !(by_digest && has_newer_build(images_, ref, found, layers_)))
        incoming.tags.push_back(ref.familiar());
      co_return co_await images_.add_incoming(std::move(incoming));
    }
  }
  co_await images_.discard({}, digests);
  co_return std::unexpected(fetched.error());
}

Task<Result<std::string>> ImagePeers::find_and_fetch(ImageRef ref, std::string reference, PeerScope scope,
                                                     std::shared_ptr<CancelToken> cancel) {
  CO_TRY(Location found, co_await find(std::move(reference), scope));
  co_return co_await fetch(std::move(ref), std::move(found), std::move(cancel));
}

// A tag from a registry may have moved since the pull. A built or loaded image has no upstream, and a digest
// never moves.
static bool may_be_outdated(const std::string& reference, const Image& local) {
  return is_tag_of(reference, local) && !local.repo_digests.empty();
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
  const auto local = images_.find_content(reference);
  // A local copy is replaced if the tag now refers to another image on a manager.
  if (local && is_copy_of_tag(reference, **local)) {
    const std::string copy = (*local)->id;
    auto original = co_await find(reference, PeerScope::kManagers);
    if (!original || layers_.sha256(original->config) == copy) co_return copy;
    CO_TRY(ImageRef tag, parse_tagged_reference(reference));
    co_return co_await fetch(std::move(tag), std::move(*original), std::move(cancel));
  }
  if (local && !(from_registry && may_be_outdated(reference, **local))) co_return (*local)->id;
  CO_TRY(const ImageRef ref, parse_tagged_reference(reference));
  // The local image came from a registry, where its tag may have moved.
  if (local) {
    const std::string local_id = (*local)->id;
    auto newest = co_await from_registry();
    if (newest || cancel->is_cancelled()) co_return newest;
    log::warn("failed to reach the registry; using the local image",
              {{"image", ref.familiar()}, {"error", newest.error().message}});
    co_return local_id;
  }
  const bool by_tag = ref.digest.empty();
  auto found = co_await find(reference, by_tag ? PeerScope::kManagers : PeerScope::kAll);
  if (found && found->from_registry && !found->is_compatible)  // the registry may have this platform
    found = fail(Code::kNotFound, "No such image: " + ref.familiar() + " for " + host_platform().text());
  // For a tag, the registry goes before a peer whose image may be outdated or is for another platform.
  // `pulled` keeps the result, so that the registry is tried only once.
  std::optional<Result<std::string>> pulled;
  if (found && (found->from_registry || !found->is_compatible) && by_tag && from_registry) {
    pulled = co_await from_registry();
    if (*pulled || cancel->is_cancelled()) co_return *pulled;
  }
  auto fetched = found ? co_await fetch(ref, *found, cancel) : Result<std::string>(fail(found.error()));
  if (fetched || !from_registry || cancel->is_cancelled()) co_return fetched;
  if (!pulled) pulled = co_await from_registry();
  if (*pulled || cancel->is_cancelled()) co_return *pulled;
  if (by_tag) fetched = co_await find_and_fetch(ref, reference, PeerScope::kWorkers, cancel);
  if (fetched) co_return fetched;
  co_return fail(fetched.error().code, fetched.error().message + "; " + pulled->error().message);
}

}  // namespace panal
