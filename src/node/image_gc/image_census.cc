#include "node/image_gc/image_census.h"

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "image/reference.h"
#include "node/image_references.h"
#include "node/swarm_node.h"
#include "swarm/transport.h"

namespace panal {

static constexpr const char* kCensusMethod = "/panal.Manager/ImageCensus";
static constexpr const char* kCopiesMethod = "/panal.Node/ImageCopies";
static constexpr Duration kCensusTimeout = 15s;
static constexpr Duration kCopiesTimeout = 3s;
static constexpr size_t kMaxNodesQueried = 32;

template <class A>
void fields(A& a, CensusImage& i) {
  a("ID", i.id);
  a("Digests", i.names.digests);
  a("Tags", i.names.tags);
}
template <class A>
void fields(A& a, CensusRequest& r) {
  a("Images", r.images);
  a.opt("FindCopies", r.find_copies);
}
template <class A>
void fields(A& a, CensusResponse& r) {
  a.opt("Unused", r.unused);
  a.opt("KeptElsewhere", r.kept_elsewhere);
  a.opt("RegistryAuth", r.registry_auth);
}

// Which of the requested image IDs a node has.
struct ImageCopies {
  std::vector<std::string> permanent;
  std::vector<std::string> removable;
};
template <class A>
void fields(A& a, ImageCopies& c) {
  a.opt("Permanent", c.permanent);
  a.opt("Removable", c.removable);
}

ImageCensus::ImageCensus(SwarmNode& swarm, Images& images) : swarm_(swarm), images_(images) {
  swarm_.transport().serve(kCensusMethod, {"manager", "worker"}, [this](Peer peer, std::string request) {
    return on_census(std::move(peer.node_id), std::move(request));
  });
  swarm_.transport().serve(kCopiesMethod, {"manager"},
                           [this](Peer, std::string request) { return on_copies(std::move(request)); });
}

static Task<Result<CensusResponse>> ask_managers(SwarmNode& swarm, std::string request) {
  Result<std::string> response = fail(Code::kUnavailable, "this node knows no manager");
  for (const std::string& address : swarm.manager_addresses()) {
    response = co_await swarm.transport().call(address, kCensusMethod, request, kCensusTimeout);
    if (response) break;
  }
  if (!response) co_return std::unexpected(response.error());
  co_return decode_json<CensusResponse>(*response);
}

Task<Result<CensusResponse>> ImageCensus::query(CensusRequest request) {
  if (!swarm_.manager()) co_return co_await ask_managers(swarm_, encode_json(request));
  CO_TRY(const std::string response, co_await on_census(swarm_.node_id(), encode_json(request)));
  co_return decode_json<CensusResponse>(response);
}

// Returns the credentials of the node's unfinished tasks, by registry domain.
static std::map<std::string, std::string> registry_auth_on(const Store& store, const std::string& node_id) {
  std::map<std::string, std::string> auth;
  for (const auto& id : store.indexes.tasks_by_node(node_id)) {
    const ClusterTask& task = *store.task(id);
    if (task.registry_auth.empty() || is_terminal(task.status.state)) continue;
    if (const auto ref = parse_tagged_reference(task.spec.container.image))
      auth[ref->domain] = task.registry_auth;
  }
  return auth;
}

// Returns up to kMaxNodesQueried ready nodes other than `caller`, which are asked for their copies. Managers
// come first, because users build and load most images there. Workers follow in the order of their IDs, which
// decides which node keeps the last copy.
static std::vector<Node> nodes_to_query(const Store& store, const std::string& caller) {
  std::vector<Node> nodes;
  for (const NodeRole role : {NodeRole::kManager, NodeRole::kWorker})
    for (const auto& [id, node] : store.nodes)
      if (nodes.size() < kMaxNodesQueried && id != caller && node.spec.role == role &&
          node.state == NodeState::kReady)
        nodes.push_back(node);
  return nodes;
}

static ImageReferences find_references_to(const Store& store, const std::vector<CensusImage>& images) {
  std::set<std::string> digests;
  for (const CensusImage& image : images)
    digests.insert(image.names.digests.begin(), image.names.digests.end());
  return references_in_use(store, &digests);
}

// Serves a CensusRequest on a manager. `caller` is the ID of the node that wants to remove the images.
Task<Result<std::string>> ImageCensus::on_census(std::string caller, std::string text) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  CO_TRY(const auto request, decode_json<CensusRequest>(text));
  if (request.images.size() > kMaxImages) co_return fail(Code::kTooLarge, "too many images in one request");
  // A store that lags behind the leader could miss a service that uses an image.
  CO_TRYV(co_await manager->catch_up());

  CensusResponse response;
  const ImageReferences in_use = find_references_to(manager->store(), request.images);
  for (const CensusImage& image : request.images)
    if (!in_use.matches(image.names)) response.unused.push_back(image.id);
  if (!request.find_copies || response.unused.empty()) co_return encode_json(response);

