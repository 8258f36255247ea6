// The image of a single replica's next task, fetched by the node that is to get it before the old one stops.
#include "base/host_port.h"
#include "base/log.h"
#include "manager/manager.h"
#include "model/swarm_ports.h"
#include "node/prefetch_image.h"

namespace panal {

bool Manager::next_has_image(const ClusterTask& t) {
  const Service* service = store_.service(t.service_id);
  const Node* node = store_.node(t.next_node);
  if (!service || !node) return true;
  const std::string& image = service->spec.task.container.image;
  Fetch& fetch = fetches_[t.meta.id];
  if (fetch.node_id != t.next_node || fetch.image != image) {
    fetch = {t.next_node, image, parts_.loop.now()};
    std::erase_if(fetches_, [this](const auto& known) { return !store_.task(known.first); });
    NextImage wish{image, service->registry_auth};
    scope_.spawn(
        fetch_ahead(t.meta.id, fetch.since, HostPort{node->address, kPeerPort}.text(), to_text(wish)));
  }
  return fetch.over || parts_.loop.now() - fetch.since >= kLongestFetch;
}

// Each call is short, so that a manager that ends does not wait for it. A node that cannot answer, or knows
// no such call, holds up nothing.
Task<void> Manager::fetch_ahead(std::string task_id, MonoTime since, std::string address, std::string wish) {
  const auto is_this = [&](const Fetch& fetch) { return fetch.since == since && !fetch.over; };
  while (!stopping_) {
    const auto reply = co_await parts_.transport.call(address, kNextImageMethod, wish, 5s);
    const auto it = fetches_.find(task_id);
    if (it == fetches_.end() || !is_this(it->second) || !store_.task(task_id)) break;
    if (reply && *reply == kStillFetching && parts_.loop.now() - since < kLongestFetch) continue;
    if (!reply)
      log::info("msg=\"failed to pre-pull the image on the task's next node\" task={} node={} error=\"{}\"",
                task_id, it->second.node_id, reply.error().message);
    it->second.over = true;
    work_.notify(parts_.loop);
    co_return;
  }
  const auto it = fetches_.find(task_id);
  if (it != fetches_.end() && is_this(it->second)) fetches_.erase(it);
}

}  // namespace panal
