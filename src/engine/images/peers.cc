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

static constexpr Duration kAllowed = 5min;
static constexpr size_t kMostWarnings = 1000;

struct FoundImage {
  std::string manifest, config, index;
  bool from_registry = false;
  std::string pushed;
  // Of a lookup by tag: when a user gave the image that tag, in Unix seconds; 0 if the node only holds a
  // copy. Release 0.5.0 does not send it.
  int64_t tagged = 0;
};
template <class A>
void fields(A& a, FoundImage& f) {
  a("Manifest", f.manifest), a("Config", f.config), a.opt("Index", f.index),
      a.opt("FromRegistry", f.from_registry);
  a.opt("Pushed", f.pushed);
  a.opt("Tagged", f.tagged);
}

static bool is_tag_of(const std::string& reference, const Image& image) {
  const auto ref = parse_tagged(reference);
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

// Everything that a task may call the image by.
ImagePeers::Names ImagePeers::names_of(const Image& image, const Layers& layers) {
  ImagePeers::Names names{{image.id, image.manifest_digest}, image.tags};
  if (!image.pushed.empty()) names.digests.push_back(image.pushed_digest);
  if (!image.index.empty()) names.digests.push_back(layers.sha256(image.index));
  for (const auto& name : image.repo_digests) names.digests.push_back(name.substr(name.find('@') + 1));
  return names;
}

Task<Result<>> ImagePeers::may_have(Peer peer, std::string image_id) {
  if (peer.role == "manager" || !needed) co_return Result<>{};
  const std::pair key(peer.node_id, image_id);
  if (auto it = allowed_.find(key); it != allowed_.end() && it->second > loop_.now()) co_return Result<>{};
  CO_TRY(const Image* image, images_.find(image_id));
  CO_TRYV(co_await needed(peer.node_id, names_of(*image, layers_)));
  std::erase_if(allowed_, [&](const auto& entry) { return entry.second <= loop_.now(); });
  allowed_[key] = loop_.now() + kAllowed;
  co_return Result<>{};
}

Task<Result<>> ImagePeers::may_have_blob(Peer peer, std::string digest) {
  if (peer.role == "manager") co_return Result<>{};
  std::vector<std::string> images;
  for (const auto& [id, image] : images_.all())
    if (std::ranges::find(image.layer_digests, digest) != image.layer_digests.end()) images.push_back(id);
  std::ranges::stable_partition(images,
                                [&](const std::string& id) { return allowed_.contains({peer.node_id, id}); });
  for (const auto& id : images)
    if (co_await may_have(peer, id)) co_return Result<>{};
  co_return fail(Code::kNotFound, "no such blob: " + digest);
}

// Who may not have an image hears the same as where there is none.
Task<Result<std::string>> ImagePeers::on_find(Peer peer, std::string reference) {
  const Error none{Code::kNotFound, "No such image: " + reference};
  const auto found = images_.find_content(reference);
  if (!found) co_return std::unexpected(none);
  const std::string id = (*found)->id;
  if (auto may = co_await may_have(peer, id); !may) {
    log::debug("msg=\"refused to send an image to a peer\" node={} image={} error=\"{}\"", peer.node_id,
               reference, may.error().message);
    co_return std::unexpected(none);
  }
  CO_TRY(const Image* image, images_.find(id));
  for (const auto& digest : image->layer_digests)
    if (!layers_.has_blob(digest)) co_return fail(Code::kNotFound, "blob " + digest + " no longer exists");
  FoundImage reply{image->manifest, image->config_json, image->index, !image->repo_digests.empty(),
                   image->pushed};
  if (!image->from_peer) reply.tagged = std::max<int64_t>(tag_time(*image).time_since_epoch() / 1s, 1);
  co_return to_text(reply);
}

Task<Result<>> ImagePeers::on_blob(Peer peer, RpcStream& stream) {
  CO_TRY(auto digest, co_await stream.read());
  if (!digest || !valid_digest(*digest)) co_return fail(Code::kInvalid, "invalid digest");
  CO_TRYV(co_await may_have_blob(std::move(peer), *digest));
  auto file = std::make_shared<Fd>(::open(layers_.blob_path(*digest).c_str(), O_RDONLY | O_CLOEXEC));
  if (!*file) co_return fail(Code::kNotFound, "no such blob: " + *digest);
  const Source source = file_source(loop_, file);
  for (;;) {
    CO_TRY(std::string chunk, co_await source());
    if (chunk.empty()) co_return Result<>{};
    CO_TRYV(co_await stream.write(std::move(chunk)));
  }
}

std::vector<std::string> ImagePeers::addresses(Ask whom) const {
  std::vector<std::string> managers, workers;
  for (const auto& address : peers_) {
    const bool manages = std::ranges::find(managers_, address) != managers_.end();
    (manages ? managers : workers).push_back(address);
  }
  if (whom == Ask::kWorkers) return workers;
  if (whom == Ask::kAll) managers.insert(managers.end(), workers.begin(), workers.end());
  return managers;
}

void ImagePeers::note_from_worker(const std::string& reference, const Found& found) {
  const std::string warning =
      "image " + reference + " was not found on a manager or in a registry, but on the worker at " +
      found.address.substr(0, found.address.rfind(':')) + ": tasks will run that node's image";
  log::warn("msg=\"{}\"", warning);
  if (from_workers_.size() >= kMostWarnings) from_workers_.clear();
  from_workers_[layers_.sha256(found.top())] = warning;
}

std::string ImagePeers::warning_about(const std::string& reference) const {
  const auto ref = parse_tagged(reference);
  const auto it = ref ? from_workers_.find(ref->digest) : from_workers_.end();
  return it == from_workers_.end() ? "" : it->second;
}

static bool is_for_this_machine(const std::string& config) {
  const auto json = parse_json(config);
  if (!json || !json->is_object()) return true;
  const auto text = [&](const char* name) {
    const Json* value = json->get_object().if_contains(name);
    return value ? str(*value) : "";
  };
  const ImagePlatform platform{text("os"), text("architecture"), text("variant")};
  return platform.architecture.empty() || platform_fits(platform, best_host_platform());
}

// By a digest it is the same image, whoever has it. A tag that no registry has means the image that a user
// tagged on this node, or else the one that a user tagged last on another node; copies come last.
Task<Result<ImagePeers::Found>> ImagePeers::find(std::string reference, Ask whom) {
  std::optional<Found> best;
  if (const auto found = images_.find_content(reference); found && whom != Ask::kWorkers) {
    const Image& here = **found;
    best = Found{here.manifest, here.config_json, here.index, here.pushed, "", !here.repo_digests.empty()};
    if (!is_copy_of_tag(reference, here)) co_return std::move(*best);
  }
  auto ref = parse_tagged(reference);
  int64_t best_tagged = 0;
  for (const auto& address : addresses(whom)) {
    auto reply = co_await transport_.call(address, "/panal.Images/Find", reference, 3s);
    if (!reply) continue;
    auto told = from_text<FoundImage>(*reply);
    if (!told) continue;
    const bool runs_here = is_for_this_machine(told->config);
    if (!best || std::pair(runs_here, told->tagged) > std::pair(best->runs_here, best_tagged)) {
      best = {told->manifest, told->config,        told->index, told->pushed,
              address,        told->from_registry, runs_here};
      best_tagged = told->tagged;
    }
    if (runs_here && (told->from_registry || !ref || !ref->digest.empty())) break;
  }
  if (best && whom == Ask::kWorkers) note_from_worker(reference, *best);
  if (best) co_return std::move(*best);
  co_return fail(Code::kNotFound,
                 "No such image: " + (ref ? ref->familiar() : reference) +
                     (peers_.empty() ? "" : " (asked " + std::to_string(peers_.size()) + " other nodes)"));
}

Task<Result<>> ImagePeers::fetch_blob(std::string address, std::string digest, std::shared_ptr<Halt> halt) {
  CO_TRY(auto stream, co_await transport_.open(address, "/panal.Images/Blob"));
  auto* raw = stream.get();
  halt->on_halt(raw, [raw] { raw->cancel(); });
  const Source source = [raw]() -> Task<Result<std::string>> {
    CO_TRY(auto chunk, co_await raw->read());
    co_return chunk ? std::move(*chunk) : std::string();
  };
  Result<> done = co_await raw->write(digest);
  if (done) {
    raw->finish();
    done = co_await take_blob(layers_, source, digest, address);
  }
  halt->forget(raw);
  co_return done;
}

// One transfer serves all who want a blob at the same time; when it has ended, however, the others look
// again.
Task<Result<>> ImagePeers::fetch_from_any(std::vector<std::string> addresses, std::string digest,
                                          std::shared_ptr<Halt> halt) {
  while (fetching_.contains(digest) && !halt->halted()) {
    const auto event = fetching_[digest];
    (void)co_await event->wait(loop_, 1s);
  }
  if (layers_.has_blob(digest)) co_return Result<>{};
  Result<> done = fail(Code::kNotFound, "blob " + digest + ": no node has it");
  if (halt->halted()) co_return done;
  const auto event = fetching_[digest] = std::make_shared<Event>();
  for (const auto& address : addresses) {
    done = co_await fetch_blob(address, digest, halt);
    if (done || halt->halted()) break;
    log::warn("msg=\"failed to fetch a blob from a peer\" peer={} digest={} error=\"{}\"", address, digest,
              done.error().message);
  }
  fetching_.erase(digest);
  event->notify(loop_);
  co_return done;
}

// A digest is that of the manifest, or of an index that names it, or of what was pushed: Images::adopt() sees
// to it that this is the same image.
Result<> ImagePeers::check(const ImageRef& ref, const Found& found) const {
  const std::string own = layers_.sha256(found.manifest);
  if (ref.digest.empty() || own == ref.digest) return {};
  if (!found.index.empty() && layers_.sha256(found.index) == ref.digest) {
    TRY(const auto entries, parse_index(found.index));
    if (entries && std::ranges::any_of(*entries, [&](const IndexEntry& e) { return e.digest == own; }))
      return {};
  }
  if (!found.pushed.empty() && layers_.sha256(found.pushed) == ref.digest) return {};
  return fail(Code::kInvalid, "image " + ref.familiar() + ": the manifest from " + found.address +
                                  " does not match its digest");
}

Task<Result<>> ImagePeers::fetch_blobs(ImageRef ref, Found found, std::vector<std::string> layers,
                                       std::shared_ptr<Halt> halt) {
  log::info("msg=\"fetching image from a peer\" image={} peer={} layers={}", ref.familiar(), found.address,
            layers.size());
  std::vector<std::string> addresses = {found.address};
  for (const auto& p : peers_)
    if (p != found.address) addresses.push_back(p);
  Scope scope;
  std::vector<Result<>> results(layers.size());
  auto one = [&](size_t i) -> Task<void> {
    results[i] = co_await fetch_from_any(addresses, layers[i], halt);
  };
  for (size_t i = 0; i < results.size(); ++i) scope.spawn(one(i));
  co_await scope.join();
  if (halt->halted())
    co_return fail(Code::kCancelled, "image " + ref.familiar() + ": the download was canceled");
  for (auto& r : results)
    if (!r) co_return std::unexpected(wrap("image " + ref.familiar(), r.error()));
  co_return Result<>{};
}

// A task of an earlier build must not take the tag away from what a user has built here since.
static bool has_newer_build(const Images& images, const ImageRef& tag, const ImagePeers::Found& found,
                            Layers& layers) {
  const auto here = images.find(tag.familiar());
  if (!here || (*here)->from_peer || !(*here)->repo_digests.empty()) return false;
  const auto arriving = image_from_config(found.config, layers.sha256(found.config), layers);
  return arriving && tag_time(**here) > parse_rfc3339(arriving->created).value_or(WallTime{});
}

Task<Result<std::string>> ImagePeers::fetch(ImageRef ref, Found found, std::shared_ptr<Halt> halt) {
  CO_TRYV(check(ref, found));
  CO_TRY(const ManifestParts parts, parse_manifest(found.manifest));
  std::vector<std::string> digests = parts.layer_digests;
  digests.push_back(parts.config_digest);
  Result<> fetched;
  {
    const Images::Pin pin(images_, digests);
    fetched = co_await fetch_blobs(ref, found, parts.layer_digests, halt);
    if (fetched) {
      Images::Arrival arrival{found.manifest, found.config, found.index, {}, {}, found.pushed};
      arrival.from_peer = true;
      arrival.for_tasks = true;
      // Without a repository digest, the copy would count as an image that was built on this node.
      if (found.from_registry) {
        const std::string digest = ref.digest.empty() ? layers_.sha256(found.top()) : ref.digest;
        arrival.repo_digests.push_back(ref.familiar_name() + "@" + digest);
      }
      const bool by_digest = !std::exchange(ref.digest, {}).empty();
      if (!ref.tag.empty() && !(by_digest && has_newer_build(images_, ref, found, layers_)))
        arrival.tags.push_back(ref.familiar());
      co_return co_await images_.adopt(std::move(arrival));
    }
  }
  co_await images_.discard({}, digests);
  co_return std::unexpected(fetched.error());
}

Task<Result<std::string>> ImagePeers::fetch_found(ImageRef ref, std::string reference, Ask whom,
                                                  std::shared_ptr<Halt> halt) {
  CO_TRY(Found found, co_await find(std::move(reference), whom));
  co_return co_await fetch(std::move(ref), std::move(found), std::move(halt));
}

// A tag that came from a registry may stand for something else there by now. What was built or loaded is
// nobody's elsewhere, and a digest always means the same.
bool ImagePeers::may_have_moved(const std::string& reference, const Image& here) {
  return is_tag_of(reference, here) && !here.repo_digests.empty();
}

Task<Result<std::string>> ImagePeers::ensure(std::string reference, std::string registry_auth,
                                             std::shared_ptr<Halt> halt) {
  Fetch from_registry;
  if (pull)
    from_registry = [this, reference, registry_auth, halt] { return pull(reference, registry_auth, halt); };
  return obtain(std::move(reference), std::move(from_registry), std::move(halt));
}

Task<Result<std::string>> ImagePeers::ensure(std::string reference, Fetch from_registry,
                                             std::shared_ptr<Halt> halt) {
  CO_TRY(const std::string id,
         co_await obtain(std::move(reference), std::move(from_registry), std::move(halt)));
  CO_TRYV(co_await images_.claim_for_user(id));
  co_return id;
}

Task<Result<std::string>> ImagePeers::obtain(std::string reference, Fetch from_registry,
                                             std::shared_ptr<Halt> halt) {
  const auto here = images_.find_content(reference);
  if (here && is_copy_of_tag(reference, **here)) {
    const std::string copy = (*here)->id;
    auto original = co_await find(reference, Ask::kManagers);
    if (!original || layers_.sha256(original->config) == copy) co_return copy;
    CO_TRY(ImageRef tag, parse_tagged(reference));
    co_return co_await fetch(std::move(tag), std::move(*original), std::move(halt));
  }
  if (here && !(from_registry && may_have_moved(reference, **here))) co_return (*here)->id;
  CO_TRY(const ImageRef ref, parse_tagged(reference));
  if (here) {
    const std::string known = (*here)->id;
    auto newest = co_await from_registry();
    if (newest || halt->halted()) co_return newest;
    log::warn("msg=\"failed to reach the registry; using the local image\" image={} error=\"{}\"",
              ref.familiar(), newest.error().message);
    co_return known;
  }
  const bool named = ref.digest.empty();
  auto found = co_await find(reference, named ? Ask::kManagers : Ask::kAll);
  if (found && found->from_registry && !found->runs_here)  // the registry has the right one
    found = fail(Code::kNotFound, "No such image: " + ref.familiar() + " for " + host_platform().text());
  std::optional<Result<std::string>> pulled;
  if (found && (found->from_registry || !found->runs_here) && named && from_registry) {
    pulled = co_await from_registry();
    if (*pulled || halt->halted()) co_return *pulled;
  }
  auto fetched = found ? co_await fetch(ref, *found, halt) : Result<std::string>(fail(found.error()));
  if (fetched || !from_registry || halt->halted()) co_return fetched;
  if (!pulled) pulled = co_await from_registry();
  if (*pulled || halt->halted()) co_return *pulled;
  if (named) fetched = co_await fetch_found(ref, reference, Ask::kWorkers, halt);
  if (fetched) co_return fetched;
  co_return fail(fetched.error().code, fetched.error().message + "; " + pulled->error().message);
}

}  // namespace panal
