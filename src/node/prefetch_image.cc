// Pulls the image for the next task of a single-replica service while the old task still runs.
#include "node/prefetch_image.h"

#include "node/swarm_node.h"

namespace panal {

struct SwarmNode::Prefetch {
  std::optional<Result<>> done;
  Event changed;
};

Task<void> SwarmNode::prefetch_image(std::string image, std::string registry_auth,
                                     std::shared_ptr<Prefetch> prefetch) {
  const auto fetched = co_await deps_.images->ensure(std::move(image), std::move(registry_auth),
                                                     std::make_shared<CancelToken>());
  prefetch->done = fetched ? Result<>{} : Result<>(std::unexpected(fetched.error()));
  prefetch->changed.notify(deps_.loop);
}

Task<Result<std::string>> SwarmNode::on_prefetch_image(std::string bytes) {
  CO_TRY(const auto wanted, decode_json<PrefetchRequest>(bytes));
  if (!deps_.images) co_return std::string("{}");
  std::shared_ptr<Prefetch>& entry = prefetches_[wanted.image];
  if (!entry) {
    entry = std::make_shared<Prefetch>();
    scope_.spawn(prefetch_image(wanted.image, wanted.registry_auth, entry));
  }
  const std::shared_ptr<Prefetch> prefetch = entry;
  if (!prefetch->done) (void)co_await prefetch->changed.wait(deps_.loop, 2s);
  if (!prefetch->done) co_return std::string(kStillFetching);
  prefetches_.erase(wanted.image);
  CO_TRYV(*prefetch->done);
  co_return std::string("{}");
}

}  // namespace panal