  response.registry_auth = registry_auth_on(manager->store(), caller);
  const std::string ids = encode_json(response.unused);
  std::set<std::string> kept;
  Scope lookups;
  for (Node& node : nodes_to_query(manager->store(), caller))
    lookups.spawn(find_copies(caller, std::move(node), ids, kept));
  co_await lookups.join();
  for (const auto& id : response.unused)
    if (kept.contains(id)) response.kept_elsewhere.push_back(id);
  co_return encode_json(response);
}

// Adds the requested images that `holder` will keep to `kept`. Two nodes must not each remove an image
// because the other has it. So a copy that may be removed itself counts only on a node with a lower ID. A
// node that fails to respond holds nothing.
Task<void> ImageCensus::find_copies(std::string caller, Node holder, std::string request,
                                    std::set<std::string>& kept) {
  Result<std::string> response;
  if (holder.meta.id == swarm_.node_id())
    response = co_await on_copies(std::move(request));
  else
    response = co_await swarm_.transport().call(peer_address(swarm_.transport_settings(), holder),
                                                kCopiesMethod, std::move(request), kCopiesTimeout);
  if (!response) co_return;
  const auto copies = decode_json<ImageCopies>(*response);
  if (!copies) co_return;
  kept.insert(copies->permanent.begin(), copies->permanent.end());
  if (holder.meta.id < caller) kept.insert(copies->removable.begin(), copies->removable.end());
}

// Responds with those of the requested images that this node has.
Task<Result<std::string>> ImageCensus::on_copies(std::string request) {
  CO_TRY(const auto ids, decode_json<std::vector<std::string>>(request));
  ImageCopies copies;
  for (const auto& id : ids) {
    const auto found = images_.all().find(id);
    if (found == images_.all().end() || found->second.is_hidden()) continue;  // the build cache is no backup
    // The ImageCollector removes only images that the swarm fetched, never those of a user.
    (found->second.pulled_for_tasks ? copies.removable : copies.permanent).push_back(id);
  }
  co_return encode_json(copies);
}

// ---- Pruning

// Lists each image under its own names only, because a variant may belong to used and unused indexes.
static std::vector<CensusImage> describe_images(const Images& images, const LayerStore& layers,
                                                const std::set<std::string>* among) {
  std::vector<CensusImage> all;
  const auto add = [&all](const auto& record, std::vector<std::string> digests) {
    digests.insert(digests.end(), {record.id, record.pushed_digest});
    for (const std::string& name : record.repo_digests) digests.push_back(name.substr(name.find('@') + 1));
    all.push_back({record.id, {std::move(digests), record.tags}});
  };
  for (const auto& [id, image] : images.all())
    if (!among || among->contains(id))
      add(image, {image.manifest_digest, image.index.empty() ? "" : layers.sha256(image.index)});
  for (const auto& [id, multi] : images.catalog().multi_platform())
    if (!among || among->contains(id)) add(multi, {});
  return all;
}

static Task<Result<std::set<std::string>>> select_used(SwarmNode& swarm, std::vector<CensusImage> images) {
  std::set<std::string> used;
  if (const ManagerPtr manager = swarm.manager()) {
    // Without a leader, no service can change, and a full disk may be the reason for the prune.
    if (!manager->leader_address().empty()) (void)co_await manager->catch_up();
    const ImageReferences references = find_references_to(manager->store(), images);
    for (const CensusImage& image : images)
      if (references.matches(image.names)) used.insert(image.id);
    co_return used;
  }
  if (!swarm.is_connected()) co_return fail(Code::kUnavailable, "this node is not connected to a manager");
  for (auto next = images.begin(); next != images.end();) {
    CensusRequest request;
    for (; next != images.end() && request.images.size() < ImageCensus::kMaxImages; ++next) {
      used.insert(next->id);
      request.images.push_back(*next);
    }
    CO_TRY(const CensusResponse response, co_await ask_managers(swarm, encode_json(request)));
    for (const std::string& id : response.unused) used.erase(id);
  }
  co_return used;
}

Task<std::set<std::string>> find_service_images(SwarmNode& swarm, const Images& images,
                                                const LayerStore& layers,
                                                const std::set<std::string>* among) {
  std::set<std::string> kept;
  if (!swarm.is_member()) co_return kept;
  auto used = co_await select_used(swarm, describe_images(images, layers, among));
  if (used) co_return std::move(*used);

  log::warn("keeping the images that no registry has, because services may use them",
            {{"error", used.error().message}});
  for (const NamedImage& image : images.catalog().list())
    // A copy from another node may have a repository digest that no registry knows.
    if (!image.is_hidden() && (image.repo_digests().empty() || image.is_from_peer())) kept.insert(image.id());
  co_return kept;
}

}  // namespace panal
