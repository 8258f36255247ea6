// At the daemon's start: what runs is taken back, what ended meanwhile is recorded, what must run is started.
#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

Task<void> Containers::adopt(std::optional<int> stop_within_seconds) {
  const auto first = co_await adoption_.lock(loop_);
  co_await runtime_.settle_creations();
  co_await bring_apparmor_profile();
  // Addresses and ports of what runs are taken first, before anything that starts could be given them.
  for (const auto& [id, live] : containers_) {
    const Container& c = live->c;
    if (!is_up(c.state.phase)) continue;
    for (const auto& [name, e] : c.networks) networks_.readopt(c, name, e);
    networks_.readopt_ports(c.ports);
    networks_.readopt_builtin(c);
  }
  co_await unplug_unrecorded();
  std::vector<LivePtr> all;
  for (const auto& [id, live] : containers_) all.push_back(live);
  for (const auto& live : all) {
    auto held = co_await live->mutex.lock(loop_);
    if (live->removed) continue;  // its end was told meanwhile
    co_await logs_.rename_legacy_files(live);
    const Phase phase = live->c.state.phase;
    if (is_up(phase))
      co_await adopt_up(live);
    else if (phase == Phase::kRemoving)
      (void)co_await remove_locked(live, live->c.volumes_go);
    else if (phase != Phase::kDead)
      co_await adopt_at_rest(live);
  }
  for (const auto& live : all)
    if (live->c.of_build && !live->removed)
      if (auto gone = co_await remove(live, true, true); !gone)
        log::warn("msg=\"failed to remove a leftover build container\" container={} error=\"{}\"", live->c.id,
                  gone.error().message);
  if (stop_within_seconds) co_await stop_adopted(*stop_within_seconds);
  if (!damaged_) scope_.spawn(collect());
}

Task<void> Containers::adopt_up(LivePtr live) {
  const Container& c = live->c;
  const bool rebooted = !c.state.boot.empty() && c.state.boot != paths_.boot;
  const auto code = runtime_.recorded_exit(c.id);
  const bool alive = !code && !rebooted && c.state.pid > 0 && c.state.pid_start != 0 &&
                     runtime_.process_start(c.state.pid) == c.state.pid_start;
  if (alive) co_return co_await adopt_running(live);
  live->cut_short = rebooted && !code;
  logs_.begin(live);  // what it said meanwhile
  co_await handle_end(live, co_await runtime_.ended_with(c.id, dir(c)), Moment::kDaemonStart);
}

Task<void> Containers::adopt_at_rest(LivePtr live) {
  const Container& c = live->c;
  logs_.finish(live);
  // A start that the daemon's death cut short; its monitor may be about to record the end.
  (void)co_await tear_down(live, Records::Row::kNow);
  (void)co_await runtime_.ended_with(c.id, dir(c));
  runtime_.clear_exit(c.id);
  if (c.state.phase != Phase::kRestarting && follows(c, Moment::kDaemonStart))
    records_.note(live, [](Container& r) { come_to_rest(r, Moment::kDaemonStart); });
  if (c.state.phase == Phase::kRestarting)
    schedule_restart(live);
  else if (c.host.auto_remove && c.state.phase == Phase::kExited)
    (void)co_await remove_locked(live, true);
}

// A daemon that dies in the middle of a connect has not recorded it: it did not happen. One that dies in the
// middle of a disconnect has not recorded that either: adopt_running() plugs in again.
Task<void> Containers::unplug_unrecorded() {
  std::set<std::string> ids, ends;
  for (const auto& [id, live] : containers_) {
    ids.insert(id);
    if (is_up(live->c.state.phase))
      for (const auto& [name, e] : live->c.networks)
        if (e.index >= 0) ends.insert(Networks::host_end(live->c, e.index));
  }
  co_await networks_.unplug_others(ids, ends);
}

Task<void> Containers::adopt_running(LivePtr live) {
  const Container& c = live->c;
  Container draft = c;
  bool plugged = false;
  co_await networks_.unplug_unrecorded(c);
  for (auto& [name, e] : draft.networks) {
    const auto again = co_await networks_.restore(draft, name, e);
    if (!again)
      log::warn(
          "msg=\"failed to reconnect the container to its network\" container={} network={} error=\"{}\"",
          c.id, name, again.error().message);
    plugged |= again && *again;
  }
  if (plugged) {
    (void)co_await settle_network(live, draft);
    records_.note(live, [&](Container& r) { take_network(r, draft); });
  }
  if (c.wish == Wish::kAgain)  // the daemon died before the restart had stopped the container
    records_.note(live, [](Container& r) { r.wish = Wish::kUp; });
  // A known status stays, unlike in Docker: proxies would drop a container that is "starting" again.
  if (has_health_check(c) && c.state.health.empty())  // an older release started it
    records_.note(live, [](Container& r) { r.state.health = "starting"; });
  if (!c.ports.empty())  // rules may have been flushed meanwhile
    if (auto again = co_await networks_.kernel().publish(c.ports); !again)
      log::warn("msg=\"failed to restore the container's published ports\" container={} error=\"{}\"", c.id,
                again.error().message);
  // The daemon may have died between "running" on record and the start itself.
  if (c.state.phase == Phase::kRunning) (void)co_await runtime_.start(c.id);
  runtime_.watch(c.id, dir(c), c.state.pid);
  for (const auto& m : c.mounts)
    if (m.type == "volume") volumes_.readopt(m.name);
  logs_.adopt(live);
  // Its programs ask whom they were told of, whatever the host's resolver is by now.
  if (asks_engine(resolver_of(c, networks_)) ||
      read_file(dir(c) + "/resolv.conf").value_or("").contains("nameserver 127.0.0.11"))
    (void)co_await networks_.serve_names(c);
  if (has_health_check(c)) scope_.spawn(health_loop(live, live->exits));
  adopt_pause(live);
  log::info("msg=\"reattached to a running container\" container={} pid={}", c.id, c.state.pid);
}

// Folders of a creation that was cut short and of execs whose daemon has died; and of images what nobody has.
Task<void> Containers::collect() {
  std::vector<std::string> orphans;  // before the first wait: afterwards containers are made
  for (const auto& [name, v] : volumes_.all())
    if (!v.made_for.empty() && !containers_.contains(v.made_for) && users_of_volume(name).empty())
      orphans.push_back(name);
  co_await volumes_.collect();
  for (const auto& name : orphans) (void)co_await volumes_.remove(name, true);
  for (const auto& id : list_dir(paths_.execs))
    if (!early_.knows_exec(id) &&
        std::ranges::none_of(execs_, [&](const auto& e) { return e.first.starts_with(id); }))
      (void)remove_tree(paths_.execs + "/" + id);
  for (const auto& id : list_dir(paths_.mapped_roots)) {
    const auto it = containers_.find(id);
    Container none;
    none.id = id;
    if (it == containers_.end() || (!is_up(it->second->c.state.phase) && !it->second->mutex.locked()))
      take_down_users(none);
  }
  for (const auto& id : list_dir(paths_.data)) {
    const std::string folder = paths_.data + "/" + id;
    if (id.size() != 64 || containers_.contains(id) || scraps_.contains(id) || early_.knows(id)) continue;
    (void)co_await remove_files(folder);
  }
  co_await images_.collect();
}

}  // namespace panal
