// Handles GET /panal/changes, which streams a snapshot of the cluster and then its changes, as one JSON
// object per line. docs/reference/api.md describes the format.
#include "api/access/change_filter.h"
#include "api/api.h"
#include "api/cluster/paths.h"
#include "api/ui/cluster_feed.h"
#include "api/ui/engine_feed.h"
#include "api/ui/line_stream.h"
#include "base/json.h"
#include "monitor/problem_monitor.h"
#include "recovery/backups.h"
#include "recovery/backups/setup.h"

namespace panal {

static constexpr Duration kFeedPollInterval = 3s;
// The limit is for each kind, so that a thousand nodes that are down do not hide a failing backup.
static constexpr size_t kMaxFeedProblemsPerKind = 20;

static JsonObject problem_row(const Problem& problem) {
  JsonObject row{{"check", problem.kind.check()}, {"kind", problem.kind.name()},
                 {"object", problem.object},      {"since", problem.since.time_since_epoch() / 1s},
                 {"message", problem.message},    {"fix", problem.fix}};
  row["remedy"] = name_of(problem.remedy);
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
  std::map<std::string, size_t> counts;
  for (const Problem& problem : report.problems)
    if (++counts[problem.kind.name()] <= kMaxFeedProblemsPerKind) rows.push_back(problem_row(problem));
  for (const Problem& hint : report.hints) {
    if (++counts[hint.kind.name()] > kMaxFeedProblemsPerKind) continue;
    JsonObject row = problem_row(hint);
    row["hint"] = true;
    rows.push_back(std::move(row));
  }
  co_return dump(rows);
}

static Task<std::string> fetch_backup_json(ApiDeps& deps) {
  const auto status = read_backup_status(deps.backups->context());
  if (!status || status->state.last.finished == WallTime{}) co_return "{}";
  const BackupAttempt& last = status->state.last;
  co_return dump(JsonObject{{"time", last.started.time_since_epoch() / 1s}, {"result", last.result()}});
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

namespace {

// Adds state that is not in the store to one client's stream. It requests that state every few seconds, and
// sends a line when it has changed.
class PolledFeed {
 public:
  // A client starts without problems of the paths between nodes.
  static PolledFeed paths(ApiDeps& deps, LineStream& stream) {
    return {deps, stream, "paths", fetch_paths_json, "{}"};
  }

  // Even an empty list is sent once, because a client keeps its list when it reconnects.
  static PolledFeed problems(ApiDeps& deps, LineStream& stream) {
    return {deps, stream, "problems", fetch_problems_json, ""};
  }

  static PolledFeed backup(ApiDeps& deps, LineStream& stream) {
    return {deps, stream, "backup", fetch_backup_json, "{}"};
  }

  Duration time_until_poll() const { return std::max<Duration>(next_poll_at_ - deps_.loop.now(), 0s); }

  Task<Result<>> poll() {
    const std::string json = co_await fetch_(deps_);
    next_poll_at_ = deps_.loop.now() + kFeedPollInterval;
    if (std::exchange(sent_, json) == json) co_return Result<>{};
    const std::string line = "{\"" + key_ + "\":" + json + "}\n";
    co_return co_await stream_.send(line);
  }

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

}  // namespace

// Streams until the client disconnects or this node is no longer a manager.
static Task<Result<>> stream_cluster(ApiDeps& deps, ClusterFeed& feed, ManagerPtr manager,
                                     LineStream& stream) {
  ClusterFeed::Subscription subscription(feed, *manager);
  const std::string snapshot = feed.snapshot(*manager);
  CO_TRYV(co_await stream.send(snapshot));
  PolledFeed paths = PolledFeed::paths(deps, stream);
  PolledFeed problems = PolledFeed::problems(deps, stream);
  PolledFeed backup = PolledFeed::backup(deps, stream);
  while (!stream.is_disconnected() && deps.swarm.manager() == manager) {
    if (paths.time_until_poll() == 0s) {
      CO_TRYV(co_await paths.poll());
      continue;
    }
    if (problems.time_until_poll() == 0s) {
      CO_TRYV(co_await problems.poll());
      CO_TRYV(co_await backup.poll());
      continue;
    }
    CO_TRY(const ClusterFeed::Line line, subscription.next());
    if (line) {
      CO_TRYV(co_await stream.send(*line));
      continue;
    }
    // The feed batches changes. A delay of zero means that it has just appended a line.
    if (const auto delay = feed.flush_changes(*manager)) {
      if (*delay > Duration{}) co_await deps.loop.sleep(*delay);
      continue;
    }
    const Duration timeout =
        std::min({stream.time_until_heartbeat(), paths.time_until_poll(), problems.time_until_poll()});
    const bool changed = co_await manager->changed().wait(deps.loop, timeout);
    if (!changed && stream.time_until_heartbeat() <= 0s) CO_TRYV(co_await stream.send_heartbeat());
  }
  co_return Result<>{};
}

// Streams the state of a worker or a standalone engine, until the client disconnects or the node's role
// changes.
static Task<Result<>> stream_engine(ApiDeps& deps, LineStream& stream) {
  const bool in_swarm = deps.swarm.is_member();
  EngineFeed feed(deps);
  const std::string snapshot = feed.snapshot();
  CO_TRYV(co_await stream.send(snapshot));
  PolledFeed problems = PolledFeed::problems(deps, stream);
  PolledFeed backup = PolledFeed::backup(deps, stream);
  while (!stream.is_disconnected() && !deps.swarm.manager() && deps.swarm.is_member() == in_swarm) {
    if (problems.time_until_poll() == 0s) {
      CO_TRYV(co_await problems.poll());
      CO_TRYV(co_await backup.poll());
      continue;
    }
    if (const auto line = feed.changes()) {
      CO_TRYV(co_await stream.send(*line));
      continue;
    }
    const Duration timeout = std::min(stream.time_until_heartbeat(), problems.time_until_poll());
    const bool changed = co_await deps.events.changed().wait(deps.loop, timeout);
    // The delay lets a burst of events become one line.
    if (changed)
      co_await deps.loop.sleep(ClusterFeed::kBatchDelay);
    else if (stream.time_until_heartbeat() <= 0s)
      CO_TRYV(co_await stream.send_heartbeat());
  }
  co_return Result<>{};
}

static Task<Result<>> handle_changes(ApiDeps& deps, Call& call, ClusterFeed& feed) {
  CO_TRY(Stream * client, co_await call.http.hijack("application/x-ndjson"));
  const ManagerPtr manager = deps.swarm.manager();
  // A disconnect wakes the loop in stream_cluster() or stream_engine().
  LineStream stream(deps.loop, *client, [&deps, manager] {
    Event& changed = manager ? manager->changed() : deps.events.changed();
    changed.notify(deps.loop);
  });
  ChangeFilter filter(deps, call);
  if (call.user && call.user->role != UserRole::kAdmin)
    stream.filter = std::bind_front(&ChangeFilter::apply, &filter);
  const auto result =
      manager ? co_await stream_cluster(deps, feed, manager, stream) : co_await stream_engine(deps, stream);
  co_return co_await stream.close(result);
}

void add_change_routes(Api& api) {
  ApiDeps& deps = api.deps();
  const auto feed = std::make_shared<ClusterFeed>(deps.loop, deps.swarm);
  deps.swarm.hooks().command_committed.subscribe_permanently(std::bind_front(&ClusterFeed::on_command, feed));
  deps.swarm.membership_changed().subscribe_permanently([&deps] { deps.events.changed().notify(deps.loop); });
  api.route("GET", "/panal/changes", Access::kRead,
            [feed](ApiDeps& deps, Call& call) { return handle_changes(deps, call, *feed); });
}

}  // namespace panal
