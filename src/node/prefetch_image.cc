// This node is to get a single replica's next task: it fetches the image while the old one still runs.
#include "node/prefetch_image.h"

#include "node/swarm_node.h"

namespace panal {

struct SwarmNode::Ahead {
  std::optional<Result<>> done;
  Event changed;
};

Task<void> SwarmNode::fetch_ahead(std::string image, std::string registry_auth,
                                  std::shared_ptr<Ahead> ahead) {
  const auto fetched =
      co_await parts_.images->ensure(std::move(image), std::move(registry_auth), std::make_shared<Halt>());
  ahead->done = fetched ? Result<>{} : Result<>(std::unexpected(fetched.error()));
  ahead->changed.notify(parts_.loop);
}

Task<Result<std::string>> SwarmNode::on_next_image(std::string request) {
  CO_TRY(const auto wish, from_text<NextImage>(request));
  if (!parts_.images) co_return std::string("{}");
  std::shared_ptr<Ahead>& known = ahead_[wish.image];
  if (!known) {
    known = std::make_shared<Ahead>();
    scope_.spawn(fetch_ahead(wish.image, wish.registry_auth, known));
  }
  const std::shared_ptr<Ahead> ahead = known;
  if (!ahead->done) (void)co_await ahead->changed.wait(parts_.loop, 2s);
  if (!ahead->done) co_return std::string(kStillFetching);
  ahead_.erase(wish.image);
  CO_TRYV(*ahead->done);
  co_return std::string("{}");
}

}  // namespace panal
