#include "agent/facts/fact_observer.h"

#include <algorithm>
#include <utility>

#include "agent/facts/container_facts.h"
#include "agent/facts/shared_network.h"
#include "agent/facts/task_ports.h"
#include "agent/task_container.h"
#include "model/port_check_label.h"
#include "swarm/verdict/fact_limits.h"
#include "swarm/verdict/other_protocols.h"

namespace panal {

// Lets changes that happen together share a pass, and limits the rate of passes on a busy host.
static constexpr Duration kFactBatchDelay = 200ms;
static constexpr Duration kFactRefreshTimeout = 3s;
// The events after which the facts may differ, but which Containers::changed does not accompany. A container
// that is imported from Docker may already have exited when it is created.
static constexpr std::array<std::string_view, 6> kFactEventActions = {"create",  "kill",   "pause",
                                                                      "unpause", "rename", "update"};

FactObserver::FactObserver(Deps deps)
    : deps_(std::move(deps)), volumes_(deps_.loop, deps_.containers.volumes()) {}

void FactObserver::start() {
  Containers& containers = deps_.containers;
  const auto on_event = [this](const Container& container, const std::string& action) {
    if (std::ranges::count(kFactEventActions, std::string_view(action)) > 0) track(container);
  };
  const auto on_volume_changed = [this](const std::string& name) {
    volumes_.mark(name);
    wake();
  };
  subscriptions_ = {containers.changed.subscribe([this](const Container& container) { track(container); }),
                    containers.events().emitted.subscribe(on_event),
                    containers.volumes().changed.subscribe(on_volume_changed),
                    deps_.routes.changed.subscribe([this] { wake(); })};

  for (const auto& [id, live] : records().all()) track(live->record);
  volumes_.mark_all();
  scope_.spawn(run());
}

void FactObserver::stop() {
  subscriptions_.clear();
  stop_.cancel();
}

// ---- Inputs

void FactObserver::set_floating_address(const std::optional<AddressFacts>& facts) {
  floating_address_ = facts;
  wake();
}

void FactObserver::set_full_disk(bool is_full) {
  if (std::exchange(has_full_disk_, is_full) != is_full) wake();
}

// A run can end, and the next one begin, between two passes, so the history is updated at once.
void FactObserver::track(const Container& container) {
  wake();
  for (const MountPoint& mount : container.mounts)
    if (mount.type == "volume") volumes_.mark(mount.name);
  const LivePtr live = records().get(container.id);
  if (!live) return;

  Entry& entry = entries_[container.id];
  entry.history.observe(live->record, live->memory, deps_.loop.now(), deps_.loop.wall_now());
  if (!is_up(container.state.phase)) entry.ports.reset();

  // The forwarding rules that a container has added outlive it, for as long as the namespace exists.
  const Container& owner = records().network_owner(live->record);
  if (is_up(owner.state.phase) && container.state.started_at >= owner.state.started_at &&
      may_hide_sockets(container))
    entries_[owner.id].hidden_run = owner.state.started_at;
}

void FactObserver::assign(const Assignments& assignments) {
  auto ports = collect_task_ports(assignments);
  if (ports == task_ports_) return;
  if (task_ports_.empty()) set_lacks_tasks(true);
  task_ports_ = std::move(ports);
  wake();
}

Task<void> FactObserver::refresh() {
  const uint64_t request = ++requested_refreshes_;
  const auto is_finished = [this, request] { return finished_refreshes_ >= request; };
  wake();
  // After the timeout, the caller gets the facts of the last pass.
  (void)co_await pass_finished_.wait_until(deps_.loop, is_finished, kFactRefreshTimeout, &stop_);
}

void FactObserver::wake() {
  needs_pass_ = true;
  wake_.notify(deps_.loop);
}

// ---- Passes

Task<void> FactObserver::run() {
  const auto needs_pass = [this] { return needs_pass_; };
  const auto needs_refresh = [this] { return requested_refreshes_ != finished_refreshes_; };
  while (!stop_.is_cancelled()) {
    const uint64_t refreshes = requested_refreshes_;
    needs_pass_ = false;
    const bool adds_tasks = lacks_tasks();
    co_await observe(needs_refresh());
    if (adds_tasks) set_lacks_tasks(false);
    finished_refreshes_ = refreshes;
    pass_finished_.notify(deps_.loop);

    // A timeout also leads to the next pass.
    (void)co_await wake_.wait_until(deps_.loop, needs_pass, time_to_next_pass(), &stop_);
    (void)co_await wake_.wait_until(deps_.loop, needs_refresh, kFactBatchDelay, &stop_);
  }
}

std::optional<Duration> FactObserver::time_to_next_pass() const {
  MonoTime next = volumes_.next_check();
  for (const auto& [id, entry] : entries_) {
    next = std::min(next, entry.history.next_change().value_or(next));
    if (entry.ports) next = std::min(next, entry.ports->next_look());
  }
  if (next == MonoTime::max()) return std::nullopt;
  return next - deps_.loop.now();
}

Task<void> FactObserver::observe(bool is_refresh) {
  update_entries();
  std::vector<std::string> due;
  for (const auto& [id, entry] : entries_)
    if (entry.ports && (is_refresh || entry.ports->next_look() <= deps_.loop.now())) due.push_back(id);
  if (is_refresh) volumes_.mark_all();

  if (volumes_.has_marks()) co_await volumes_.check(mounted_volumes());
  for (const std::string& id : due) co_await look_at_ports(id);

  update_entries();  // The containers may have changed during the reads.
  publish(limit_facts(collect_facts()));
}

void FactObserver::update_entries() {
  std::erase_if(entries_, [this](const auto& entry) { return !records().all().contains(entry.first); });
  for (auto& [id, entry] : entries_) {
    const LiveContainer& live = live_container(id);
    entry.history.observe(live.record, live.memory, deps_.loop.now(), deps_.loop.wall_now());
    entry.ready_since = entry.history.ready_since();
  }

  // The owner of a network namespace publishes the ports of its sidecars, which also need time to listen.
  for (const auto& [id, sidecar] : entries_) {
    const Container& container = live_container(id).record;
    if (!is_running(container.state.phase) || !joins_network(container)) continue;
    const auto owner = entries_.find(records().network_owner(container).id);
    if (owner == entries_.end() || !owner->second.ready_since) continue;
    std::optional<MonoTime>& since = owner->second.ready_since;
    if (!sidecar.ready_since || *sidecar.ready_since > *since) since = sidecar.ready_since;
  }

  for (auto& [id, entry] : entries_) update_port_watch(live_container(id), entry);
}

// Returns the ID under which RoutedPorts knows the container.
static const std::string& routed_id_of(const Container& container) {
  const auto service = container.config.labels.find(kServiceLabel);
  const bool is_task = container.managed_by_swarm && service != container.config.labels.end();
  return is_task ? service->second : container.id;
}

// Starts, updates or ends the watch on the container's ports.
void FactObserver::update_port_watch(const LiveContainer& live, Entry& entry) {
  const Container& container = live.record;
  if (live.state() != lifecycle::State::kRunning || entry.history.is_in_crash_loop() ||
      !(container.managed_by_swarm || is_standalone_workload(container)) || !has_visible_sockets(container))
    return entry.ports.reset();
  // The leader reads the labels of a service itself, but receives none of a standalone container.
  if (!wants_port_check(container.config.labels)) return entry.ports.reset();

  ExpectedPorts expected{host_published_ports(container), routed_ports(container), entry.ready_since};
  if (const auto task = task_ports_.find(task_id_of(container)); task != task_ports_.end())
    expected.published.insert(task->second.begin(), task->second.end());
  else if (expected.published.empty() && !deps_.routes.has_route(routed_id_of(container)))
    return entry.ports.reset();

  if (!entry.ports) entry.ports.emplace(deps_.loop.now());
  entry.ports->expect(std::move(expected), deps_.loop.now());
}

// The sockets on the host's network cannot be attributed to a container.
bool FactObserver::has_visible_sockets(const Container& container) const {
  const Container& owner = records().network_owner(container);
  if (!is_up(owner.state.phase) || network_mode(owner) == "host" || joins_network(owner)) return false;
  const auto entry = entries_.find(owner.id);
  return entry != entries_.end() && entry->second.hidden_run != owner.state.started_at;
}

std::set<uint16_t> FactObserver::routed_ports(const Container& container) const {
  return deps_.routes.of(routed_id_of(container), container.config);
}

std::set<std::string> FactObserver::mounted_volumes() const {
  std::set<std::string> names;
  for (const auto& [id, entry] : entries_) {
    const Container& container = live_container(id).record;
    if (!is_up(container.state.phase)) continue;
    for (const MountPoint& mount : container.mounts)
      if (mount.type == "volume") names.insert(mount.name);
  }
  return names;
}

Task<void> FactObserver::look_at_ports(std::string container_id) {
  int pid = 0;
  // Clients reach the owner's namespace, even if a sidecar has stayed in that of an earlier run.
  if (const LivePtr live = records().get(container_id)) pid = records().network_owner(live->record).state.pid;
  if (pid == 0) co_return;

  const MonoTime now = deps_.loop.now();
  const auto work = [this, pid] { return deps_.find_listeners(pid); };
  const Result<TcpListeners> found = co_await blocking(deps_.loop, work);
  // Only a pass removes an entry or starts a watch, and an exit in the meantime has ended the watch.
  if (std::optional<PortWatch>& ports = entries_.at(container_id).ports)
    ports->record(found ? &*found : nullptr, now);
}

// `facts` must already have its status and its listeners.
void FactObserver::add_network_facts(const Container& container, Entry& entry, ContainerFacts& facts) const {
  facts.has_external_route = is_up(container.state.phase) && facts.status != ContainerStatus::kRestarting &&
                             deps_.routes.has_external_route(container.id);
  if (facts.listeners) {
    // The node decides this, because the facts do not have the numbers of those ports.
    facts.publishes_other_protocols = may_serve_only_other_protocols(
        container.ports, &PublishedPort::port, routed_ports(container), *facts.listeners);
    facts.unserved_sites = deps_.routes.sites_of(container.id, container.config);
    std::erase_if(facts.unserved_sites, [&facts](const auto& site) {
      return std::ranges::count(facts.listeners->reachable, site.second) > 0;
    });
  }

  const auto find = [this](const std::string& reference) -> const Container* {
    const auto live = records().find(reference);
    return live ? &(*live)->record : nullptr;
  };
  const SharedNetwork shared = inspect_shared_network(container, find);
  if (!shared.owner_name.empty() &&
      (shared.loss != NetworkLoss::kRemoved || entry.network_owner_name.empty()))
    entry.network_owner_name = shared.owner_name;
  facts.network_loss = shared.loss;
  if (shared.loss != NetworkLoss::kNone)
    entry.networkless_run = container.state.started_at;
  else if (is_up(container.state.phase) && entry.networkless_run == container.state.started_at)
    facts.network_loss = NetworkLoss::kRestarted;
  if (facts.network_loss != NetworkLoss::kNone) facts.network_container = entry.network_owner_name;
}

// Also removes the entries that are no longer needed.
NodeFacts FactObserver::collect_facts() {
  NodeFacts facts;
  for (auto it = entries_.begin(); it != entries_.end();) {
    auto& [id, entry] = *it;
    const LiveContainer& live = live_container(id);
    const Container& record = live.record;
    auto container = make_container_facts(record, live.memory, entry.history, routed_ports(record));
    if (!container && !is_up(record.state.phase)) {
      it = entries_.erase(it);
      continue;
    }

    std::optional<PortFacts> listeners = entry.ports ? entry.ports->facts() : std::nullopt;
    if (listeners) listeners->has_no_health_check = record.state.health.empty();
    if (container) {
      container->listeners = listeners;
      add_network_facts(record, entry, *container);
      facts.containers.push_back(std::move(*container));
    } else if (record.managed_by_swarm) {
      if (listeners) facts.tasks[task_id_of(record)] = *listeners;
      if (record.state.phase == Phase::kPaused && !record.paused_for_commit)
        facts.paused_tasks.push_back(task_id_of(record));
    }
    ++it;
  }
  facts.floating_address = floating_address_;
  facts.has_full_disk = has_full_disk_;
  facts.volumes.assign(volumes_.with_data().begin(), volumes_.with_data().end());
  return facts;
}

}  // namespace panal
