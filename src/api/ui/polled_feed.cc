#include "api/ui/polled_feed.h"

#include "api/cluster/paths.h"
#include "api/doctor/problem_monitor.h"
#include "base/json.h"

namespace panal {

static constexpr Duration kFeedPollInterval = 3s;
// The limit is for each kind, so that a thousand nodes that are down do not hide a failing backup.
static constexpr size_t kMaxFeedProblemsPerKind = 20;

static JsonObject problem_row(const Problem& problem) {
  JsonObject row{{"check", problem.check},     {"kind", problem.kind},
                 {"object", problem.object},   {"since", problem.since.time_since_epoch() / 1s},
                 {"message", problem.message}, {"fix", problem.fix}};
  if (!problem.node.empty()) row["node"] = problem.node;
  if (!problem.run_on.empty()) row["run_on"] = problem.run_on;
  if (!problem.commands.empty()) row["commands"] = to_json(problem.commands);
  // A read-only view may have this name, but not `object`, which can name a volume or a label.
  if (constexpr std::string_view kPrefix = "service/"; problem.object.starts_with(kPrefix))
    row["service"] = problem.object.substr(kPrefix.size());
  return row;
}

static Task<std::string> fetch_problems_json(ApiDeps& deps) {
  deps.problems->probe_if_due();
  const DoctorReport report = co_await deps.problems->list();
  JsonArray rows;
  std::map<std::string_view, size_t> counts;
  for (const Problem& problem : report.problems)
    if (++counts[problem.kind] <= kMaxFeedProblemsPerKind) rows.push_back(problem_row(problem));
  for (const Problem& hint : report.hints) {
    if (++counts[hint.kind] > kMaxFeedProblemsPerKind) continue;
    JsonObject row = problem_row(hint);
    row["hint"] = true;
    rows.push_back(std::move(row));
  }
  co_return dump(rows);
}

static Task<std::string> fetch_paths_json(ApiDeps& deps) {
  const SwarmPaths paths = co_await collect_paths(deps);
  JsonObject out;
  JsonArray problems;
  for (const PathProblem& problem : paths.problems)
    problems.push_back(
        JsonObject{{"receiver", problem.receiver_id}, {"sender", problem.sender_id}, {"port", problem.port}});
  if (!problems.empty()) out["problems"] = std::move(problems);
  if (!paths.warnings.empty()) out["warnings"] = to_json(paths.warnings);
  co_return dump(out);
}

// A client starts without problems.
PolledFeed PolledFeed::paths(ApiDeps& deps, LineStream& stream) {
  return {deps, stream, "paths", fetch_paths_json, "{}"};
}

// Even an empty list is sent once, because a client keeps its list when it reconnects.
PolledFeed PolledFeed::problems(ApiDeps& deps, LineStream& stream) {
  return {deps, stream, "problems", fetch_problems_json, ""};
}

Duration PolledFeed::time_until_poll() const {
  return std::max<Duration>(next_poll_at_ - deps_.loop.now(), 0s);
}

Task<Result<>> PolledFeed::poll() {
  const std::string json = co_await fetch_(deps_);
  next_poll_at_ = deps_.loop.now() + kFeedPollInterval;
  if (std::exchange(sent_, json) == json) co_return Result<>{};
  const std::string line = "{\"" + key_ + "\":" + json + "}\n";
  co_return co_await stream_.send(line);
}

}  // namespace panal
