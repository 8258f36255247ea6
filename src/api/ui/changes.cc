// Handles GET /panal/changes, which streams a snapshot of the cluster and then its changes, as one JSON
// object per line. docs/reference/api.md describes the format.
#include "api/ui/cluster_feed.h"
#include "api/ui/engine_feed.h"
#include "api/ui/line_stream.h"
#include "api/ui/polled_feed.h"
#include "api/ui/routes.h"

namespace panal {

// Streams until the client disconnects or this node is no longer a manager.
static Task<Result<>> stream_cluster(ApiDeps& deps, ClusterFeed& feed, ManagerPtr manager,
                                     LineStream& stream) {
  ClusterFeed::Subscription subscription(feed, *manager);
  const std::string snapshot = feed.snapshot(*manager);
  CO_TRYV(co_await stream.send(snapshot));
  // The paths between nodes and the list of problems are not in the store, so they are polled separately.
  PolledFeed paths = PolledFeed::paths(deps, stream);
  PolledFeed problems = PolledFeed::problems(deps, stream);
  while (!stream.is_disconnected() && deps.swarm->manager() == manager) {
    if (paths.time_until_poll() == 0s) {
      CO_TRYV(co_await paths.poll());
      continue;
    }
    if (problems.time_until_poll() == 0s) {
      CO_TRYV(co_await problems.poll());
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
  const bool in_swarm = deps.swarm->is_member();
  EngineFeed feed(deps);
  const std::string snapshot = feed.snapshot();
  CO_TRYV(co_await stream.send(snapshot));
  PolledFeed problems = PolledFeed::problems(deps, stream);
  while (!stream.is_disconnected() && !deps.swarm->manager() && deps.swarm->is_member() == in_swarm) {
    if (problems.time_until_poll() == 0s) {
      CO_TRYV(co_await problems.poll());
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

static Task<Result<>> handle_changes(Api& api, ClusterFeed& feed, Call& call) {
  ApiDeps& deps = api.deps();
  CO_TRY(Stream * client, co_await call.http.hijack("application/x-ndjson"));
  const ManagerPtr manager = deps.swarm->manager();
  // A disconnect wakes the loop in stream_cluster() or stream_engine().
  LineStream stream(deps.loop, *client, [&deps, manager] {
    Event& changed = manager ? manager->changed() : deps.events.changed();
    changed.notify(deps.loop);
  });
  const auto result =
      manager ? co_await stream_cluster(deps, feed, manager, stream) : co_await stream_engine(deps, stream);
  const bool is_disconnected = stream.is_disconnected();
  co_await stream.close();
  // A disconnect is the normal end of the stream, so a write that failed because of it is not an error.
  if (is_disconnected) co_return Result<>{};
  co_return result;
}

void add_change_routes(Api& api) {
  ApiDeps& deps = api.deps();
  const auto feed = std::make_shared<ClusterFeed>(deps.loop, *deps.swarm);
  deps.swarm->hooks().command_committed.subscribe_permanently(
      std::bind_front(&ClusterFeed::on_command, feed));
  deps.swarm->membership_changed().subscribe_permanently(
      [&deps] { deps.events.changed().notify(deps.loop); });
  api.route("GET", "/panal/changes", [&api, feed](Call& c) { return handle_changes(api, *feed, c); });
}

}  // namespace panal
