// GET /panal/changes: the cluster as it is, then what changes, one JSON object a line
// (docs/reference/api.md).
#include "api/ui/cluster_feed.h"
#include "api/ui/engine_feed.h"
#include "api/ui/line_stream.h"
#include "api/ui/routes.h"

namespace panal {

/// Until it is gone, or this node manages no more.
static Task<Result<>> follow_cluster(ApiParts& p, ClusterFeed& feed, ManagerPtr manager, LineListener& to) {
  ClusterFeed::Listener changes(feed, *manager);
  const std::string all = feed.whole(*manager);
  CO_TRYV(co_await to.tell(all));
  while (!to.gone() && p.swarm->manager() == manager) {
    CO_TRY(const ClusterFeed::Line line, changes.next());
    if (line) {
      CO_TRYV(co_await to.tell(*line));
      continue;
    }
    if (const auto pause = feed.gather(*manager)) {
      if (*pause > Duration{}) co_await p.loop.sleep(*pause);
      continue;
    }
    const bool changed = co_await manager->changed().wait(p.loop, to.until_beat());
    if (!changed) CO_TRYV(co_await to.beat());
  }
  co_return Result<>{};
}

/// Of a worker, or of an engine in no swarm: until that changes.
static Task<Result<>> follow_engine(ApiParts& p, LineListener& to) {
  const bool in_swarm = p.swarm->active();
  EngineTables tables(p);
  const std::string all = tables.whole();
  CO_TRYV(co_await to.tell(all));
  while (!to.gone() && !p.swarm->manager() && p.swarm->active() == in_swarm) {
    if (const auto line = tables.changes()) {
      CO_TRYV(co_await to.tell(*line));
      continue;
    }
    const bool changed = co_await p.events.changed().wait(p.loop, to.until_beat());
    if (changed)
      co_await p.loop.sleep(ClusterFeed::kGather);
    else
      CO_TRYV(co_await to.beat());
  }
  co_return Result<>{};
}

static Task<Result<>> changes(Api& api, ClusterFeed& feed, Call& call) {
  ApiParts& p = api.parts();
  CO_TRY(Stream * client, co_await call.http.hijack("application/x-ndjson"));
  const ManagerPtr manager = p.swarm->manager();
  LineListener listener(p.loop, *client, [&p, manager] {
    Event& changed = manager ? manager->changed() : p.events.changed();
    changed.notify(p.loop);
  });
  const auto done =
      manager ? co_await follow_cluster(p, feed, manager, listener) : co_await follow_engine(p, listener);
  const bool gone = listener.gone();
  co_await listener.end();
  if (gone) co_return Result<>{};
  co_return done;
}

void add_change_routes(Api& api) {
  ApiParts& p = api.parts();
  const auto feed = std::make_shared<ClusterFeed>(p.loop, *p.swarm);
  p.swarm->on_command = [feed](const Store& store, const Command* command) { feed->note(store, command); };
  p.swarm->on_part = [&p] { p.events.changed().notify(p.loop); };
  api.route("GET", "/panal/changes", [&api, feed](Call& c) { return changes(api, *feed, c); });
}

}  // namespace panal
