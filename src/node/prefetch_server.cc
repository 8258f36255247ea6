#include "node/prefetch_server.h"

#include "manager/prefetch_messages.h"

namespace panal {

static constexpr Duration kPrefetchPollTime = 2s;  // Well below the leader's timeout for the call.

PrefetchServer::PrefetchServer(Loop& loop, Transport& transport, ImagePeers* images, Scope& background)
    : loop_(loop), images_(images), background_(background) {
  transport.serve(kPrefetchMethod, {"manager"},
                  [this](Peer, std::string bytes) { return on_prefetch(std::move(bytes)); });
}

// Starts the pull unless it is running, and waits briefly for it. Responds with kStillFetching if the leader
// must poll again.
Task<Result<std::string>> PrefetchServer::on_prefetch(std::string bytes) {
  CO_TRY(const auto prefetch, decode_json<PrefetchRequest>(bytes));
  // The response "{}" means that the prefetch has finished. A node that cannot pull reports that at once.
  if (!images_) co_return std::string("{}");

  std::shared_ptr<Pull> pull = pulls_[prefetch.image];
  if (!pull) {
    pull = std::make_shared<Pull>();
    pulls_[prefetch.image] = pull;
    background_.spawn(run_pull(prefetch.image, prefetch.registry_auth, pull));
  }

  if (!pull->result) (void)co_await pull->finished.wait(loop_, kPrefetchPollTime);
  if (!pull->result) co_return std::string(kStillFetching);
  pulls_.erase(prefetch.image);
  CO_TRYV(*pull->result);
  co_return std::string("{}");
}

Task<void> PrefetchServer::run_pull(std::string image, std::string registry_auth,
                                    std::shared_ptr<Pull> pull) {
  const auto image_id =
      co_await images_->ensure(std::move(image), std::move(registry_auth), std::make_shared<CancelToken>());
  pull->result = image_id ? Result<>{} : Result<>(fail(image_id.error()));
  pull->finished.notify(loop_);
}

}  // namespace panal
