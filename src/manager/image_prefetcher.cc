#include "manager/image_prefetcher.h"

#include "base/backoff.h"
#include "base/log.h"
#include "image/registry_message.h"
#include "manager/prefetch_messages.h"
#include "swarm/plan/draft.h"
#include "swarm/transport.h"

namespace panal {

// Each call is short, so that it does not delay a manager's shutdown.
static constexpr Duration kPrefetchCallTimeout = 5s;
static constexpr Duration kMinPrefetchRetryDelay = 2s, kMaxPrefetchRetryDelay = 2min;

bool ImagePrefetcher::poll(const ClusterTask& task) {
  const Service* service = store_.service(task.service_id);
  const Node* node = store_.node(task.next_node);
  // There is nothing to wait for if the service or the next node has been removed.
  if (!service || !node) return true;

  const std::string& image = service->spec.task.container.image;
  Prefetch& prefetch = prefetches_[task.meta.id];
  // This is the first poll for the task, or its next node or service has changed since the last one.
  const bool is_new = prefetch.node_id != task.next_node || prefetch.image != image ||
                      prefetch.user_version != service->meta.user_version;
  if (is_new) prefetch = {task.next_node, image, service->meta.user_version};
  if (is_new || (prefetch.finished && !prefetch.error.empty() && loop_.now() >= prefetch.retry_at)) {
    prefetch.started = loop_.now();
    prefetch.finished = false;
    // Finished prefetches stay in the map, so those of removed tasks are dropped here.
    std::erase_if(prefetches_, [this](const auto& entry) { return !store_.task(entry.first); });
    const PrefetchRequest request{image, service->registry_auth};
    scope_.spawn(run(task.meta.id, prefetch.started, peer_address(store_.cluster.transport, *node),
                     encode_json(request)));
  }
  return prefetch.finished || !prefetch.error.empty() || loop_.now() - prefetch.started >= kPrefetchTimeout;
}

std::string ImagePrefetcher::error(const ClusterTask& task) const {
  const auto it = prefetches_.find(task.meta.id);
  return it == prefetches_.end() ? "" : it->second.error;
}

void ImagePrefetcher::record_result(Prefetch& prefetch, const ClusterTask& task,
                                    const Result<std::string>& response) {
  prefetch.finished = true;
  if (response) return prefetch.error.clear();
  log::info("failed to pre-pull the image on the task's next node",
            {{"task", task.meta.id}, {"node", prefetch.node_id}, {"error", response.error().message}});

  const Node* node = store_.node(prefetch.node_id);
  if (node && response.error().code == Code::kNotFound)
    prefetch.error =
        printable_message(display_name(*node) + " cannot get the image: " + response.error().message);
  prefetch.retry_at =
      loop_.now() + backoff_delay(kMinPrefetchRetryDelay, kMaxPrefetchRetryDelay, prefetch.failures++);
}

ImagePrefetcher::Prefetch* ImagePrefetcher::find_running(const std::string& task_id, MonoTime started) {
  const auto it = prefetches_.find(task_id);
  if (it == prefetches_.end() || it->second.started != started || it->second.finished) return nullptr;
  return &it->second;
}

// Calls the next node until it has the image, fails or times out, and then marks the prefetch as finished.
// `started` distinguishes this prefetch from a later one for the same task.
Task<void> ImagePrefetcher::run(std::string task_id, MonoTime started, std::string address,
                                std::string request) {
  while (!stop_.is_cancelled()) {
    const auto response = co_await transport_.call(address, kPrefetchMethod, request, kPrefetchCallTimeout);
    Prefetch* prefetch = find_running(task_id, started);
    if (!prefetch || !store_.task(task_id)) break;
    // The node responds after a short wait even if it is still pulling, so the call is repeated.
    if (response && *response == kStillFetching && loop_.now() - started < kPrefetchTimeout) continue;

    record_result(*prefetch, *store_.task(task_id), response);
    finished_.notify(loop_);
    co_return;
  }
  // The task is gone or the manager is stopping, so nothing will poll for the result.
  if (find_running(task_id, started)) prefetches_.erase(task_id);
}

}  // namespace panal
