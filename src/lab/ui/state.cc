#include "lab/ui/state.h"

#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/json.h"
#include "lab/network.h"
#include "lab/process.h"

namespace panal {

// Describes a node. "power" means that its daemon is running, "network" that `lab cut` has not disconnected
// it, and "alone" that it was added without joining the swarm.
static JsonObject node_row(const LabState& lab, const LabNode& node) {
  JsonObject row{{"name", node.name},         {"address", lab.address(node)},
                 {"site", node.site},         {"manager", node.is_manager},
                 {"power", is_running(node)}, {"network", !node.is_disconnected}};
  if (node.is_standalone) row["alone"] = true;
  if (node.is_unfinished) row["unfinished"] = true;
  return row;
}

static JsonObject site_row(const LabSite& site) {
  JsonObject row{{"name", site.name}, {"subnet", site_subnet(site)},          {"nat", nat_name(site.nat)},
                 {"mtu", site.mtu},   {"no-fragments", site.drops_fragments}, {"no-udp", site.drops_udp}};
  if (site.has_router()) row["address"] = router_public_address(site);
  return row;
}

// Returns "stopping", "starting", "up", or "none" if the lab does not exist.
static std::string_view lab_phase(const LabState& lab, const std::string& step, const LabActivity& activity) {
  // `step` is the progress of an `up` or `down` command in any process, where "end" is the removal of the
  // lab. `activity` covers a command from the web UI that has not published a step yet.
  if (step == "end" || activity.is_stopping) return "stopping";
  if (!step.empty() || activity.is_starting) return "starting";
  // After a reboot, the state directory remains but the namespaces do not.
  return lab.nodes().empty() || !has_switch(lab) ? "none" : "up";
}

std::string lab_state_line(const LabState& lab, const LabActivity& activity) {
  const std::string step = lab.current_step();
  const std::string_view state = lab_phase(lab, step, activity);
  JsonArray nodes;
  if (state != "none")
    for (const LabNode& node : lab.nodes()) nodes.emplace_back(node_row(lab, node));
  JsonArray sites;
  for (const LabSite& site : lab.sites()) sites.emplace_back(site_row(site));
  // The start time of the first node's init process distinguishes this lab from earlier ones of that name.
  const std::string id = nodes.empty() ? "" : std::to_string(lab.nodes()[0].init_start_time);
  JsonObject line{{"available", true},
                  {"id", id},
                  {"name", lab.name()},
                  {"state", state},
                  {"step", step},
                  {"nodes", std::move(nodes)},
                  {"sites", std::move(sites)},
                  {"error", activity.error}};
  if (!activity.image.empty())
    line["image"] = JsonObject{{"name", activity.image}, {"here", activity.is_image_loaded}};
  return dump(line) + "\n";
}

static void add_to_epoll(int epoll, const Fd& fd) {
  epoll_event event{.events = EPOLLIN, .data = {}};
  ::epoll_ctl(epoll, EPOLL_CTL_ADD, fd.get(), &event);
}

LabWatcher::LabWatcher(AsioLoop& loop)
    : inotify_(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)), epoll_(loop, Fd(::epoll_create1(EPOLL_CLOEXEC))) {
  add_to_epoll(epoll_.get(), inotify_);
}

void LabWatcher::watch(const std::string& dir, const std::vector<LabNode>& nodes) {
  const std::string parent = std::filesystem::path(dir).parent_path();
  (void)make_dirs(parent);  // Without this directory no lab can be created, so there is nothing to watch.
  // State files are replaced atomically, never modified in place.
  constexpr uint32_t kEvents = IN_CREATE | IN_DELETE | IN_MOVED_TO | IN_ONLYDIR;
  // The watch on the parent reports when `dir` itself is created or removed.
  ::inotify_add_watch(inotify_.get(), parent.c_str(), kEvents);
  ::inotify_add_watch(inotify_.get(), dir.c_str(), kEvents);
  // Closing a pidfd removes it from the epoll set. A pidfd becomes readable when its process exits.
  daemons_.clear();
  for (const LabNode& node : nodes) {
    if (!is_process_alive(node.daemon_pid, node.daemon_start_time)) continue;
    Fd daemon(static_cast<int>(::syscall(SYS_pidfd_open, node.daemon_pid, 0)));
    if (!daemon) continue;
    add_to_epoll(epoll_.get(), daemon);
    daemons_.push_back(std::move(daemon));
  }
}

Task<bool> LabWatcher::wait_for_change() {
  if (co_await epoll_.readable() != AsyncFd::Ready::kYes) co_return false;
  // The events are discarded, because the caller reads the whole state again.
  std::array<char, 16384> events;
  while (::read(inotify_.get(), events.data(), events.size()) > 0) continue;
  co_return true;
}

}  // namespace panal
