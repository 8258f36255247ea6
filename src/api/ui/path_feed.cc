#include "api/ui/path_feed.h"

#include "api/cluster/paths.h"
#include "base/json.h"

namespace panal {

static constexpr Duration kPathPollInterval = 3s;

static std::string paths_json(const SwarmPaths& paths) {
  JsonObject out;
  JsonArray problems;
  for (const PathProblem& problem : paths.problems)
    problems.push_back(
        JsonObject{{"receiver", problem.receiver_id}, {"sender", problem.sender_id}, {"port", problem.port}});
  if (!problems.empty()) out["problems"] = std::move(problems);
  if (!paths.warnings.empty()) out["warnings"] = to_json(paths.warnings);
  return dump(out);
}

Duration PathFeed::time_until_poll() const {
  return std::max<Duration>(next_poll_at_ - deps_.loop.now(), 0s);
}

Task<Result<>> PathFeed::poll() {
  const SwarmPaths paths = co_await collect_paths(deps_);
  next_poll_at_ = deps_.loop.now() + kPathPollInterval;
  const std::string json = paths_json(paths);
  if (std::exchange(sent_, json) == json) co_return Result<>{};
  const std::string line = "{\"paths\":" + json + "}\n";
  co_return co_await stream_.send(line);
}

}  // namespace panal
