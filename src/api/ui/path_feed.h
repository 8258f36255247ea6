// Adds the problems of the paths between nodes to one client's change stream. Paths are not in the store, so
// the feed requests them every few seconds and sends a line when they have changed.
#pragma once
#include "api/api.h"
#include "api/ui/line_stream.h"

namespace panal {

class PathFeed {
 public:
  PathFeed(ApiDeps& deps, LineStream& stream) : deps_(deps), stream_(stream) {}

  Duration time_until_poll() const;
  Task<Result<>> poll();

 private:
  ApiDeps& deps_;
  LineStream& stream_;
  MonoTime next_poll_at_;
  std::string sent_ = "{}";  // A client starts without problems.
};

}  // namespace panal
