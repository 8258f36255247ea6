#include "manager/image_shortages.h"

#include "model/container_json.h"

namespace panal {

static constexpr const char* kShortagesMethod = "/panal.Manager/ImageShortages";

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

ImageShortages::ImageShortages(LeaderQueries& queries, const RaftNode& raft)
    : queries_(queries), raft_(raft) {
  queries_.add(kShortagesMethod, [this](const std::string&) { return encode_json(shortages_); });
}

Task<Result<std::vector<ImageShortage>>> ImageShortages::list() {
  if (raft_.is_leader()) co_return shortages_;
  CO_TRY(const std::string response, co_await queries_.ask_leader(kShortagesMethod, ""));
  co_return decode_json<std::vector<ImageShortage>>(response);
}

}  // namespace panal
