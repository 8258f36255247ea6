// Adds state that is not in the store to one client's change stream. A feed requests it every few seconds,
// and sends a line when it has changed.
#pragma once
#include "api/api.h"
#include "api/ui/line_stream.h"

namespace panal {

class PolledFeed {
 public:
  // The problems of the paths between nodes.
  static PolledFeed paths(ApiDeps& deps, LineStream& stream);
  // The list of problems.
  static PolledFeed problems(ApiDeps& deps, LineStream& stream);

  Duration time_until_poll() const;
  Task<Result<>> poll();

 private:
  using FetchJson = Task<std::string> (*)(ApiDeps&);
  PolledFeed(ApiDeps& deps, LineStream& stream, std::string key, FetchJson fetch, std::string initial)
      : deps_(deps), stream_(stream), key_(std::move(key)), fetch_(fetch), sent_(std::move(initial)) {}

  ApiDeps& deps_;
  LineStream& stream_;
  const std::string key_;  // of the line's only field
  const FetchJson fetch_;
  MonoTime next_poll_at_;
  std::string sent_;  // the value that the client has
};

}  // namespace panal
