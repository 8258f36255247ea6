#include "node/image_gc/image_census.h"

#include <algorithm>

#include "base/json.h"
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

Task<Result<CensusResponse>> ImageCensus::query(CensusRequest request) {
  const std::string text = encode_json(request);
  Result<std::string> response = fail(Code::kUnavailable, "this node knows no manager");
  if (swarm_.manager()) {
    response = co_await on_census(swarm_.node_id(), text);
  } else {
    for (const std::string& address : swarm_.manager_client().manager_addresses()) {
      response = co_await swarm_.transport().call(address, kCensusMethod, text, kCensusTimeout);
      if (response) break;
    }
  }
  if (!response) co_return std::unexpected(response.error());
  co_return decode_json<CensusResponse>(*response);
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

// Serves a CensusRequest on a manager. `caller` is the ID of the node that wants to remove the images.
Task<Result<std::string>> ImageCensus::on_census(std::string caller, std::string text) {
  const ManagerPtr manager = swarm_.manager();
  if (!manager) co_return std::unexpected(swarm_.not_manager_error());
  CO_TRY(const auto request, decode_json<CensusRequest>(text));
  if (request.images.size() > kMaxImages) co_return fail(Code::kTooLarge, "too many images in one request");
  // A store that lags behind the leader could miss a service that uses an image.
  CO_TRYV(co_await manager->catch_up());

  CensusResponse response;
  const ImageReferences in_use = references_in_use(manager->store());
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
    response =
        co_await swarm_.transport().call(peer_address(swarm_.transport_reconciler().settings(), holder),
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

}  // namespace panal
