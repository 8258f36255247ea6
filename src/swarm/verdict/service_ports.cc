#include "swarm/verdict/service_ports.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "model/port_check_label.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/verdict/other_protocols.h"
#include "swarm/verdict/release_evidence.h"

namespace panal {

// The time in which a node reports the listeners of a task that has started, if it can see them. The nodes of
// a large swarm report less often.
static constexpr Duration kPortReportTime = 5s, kPortReportTimePerNode = 2ms;

static std::set<uint16_t> published_tcp_targets(const ServiceSpec& spec) {
  std::set<uint16_t> targets;
  for (const PortConfig& port : spec.ports)
    if (port.protocol == "tcp") targets.insert(static_cast<uint16_t>(port.target));
  return targets;
}

// Returns the routes that forward requests to the service's tasks.
static std::vector<HttpRoute> forwarding_routes(const Store& store, const Service& service) {
  const std::optional<RouteSource> source = route_source(store, service);
  if (!source) return {};
  std::vector<HttpRoute> routes = resolve_routes(std::span(&*source, 1), store.cluster.ingress);
  std::erase_if(routes, [&service](const HttpRoute& route) {
    // Without the other sources, a route finds no service for forward authentication.
    const bool is_valid = route.error.empty() || has_step<middleware::ForwardAuth>(route);
    return !is_valid || route.source_id != service.meta.id || route.network_id.empty() ||
           route.network_id == kHostRouteNetwork;
  });
  return routes;
}

// Returns 0 if the port is unknown, which then counts as closed.
static uint16_t route_port_of(const HttpRoute& route, const ClusterTask& task) {
  return route.port != 0 ? route.port : task.status.exposed_port;
}

// Some servers keep opening random ports.
static void remember_ports(const PortFacts& listeners, std::set<uint16_t>& ports) {
  for (const uint16_t port : listeners.reachable)
    if (ports.size() < 2 * kMaxPortFacts) ports.insert(port);
}

void ServedPorts::begin_release(const Store& store, const ReportedFacts& facts, const ClusterTask& task,
                                Releases& releases) {
  const Service& service = *store.service(task.service_id);
  std::set<uint16_t> used = published_tcp_targets(service.spec);
  if (!releases.previous.empty())
    for (const HttpRoute& route : forwarding_routes(store, service)) used.insert(route_port_of(route, task));
  // A release that has served nothing does not replace the memory of one that has.
  if (releases.previous.empty() || std::ranges::find_first_of(releases.latest, used) != releases.latest.end())
    releases.previous = std::move(releases.latest);
  releases.latest.clear();
  releases.spec_version = task.spec_version;

  // After a failed update, the tasks that serve are of an even earlier release.
  for (const std::string& id : store.indexes.tasks_by_service(task.service_id)) {
    const ClusterTask& other = *store.task(id);
    if (const PortFacts* listeners = other.spec_version < task.spec_version ? facts.of_task(other) : nullptr)
      remember_ports(*listeners, releases.previous);
  }
}

void ServedPorts::record(const Store& store, const ReportedFacts& facts, const std::string& node_id) {
  for (const auto& [task_id, listeners] : facts.of(node_id)->tasks) {
    const ClusterTask* task = store.task(task_id);
    if (!task || task->node_id != node_id || !store.service(task->service_id)) continue;
    Releases& releases = services_[task->service_id];
    if (task->spec_version > releases.spec_version) begin_release(store, facts, *task, releases);
    remember_ports(listeners,
                   task->spec_version == releases.spec_version ? releases.latest : releases.previous);
  }
}

void keep_last_listeners(const Store& store, const NodeFacts* last, NodeFacts& next) {
  if (!last) return;
  for (const auto& [id, listeners] : last->tasks)
    if (const ClusterTask* task = store.task(id); task && should_run(*task) && is_running_healthy(*task))
      next.tasks.try_emplace(id, listeners);
}

std::set<uint16_t> ServedPorts::before(const ClusterTask& task) const {
  const auto found = services_.find(task.service_id);
  if (found == services_.end() || found->second.spec_version != task.spec_version) return {};
  return found->second.previous;
}

bool has_checked_ports(const Store& store, const Service& service) {
  const ServiceSpec& spec = service.spec;
  if (is_job(spec.mode) || !wants_port_check(spec.labels) || !wants_port_check(spec.task.container.labels))
    return false;
  return std::ranges::any_of(spec.ports, [](const PortConfig& port) { return port.protocol == "tcp"; }) ||
         !routing_labels(spec.labels, store.cluster.ingress).empty();
}

static bool are_listeners_expected(const Store& store, const ReportedFacts& facts, const ClusterTask& task,
                                   WallTime now) {
  const Node& node = *store.node(task.node_id);
  if (node.state != NodeState::kReady) return false;
  // Each session begins with a report, and a node without a session is soon marked down.
  if (!facts.is_current(task.node_id)) return true;
  const Duration per_node = kPortReportTimePerNode * static_cast<int64_t>(store.nodes.size());
  return !has_elapsed(now, task.started_at, kPortReportTime + per_node);
}

static int port_fault_rank(const std::optional<PortFault>& fault) {
  if (!fault) return 0;
  if (fault->is_overdue) return fault->may_be_slow_start ? 3 : 4;
  return fault->is_suspect ? 2 : 1;
}

// Leaves out the tasks that an active update is about to replace.
static ServicePorts count_paused_tasks(const Store& store, const ReportedFacts& facts,
                                       const Service& service) {
  ServicePorts ports;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    if (!facts.is_paused(task) || !should_run(task) || task.status.state != TaskState::kRunning) continue;
    const Node* node = store.node(task.node_id);
    if (!node || !is_node_serving(*node) ||
        (is_rollout_active(service) && task.spec_version != service.spec_version))
      continue;
    ++ports.paused_tasks;
    ports.paused_task_id = id;
  }
  return ports;
}

