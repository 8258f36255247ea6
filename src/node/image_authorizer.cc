#include "node/image_authorizer.h"

#include <algorithm>

#include "model/cluster_json.h"
#include "node/image_references.h"
#include "node/swarm_node.h"
#include "swarm/orchestrator/spec_change.h"

namespace panal {

// The request is an ImageNeed. The call fails with kNotFound if the node does not need the image.
static constexpr const char* kNeedsImageMethod = "/panal.Manager/NeedsImage";
static constexpr Duration kManagerTimeout = 10s;

struct ImageNeed {
  std::string node_id;
  ImagePeers::ImageNames names;
};
template <class A>
void fields(A& a, ImageNeed& n) {
  a("Node", n.node_id);
  a("Digests", n.names.digests);
  a("Tags", n.names.tags);
}

// Returns whether `reference`, the image in a task's spec, is one of the image's digests or tags.
static bool has_reference(const ImagePeers::ImageNames& image, const std::string& reference) {
  ImageReferences references;
  references.add(reference);
  return references.matches(image);
}

// Returns true if the next task of one of the service's slots is planned for the node. That node pulls the
// image while the old task still runs, before it has a task of its own.
static bool is_next_task_on_node(const Store& store, const Service& service, const ImageNeed& need) {
  const auto moves_to_node = [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.next_node == need.node_id && !is_terminal(task.status.state);
  };
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), moves_to_node) &&
         has_reference(need.names, service.spec.task.container.image);
}

static bool has_task_with_image(const Store& store, const ImageNeed& need) {
  return std::ranges::any_of(store.indexes.tasks_by_node(need.node_id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return !is_terminal(task.status.state) && task.desired_state <= TaskState::kRunning &&
           has_reference(need.names, task.spec.container.image);
  });
}

static bool is_needed(const Store& store, const ImageNeed& need) {
  const auto will_be_needed = [&](const auto& entry) {
    return is_next_task_on_node(store, entry.second, need);
  };
  return has_task_with_image(store, need) || std::ranges::any_of(store.services, will_be_needed);
}

ImageAuthorizer::ImageAuthorizer(SwarmNode& swarm) : swarm_(swarm) {
  swarm_.transport().serve(kNeedsImageMethod, {"worker", "manager"},
                           [this](Peer, std::string request) { return on_needs_image(std::move(request)); });
}

// Serves kNeedsImageMethod, and fails with kNotFound unless the node needs the image. This manager may apply
// a new task later than the node that runs it, so it catches up before it rejects.
Task<Result<std::string>> ImageAuthorizer::on_needs_image(std::string request) {
  CO_TRY(const ManagerPtr manager, swarm_.require_manager());
  CO_TRY(const auto need, decode_json<ImageNeed>(request));
  if (!is_needed(manager->store(), need)) CO_TRYV(co_await manager->catch_up());
  if (!is_needed(manager->store(), need))
    co_return fail(Code::kNotFound, "no task on node " + need.node_id + " uses this image");
  co_return std::string("{}");
}

// Tries the managers in turn, until one succeeds or responds with kNotFound.
Task<Result<std::string>> ImageAuthorizer::call_manager(std::string method, std::string request) {
  Result<std::string> response = fail(Code::kUnavailable, "no manager responded");
  for (const auto& address : swarm_.manager_addresses()) {
    response = co_await swarm_.transport().call(address, method, request, kManagerTimeout);
    if (response || response.error().code == Code::kNotFound) break;
  }
  co_return response;
}

Task<Result<>> ImageAuthorizer::authorize(std::string node_id, ImagePeers::ImageNames names) {
  const std::string request = encode_json(ImageNeed{std::move(node_id), std::move(names)});
  auto call = swarm_.manager() ? on_needs_image(request) : call_manager(kNeedsImageMethod, request);
  CO_TRYV(co_await std::move(call));
  co_return Result<>{};
}

}  // namespace panal
