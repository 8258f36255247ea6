// Which images a worker gets from other nodes: those of its own tasks. Who has one asks a manager before it
// hands it over.
#include <algorithm>

#include "node/image_references.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"
#include "swarm/orchestrator/service_update.h"

namespace panal {

struct ImageNeed {
  std::string node_id;
  ImagePeers::Names names;
};
template <class A>
void fields(A& a, ImageNeed& n) {
  a("Node", n.node_id);
  a("Digests", n.names.digests);
  a("Tags", n.names.tags);
}

static bool is_called(const ImagePeers::Names& image, const std::string& reference) {
  ImageReferences references;
  references.add(reference);
  return references.refer_to(image);
}

// A service's only task is to go there next.
static bool comes_next(const Store& store, const Service& service, const ImageNeed& need) {
  const auto leads_there = [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.next_node == need.node_id && !terminal(task.status.state);
  };
  return one_copy(service) && std::ranges::any_of(store.by.tasks_of(service.meta.id), leads_there) &&
         is_called(need.names, service.spec.task.container.image);
}

static bool has_task(const Store& store, const ImageNeed& need) {
  return std::ranges::any_of(store.by.tasks_on(need.node_id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return !terminal(task.status.state) && task.desired <= TaskState::kRunning &&
           is_called(need.names, task.spec.container.image);
  });
}

static bool needs(const Store& store, const ImageNeed& need) {
  const auto will = [&](const auto& entry) { return comes_next(store, entry.second, need); };
  return has_task(store, need) || std::ranges::any_of(store.services, will);
}

// This manager may hear of a new task later than the node that is to run it.
Task<Result<std::string>> SwarmNode::on_needs_image(std::string request) {
  const ManagerPtr manager = manager_;
  if (!manager) co_return std::unexpected(not_manager());
  CO_TRY(const auto need, from_text<ImageNeed>(request));
  if (!needs(manager->store(), need)) CO_TRYV(co_await manager->catch_up());
  if (!needs(manager->store(), need))
    co_return fail(Code::kNotFound, "no task on node " + need.node_id + " uses this image");
  co_return std::string("{}");
}

Task<Result<>> SwarmNode::needs_image(std::string node_id, ImagePeers::Names names) {
  const ImageNeed need{std::move(node_id), std::move(names)};
  const std::string request = to_text(need);
  Result<std::string> reply = fail(Code::kUnavailable, "no manager responded");
  if (manager_) {
    reply = co_await on_needs_image(request);
  } else {
    for (const auto& address : manager_addresses()) {
      reply = co_await parts_.transport.call(address, kNeedsImageMethod, request, 10s);
      if (reply || reply.error().code == Code::kNotFound) break;
    }
  }
  // A manager of 0.3.0 does not know the question.
  if (!reply && reply.error().code != Code::kUnsupported) co_return std::unexpected(reply.error());
  co_return Result<>{};
}

}  // namespace panal
