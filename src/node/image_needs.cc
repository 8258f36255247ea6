// Authorizes image transfers between nodes. A worker may download only the images of its own tasks, so the
// node that has the image checks with a manager first.
#include <algorithm>

#include "node/image_references.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"
#include "swarm/orchestrator/service_update.h"

namespace panal {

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

static bool has_reference(const ImagePeers::ImageNames& image, const std::string& reference) {
  ImageReferences references;
  references.add(reference);
  return references.matches(image);
}

// Returns true if the next task of a single-replica service is planned for the node.
static bool is_next_task_on_node(const Store& store, const Service& service, const ImageNeed& need) {
  const auto moves_to_node = [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.next_node == need.node_id && !is_terminal(task.status.state);
  };
  return is_singleton(service) &&
         std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), moves_to_node) &&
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

// This manager may apply a new task later than the node that runs it, so it catches up before it rejects.
Task<Result<std::string>> SwarmNode::on_needs_image(std::string request) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager_error());
  CO_TRY(const auto need, decode_json<ImageNeed>(request));
  if (!is_needed(manager->store(), need)) CO_TRYV(co_await manager->catch_up());
  if (!is_needed(manager->store(), need))
    co_return fail(Code::kNotFound, "no task on node " + need.node_id + " uses this image");
  co_return std::string("{}");
}

Task<Result<>> SwarmNode::check_node_needs_image(std::string node_id, ImagePeers::ImageNames names) {
  const ImageNeed need{std::move(node_id), std::move(names)};
  const std::string request = encode_json(need);
  Result<std::string> reply = fail(Code::kUnavailable, "no manager responded");
  if (manager_) {
    reply = co_await on_needs_image(request);
  } else {
    for (const auto& address : manager_addresses()) {
      reply = co_await deps_.transport.call(address, kNeedsImageMethod, request, 10s);
      if (reply || reply.error().code == Code::kNotFound) break;
    }
  }
  // A manager of release 0.3.0 does not implement this RPC.
  if (!reply && reply.error().code != Code::kUnsupported) co_return std::unexpected(reply.error());
  co_return Result<>{};
}

}  // namespace panal
