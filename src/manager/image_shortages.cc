#include "manager/image_shortages.h"

#include "manager/leader_errors.h"
#include "model/container_json.h"

namespace panal {

static constexpr const char* kShortagesMethod = "/panal.Manager/ImageShortages";
// `docker info` may wait for this call, and must stay usable while the leader hangs.
static constexpr Duration kShortagesTimeout = 1s;

template <class A>
void fields(A& a, ImageShortage& s) {
  bool is_missing = s.kind == ImageShortage::Kind::kMissing;
  a("Missing", is_missing);
  if constexpr (A::kReading)
    s.kind = is_missing ? ImageShortage::Kind::kMissing : ImageShortage::Kind::kSingleCopy;
  a("Service", s.service);
  a("Image", s.image);
  a.opt("Previous", s.is_previous);
  a.opt("Platform", s.platform);
  a.opt("Node", s.node);
  a("Cause", s.cause);
  time_field(a, "Since", s.since);
}

void ImageShortages::start() {
  transport_.serve(kShortagesMethod, {"manager"}, [this](Peer, std::string) { return on_request(); });
}

Task<void> ImageShortages::join() { co_await transport_.stop_serving(kShortagesMethod); }

Task<Result<std::vector<ImageShortage>>> ImageShortages::list() {
  if (raft_.is_leader()) co_return shortages_;
  const std::string leader = raft_.leader_address();
  if (leader.empty()) co_return not_leader();
  CO_TRY(const std::string response,
         co_await transport_.call(leader, kShortagesMethod, "", kShortagesTimeout));
  co_return decode_json<std::vector<ImageShortage>>(response);
}

Task<Result<std::string>> ImageShortages::on_request() {
  if (!raft_.is_leader()) co_return not_leader();
  co_return encode_json(shortages_);
}

}  // namespace panal
