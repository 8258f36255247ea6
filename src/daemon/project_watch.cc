#include "daemon/project_watch.h"

#include "container/compose_labels.h"
#include "container/runtimes.h"
#include "sys/netlink/socket_diag.h"

namespace panal {

static constexpr Duration kAttentionSpan = 1min;
// A container that has never served gets the short interval, because a service between two looks is missed.
static constexpr Duration kShortLookInterval = 100ms, kLongLookInterval = 500ms, kSampleInterval = 1s;

ProjectWatch::ProjectWatch(Loop& loop, Containers& containers) : loop_(loop), containers_(containers) {
  changes_ = containers.changed.subscribe([this](const Container& container) { on_change(container); });
  events_ =
      containers.events().emitted.subscribe([this](const Container& container, const std::string& action) {
        if (action == "create" && is_attended(container)) find_entry(container);
        if (action == "destroy") entries_.erase(container.id);
      });
}

bool ProjectWatch::is_attended(const Container& container) const {
  return !attended_.empty() && is_compose_service(container) &&
         attended_.contains(compose_label(container, "project"));
}

ProjectWatch::Entry& ProjectWatch::find_entry(const Container& container) {
  const auto [found, is_new] = entries_.try_emplace(container.id);
  if (is_new && container.state.started_at != WallTime{}) found->second.record.add_gap();
  return found->second;
}

Task<void> ProjectWatch::attend(std::string project) {
  if (!attended_.insert_or_assign(project, loop_.now()).second) co_return;
  std::vector<LivePtr> watched;
  for (const auto& [id, live] : containers_.all())
    if (is_attended(live->record)) {
      find_entry(live->record);
      if (is_up(live->record.state.phase)) watched.push_back(live);
    }
  if (scope_.size() == 0) scope_.spawn(run());
  for (const LivePtr& live : watched) co_await visit(live);
}

static bool is_ready_to_serve(const Container& container) {
  const ContainerState& state = container.state;
  return state.phase == Phase::kRunning && (state.health.empty() || state.health == "healthy");
}

void ProjectWatch::on_change(const Container& container) {
  const auto found = entries_.find(container.id);
  if (found == entries_.end()) return;
  ServiceRecord& record = found->second.record;
  if (is_up(container.state.phase) && !is_attended(container)) record.add_gap();
  if (is_ready_to_serve(container)) return;
  record.observe(/*is_serving=*/false, loop_.now());
  found->second.ports.reset();
}

void ProjectWatch::end_unattended() {
  const auto has_lapsed = [this](const auto& entry) { return loop_.now() - entry.second > kAttentionSpan; };
  if (std::erase_if(attended_, has_lapsed) == 0) return;
  for (const auto& [id, live] : containers_.all()) {
    on_change(live->record);
    if (entries_.contains(id) && !is_attended(live->record)) entries_.at(id).meter.reset();
  }
}

Task<void> ProjectWatch::run() {
  while (!attended_.empty() && co_await sleep_unless_cancelled(loop_, kShortLookInterval, stop_)) {
    std::vector<LivePtr> watched;
    for (const auto& [id, live] : containers_.all())
      if (is_up(live->record.state.phase) && is_attended(live->record)) watched.push_back(live);
    for (const LivePtr& live : watched) co_await visit(live);
    end_unattended();
  }
}

Task<void> ProjectWatch::visit(LivePtr live) {
  const Container& container = live->record;
  if (live->removed) co_return;
  Entry& entry = find_entry(container);
  const MonoTime now = loop_.now();
  const bool is_look_due = now >= entry.next_look;
  const bool is_sample_due = now >= entry.next_sample;
  if (is_look_due && entry.record.may_have_served()) entry.next_look = now + kLongLookInterval;
  if (is_sample_due) entry.next_sample = now + kSampleInterval;

  if (is_look_due) record(container, co_await read_sockets(live));
  if (is_sample_due) co_await sample(live);
}

// Fails with kNotFound if the run has ended.
Task<Result<SocketUse>> ProjectWatch::read_sockets(LivePtr live) {
  const int pid = live->record.state.pid;
  const auto read = [pid, &runtime = containers_.runtime(),
                     cgroup = cgroup_of(live->record)]() -> Result<SocketUse> {
    // The tables in /proc are much slower to read.
    if (const auto listeners = query_tcp_listeners(pid); listeners && listeners->reachable.empty()) return {};
    return read_socket_use(pid, runtime.processes(cgroup));
  };
  if (Result<SocketUse> sockets = co_await blocking(loop_, read)) co_return sockets;
  co_return co_await blocking(loop_, read);  // A process that is just exiting causes other errors.
}

void ProjectWatch::record(const Container& container, const Result<SocketUse>& sockets) {
  const auto found = entries_.find(container.id);
  if (found == entries_.end()) return;
  ServiceRecord& record = found->second.record;
  const bool is_listening = sockets && !sockets->ports.empty();
  // Another runtime may have a network stack of its own.
  const bool is_visible =
      sockets ? is_builtin_runtime(container.host.runtime) : sockets.error().code == Code::kNotFound;
  if (!is_listening && !is_visible) record.add_gap();
  // A published port and the project's own proxy take requests whatever the health check says.
  const bool is_ready = is_ready_to_serve(container);
  if (is_listening && !is_ready && sockets->has_accepted) record.add_gap();
  record.observe(is_listening && is_ready, loop_.now());
  if (sockets && is_visible) found->second.ports = sockets->ports;
  on_change(container);
}

Task<void> ProjectWatch::sample(LivePtr live) {
  const ContainerState state = live->record.state;
  const auto read = [pid = state.pid, &runtime = containers_.runtime(), cgroup = cgroup_of(live->record)] {
    return read_process_totals(pid, runtime.processes(cgroup));
  };
  const Result<ProcessTotals> totals = co_await blocking(loop_, read);
  const auto found = entries_.find(live->record.id);
  if (found == entries_.end()) co_return;
  Entry& entry = found->second;
  if (std::exchange(entry.run, state.started_at) != state.started_at) entry.meter.reset();
  if (!totals) co_return;
  const Duration uptime = std::max<Duration>(loop_.wall_now() - state.started_at, 0s);
  if (!entry.meter) entry.meter.emplace(loop_.now() - uptime);
  entry.meter->observe(*totals, loop_.now());
}

Task<ProjectWatch::Conduct> ProjectWatch::observe(LivePtr live) {
  const Container& container = live->record;
  Conduct conduct;
  if (is_up(container.state.phase)) {
    const Result<SocketUse> sockets = co_await read_sockets(live);
    record(container, sockets);
    conduct.has_connections = sockets ? sockets->has_connections : sockets.error().code != Code::kNotFound;
  }
  if (const auto found = entries_.find(container.id); found != entries_.end())
    conduct.record = found->second.record;
  else if (container.state.started_at != WallTime{})
    conduct.record.add_gap();
  co_return conduct;
}

const std::set<uint16_t>* ProjectWatch::find_ports(const Container& container) const {
  const auto found = entries_.find(container.id);
  return found != entries_.end() && found->second.ports ? &*found->second.ports : nullptr;
}

const ActivityMeter* ProjectWatch::find_meter(const Container& container) const {
  const auto found = entries_.find(container.id);
  if (found == entries_.end() || !is_up(container.state.phase)) return nullptr;
  const Entry& entry = found->second;
  return entry.meter && entry.run == container.state.started_at ? &*entry.meter : nullptr;
}

}  // namespace panal