bool has_unchecked_routes(const Store& store, const ReportedFacts& facts, const Service& service) {
  if (routing_labels(service.spec.labels, store.cluster.ingress).empty() ||
      !has_checked_ports(store, service))
    return false;
  const auto is_unchecked = [&](const std::string& id) {
    const PortFacts* listeners = facts.of_task(*store.task(id));
    return listeners && listeners->has_no_health_check;
  };
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), is_unchecked) &&
         !forwarding_routes(store, service).empty();
}

ServicePorts judge_service_ports(const Store& store, const LeaderFacts& facts, const Service& service,
                                 WallTime now) {
  ServicePorts ports = count_paused_tasks(store, facts.reported, service);
  if (!has_checked_ports(store, service)) return ports;
  const std::vector<HttpRoute> routes = forwarding_routes(store, service);
  PortUse use{.published = published_tcp_targets(service.spec)};
  const std::set<uint16_t> required = find_required_ports(store, service);
  uint64_t running = 0;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const Node* node = store.node(task.node_id);
    if (!should_run(task) || !task.serving || !is_running_healthy(task) || !node || !is_node_serving(*node))
      continue;
    ++running;
    // An update may change the ports together with the image.
    if (task.spec_version != service.spec_version && has_unfinished_update(service)) continue;
    if (facts.reported.is_paused(task)) continue;
    const PortFacts* listeners = facts.reported.of_task(task);
    if (!listeners) {
      ports.unreported_tasks += are_listeners_expected(store, facts.reported, task, now);
      continue;
    }

    use.routed.clear();
    for (const HttpRoute& route : routes)
      if (const uint16_t port = route_port_of(route, task);
          port != 0 || (route.has_servers && route.upstreams.empty()))
        use.routed.insert(port);
    use.publishes_other_protocols =
        may_serve_only_other_protocols(service.spec.ports, &PortConfig::target, use.routed, *listeners);
    use.served = facts.served.before(task);
    // A rollback gives up the ports that only the newer release has served, unless its routes need them.
    if (is_rolling_back(service))
      std::erase_if(use.served, [&use](uint16_t port) { return !use.routed.contains(port); });
    use.served.insert(required.begin(), required.end());
    std::optional<PortFault> fault = find_port_fault(use, *listeners);
    ports.closed_tasks += fault.has_value();
    if (port_fault_rank(fault) <= port_fault_rank(ports.fault)) continue;
    ports.fault = std::move(fault);
    ports.task_id = id;
  }
  if (!ports.fault) return ports;

  ports.is_total = ports.closed_tasks == running;
  for (const HttpRoute& route : routes)
    if (std::ranges::count(ports.fault->closed, route_port_of(route, *store.task(ports.task_id))) > 0)
      ports.routes.push_back(route.label);
  return ports;
}

}  // namespace panal
