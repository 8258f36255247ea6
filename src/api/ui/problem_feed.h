// Adds the list of problems to one client's change stream. The list is not in the store, so the feed requests
// it every few seconds and sends a line when it has changed.
#pragma once
#include "api/api.h"
#include "api/ui/line_stream.h"

namespace panal {

class ProblemFeed {
 public:
  ProblemFeed(ApiDeps& deps, LineStream& stream) : deps_(deps), stream_(stream) {}

  Duration time_until_poll() const;
  Task<Result<>> poll();

 private:
  ApiDeps& deps_;
  LineStream& stream_;
  MonoTime next_poll_at_;
  std::string sent_;  // Even an empty list is sent once, because a client keeps its list when it reconnects.
};

}  // namespace panal
