// Makes the node for the next task of a single-replica service pull the image before the old task stops.
#include "base/host_port.h"
#include "base/log.h"
#include "manager/manager.h"
#include "model/swarm_ports.h"
#include "node/prefetch_image.h"

namespace panal {

bool Manager::is_next_image_ready(const ClusterTask& t) {
  const Service* service = store_.service(t.service_id);
  const Node* node = store_.node(t.next_node);
  if (!service || !node) return true;
  const std::string& image = service->spec.task.container.image;
  Prefetch& prefetch = prefetches_[t.meta.id];
  if (prefetch.node_id != t.next_node || prefetch.image != image) {
    prefetch = {t.next_node, image, deps_.loop.now()};
    std::erase_if(prefetches_, [this](const auto& entry) { return !store_.task(entry.first); });
    PrefetchRequest request{image, service->registry_auth};
    scope_.spawn(prefetch_image(t.meta.id, prefetch.since, HostPort{node->address, kPeerPort}.text(),
                                encode_json(request)));
  }
  return prefetch.finished || deps_.loop.now() - prefetch.since >= kPrefetchTimeout;
}

// Each call is short, so that it does not delay a manager's shutdown. A node that fails or does not implement
// the RPC does not block the update.
Task<void> Manager::prefetch_image(std::string task_id, MonoTime since, std::string address,
                                   std::string request) {
  const auto is_current = [&](const Prefetch& prefetch) {
    return prefetch.since == since && !prefetch.finished;
  };
  while (!stopping_) {
    const auto response = co_await deps_.transport.call(address, kPrefetchMethod, request, 5s);
    const auto it = prefetches_.find(task_id);
    if (it == prefetches_.end() || !is_current(it->second) || !store_.task(task_id)) break;
    if (response && *response == kStillFetching && deps_.loop.now() - since < kPrefetchTimeout) continue;
    if (!response)
      log::info("msg=\"failed to pre-pull the image on the task's next node\" task={} node={} error=\"{}\"",
                task_id, it->second.node_id, response.error().message);
    it->second.finished = true;
    work_.notify(deps_.loop);
    co_return;
  }
  const auto it = prefetches_.find(task_id);
  if (it != prefetches_.end() && is_current(it->second)) prefetches_.erase(it);
}

}  // namespace panal
