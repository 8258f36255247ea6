#include "agent/task_executor.h"

#include <algorithm>

#include "agent/floating_address/address_keeper.h"
#include "agent/health_output.h"
#include "agent/http_ingress/node_ingress.h"
#include "agent/task_confinement.h"
#include "agent/task_data.h"
#include "agent/task_readiness.h"
#include "base/backoff.h"
#include "base/host_port.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/volumes/plugins.h"
#include "model/loopback_ports.h"
#include "network/endpoint_options.h"
#include "network/tunnel_address.h"
#include "swarm/http_ingress/route.h"
#include "swarm/path_summary.h"
#include "swarm/spec/volume_changes.h"
#include "swarm/transport.h"

namespace panal {

static constexpr uint32_t kUnallocatedIndex = 65535;  // Above the mesh index of any node.
static constexpr size_t kMaxReportedRoutes = 64;      // The node description is replicated.
static constexpr Duration kMinListenPoll = 2ms;
static constexpr Duration kMaxListenPoll = 200ms;

static std::unexpected<Error> agent_is_stopping() {
  return fail(Code::kCancelled, "the swarm agent is shutting down");
}

TaskExecutor::TaskExecutor(Deps deps)
    : deps_(std::move(deps)),
      cluster_networks_(deps_.loop, deps_.containers, deps_.networks, deps_.interface_mtus, deps_.filters,
                        tables_),
      reachability_(deps_.loop, deps_.networks.kernel(), deps_.prober, tables_, cluster_networks_),
      attachments_({deps_.containers, cluster_networks_, tables_, call_leader, attachments_changed}),
      secrets_(deps_.secrets_dir, deps_.ids),
      meter_(deps_.containers, deps_.networks) {
  deps_.networks.hooks().swarm = &attachments_;
  deps_.devices.offer_changed.subscribe_permanently([this] { description_changed.emit(); });
  deps_.containers.changed.subscribe_permanently([this](const Container& container) {
    secrets_.on_container_changed(container);
    attachments_.on_container_changed(container);
    if (ingress) ingress->on_container_changed(container);
    if (cluster_networks_.has_abandoned_networks())
      scope_.spawn(cluster_networks_.remove_abandoned_networks());
  });
  cluster_networks_.on_endpoints_changed = [this] {
    if (ingress)
      ingress->on_tables_changed(
          {tables_.assignments, tables_.unreachable_nodes, tables_.outdated_networks, tables_.node_id});
  };

  // Catch up on what happened while the daemon was down.
  for (const auto& [id, live] : deps_.containers.all()) secrets_.on_container_changed(live->record);
  secrets_.remove_orphans(task_containers());
}

// ---- The node

NodeDescription TaskExecutor::describe() {
  NodeDescription description = deps_.description;
  description.device_offer = deps_.devices.offer();
  description.volume_plugins = deps_.plugins.names();
  // The managers avoid these subnets when they choose one for a network.
  description.routes = deps_.networks.external_routes();
  if (description.routes.size() > kMaxReportedRoutes) description.routes.resize(kMaxReportedRoutes);
  return description;
}

// The egress bridge gives containers on overlay networks their route to the outside, like Docker's
// docker_gwbridge. It is created as soon as the node is in a swarm, because users' scripts read its gateway
// address before any container uses it. If this fails, the first container retries.
static Task<void> create_egress_bridge(Networks& networks) {
  if (const auto created = co_await networks.ensure_egress_bridge(); !created)
    log::warn("failed to create the egress bridge", {{"error", created.error().message}});
}

// Begins a swarm membership, including the probes of other nodes and the watch on volume plugins.
void TaskExecutor::set_node(std::string node_id, std::string address, uint16_t port) {
  tables_.node_id = std::move(node_id);
  outer_data_address_ = std::move(address);
  // In the tunnel, apply_tables() sets the data address to the node's tunnel address.
  if (!tables_.assignments.transport.uses_tunnel()) tables_.data_address = outer_data_address_;
  tables_.data_port = port;
  interrupted_ = false;
  cluster_networks_.set_interrupted(false);
  reachability_.start();
  if (floating_address) floating_address->resume(tables_.node_id);
  deps_.plugins.watch([this] { description_changed.emit(); });
  scope_.spawn(create_egress_bridge(deps_.networks));
}

void TaskExecutor::interrupt() {
  interrupted_ = true;
  for (const auto& [id, cancel] : pulls_) cancel->cancel();
  cluster_networks_.set_interrupted(true);
  // This wakes the calls of wait() and stop().
  for (const auto& [id, live] : deps_.containers.all()) live->changed.notify(deps_.loop);
}

SwarmPaths TaskExecutor::summarize_own_paths(const PathQuery& query) const {
  // Right after a join, the tables do not have this node's address and state yet.
  Node self;
  self.meta.id = tables_.node_id;
  self.description.hostname = deps_.description.hostname;
  self.address = outer_data_address_;
  std::vector<const Node*> nodes;
  nodes.reserve(tables_.assignments.mesh_nodes.size());
  for (const Node& node : tables_.assignments.mesh_nodes)
    nodes.push_back(node.meta.id == self.meta.id ? &self : &node);
  PathReports reports;
  if (const PathReport* report = path_report()) reports[tables_.node_id] = *report;
  return summarize_paths(nodes, tables_.assignments.transport, reports, query);
}

Task<void> TaskExecutor::withdraw() {
  if (floating_address) co_await floating_address->withdraw();
  co_await reachability_.withdraw();
}

Task<void> TaskExecutor::leave() {
  deps_.plugins.unwatch();
  co_await stops_.join();
  // The standalone containers are disconnected before the networks are removed, because a starting container
  // holds its own lock while it waits for that of the networks.
  co_await attachments_.disconnect_all();
  co_await cluster_networks_.remove_all();
  co_await reachability_.leave();
}

Task<Result<>> TaskExecutor::apply_tables(const Assignments& assignments) {
  if (floating_address) floating_address->assign(assignments);
  if (!assignments.transport.uses_tunnel())
    co_return co_await apply_routed_tables(assignments, outer_data_address_);

  Assignments routed = assignments;
  use_tunnel_addresses(routed);
  // A node that has been removed is not in the tables. It must not fall back to its outer address, so it gets
  // a tunnel address that no node has.
  const Node* self = find_mesh_node(routed, tables_.node_id);
  co_return co_await apply_routed_tables(routed, self ? self->address : tunnel_address(kUnallocatedIndex));
}

// Passes the tables on to the image sharing and the networks. The addresses in `assignments`, and
// `data_address`, are those of the transport that is in use.
Task<Result<>> TaskExecutor::apply_routed_tables(const Assignments& assignments, std::string data_address) {
  tables_.data_address = std::move(data_address);
  std::vector<std::string> image_peers;
  for (const auto& node : assignments.mesh_nodes)
    if (node.meta.id != tables_.node_id && !node.address.empty())
      image_peers.push_back(HostPort{node.address, kPeerPort}.text());
  deps_.images.set_peers(std::move(image_peers));
  // Saved tables list no tasks.
  if (assignments.is_from_leader()) scope_.spawn(attachments_.reclaim_lost(assignments));
  return cluster_networks_.apply_tables(assignments);
}

// ---- Preparing a task

// Returns an endpoint that has only the driver options from the task's spec for this network. The spec may
// name a network by its ID or by its name.
static Endpoint make_endpoint(const ClusterTask& task, const std::string& id, const std::string& name) {
  Endpoint endpoint;
  for (const auto& attachment : task.spec.networks)
    if (attachment.target == id || attachment.target == name) endpoint.driver_opts = attachment.driver_opts;
  return endpoint;
}

// Lists the task's UDP and SCTP ports in the routing mesh, with consecutive ones merged into ranges.
static void add_mesh_port_options(const ClusterTask& task, Endpoint& endpoint) {
  for (const auto& [protocol, option] :
       {std::pair{"udp", kMeshUdpPortsOption}, {"sctp", kMeshSctpPortsOption}}) {
    std::set<uint32_t> targets;
    for (const PortConfig& port : task.ports)
      if (port.mode == PublishMode::kIngress && port.protocol == protocol) targets.insert(port.target);
    std::vector<std::string> ranges;
    for (const uint32_t target : targets) {
      if (!targets.contains(target - 1)) ranges.push_back(std::to_string(target) + "-");
      if (!targets.contains(target + 1)) ranges.back() += std::to_string(target);
    }
    if (!ranges.empty()) endpoint.driver_opts[option] = join(ranges, ",");
  }
}

static void add_host_port(const PortConfig& port, HostConfig& host) {
  auto& entry = host.port_bindings[std::to_string(port.target) + "/" + port.protocol];
  std::vector<PortBinding>& bindings = entry ? *entry : entry.emplace();
  const std::string published = port.published ? std::to_string(port.published) : "";
  for (const std::string& address : host_ips_of(port.name)) bindings.push_back({address, published});
  if (is_loopback_port(port)) return;
  // Only the last port of a target is published on all addresses.
  std::erase_if(bindings, [](const PortBinding& binding) { return binding.host_ip.empty(); });
  bindings.push_back({"", published});
}

// Returns the endpoints of the task's container by network name, including the egress bridge if the task
// needs it. It also adds the task's host-mode ports to `host`.
static Task<Result<std::map<std::string, Endpoint>>> make_endpoints(Networks& networks,
                                                                    const ClusterTask& task,
                                                                    HostConfig& host) {
  std::map<std::string, Endpoint> endpoints;
  if (host.network_mode == "host" || host.network_mode == "none") co_return endpoints;

  bool is_on_ingress = false;
  bool wants_external_access = false;
  bool has_local_gateway = host.network_mode == "bridge";
  for (const TaskNetwork& attachment : task.networks) {
    CO_TRY(const Network* network, networks.find(attachment.network_id));
    const bool is_overlay = network->driver == "overlay";
    is_on_ingress |= network->ingress;
    wants_external_access |= !network->ingress && !network->internal;
    has_local_gateway |= !is_overlay && !is_isolated(*network);

    Endpoint endpoint = make_endpoint(task, network->id, network->name);
    endpoint.ipam.ipv4_address = attachment.address.substr(0, attachment.address.find('/'));
    if (network->ingress) add_mesh_port_options(task, endpoint);
    if (!is_overlay) {  // On overlay networks, the names come from the leader's table.
      endpoint.aliases = attachment.aliases;
      endpoint.aliases.push_back(task.service_name);
    }
    endpoints[network->name] = std::move(endpoint);
  }
  // The default bridge is not a swarm network, so `task.networks` does not list it.
  if (host.network_mode == "bridge") endpoints["bridge"] = make_endpoint(task, "", "bridge");

  bool has_host_ports = false;
  for (const PortConfig& port : task.ports) {
    if (port.mode != PublishMode::kHost) continue;
    has_host_ports = true;
    add_host_port(port, host);
  }

  // A node-local network provides the default route, and otherwise the egress bridge does. A task on the
  // ingress network also uses that bridge for its host-mode ports.
  if (is_on_ingress ? has_host_ports || !has_local_gateway : wants_external_access && !has_local_gateway) {
    CO_TRYV(co_await networks.ensure_egress_bridge());
    endpoints[kEgressBridge] = {};
  }
  co_return endpoints;
}

static Task<Result<std::string>> create_task_container(const TaskExecutor::Deps& deps,
                                                       const NodeTables& tables, TaskSecrets& secrets,
                                                       const ClusterTask& task) {
  TaskContainer container = make_task_container(task, tables.node_id, deps.description);
  CO_TRYV(deps.devices.admit(container.host, container.config));
  CO_TRYV(co_await confine_mounts(deps.containers.volumes(), task.spec, container.host.mounts));
  CO_TRYV(secrets.write(task, {task, tables.node_id, deps.description}, tables.assignments, container));
  CO_TRY(auto endpoints, co_await make_endpoints(deps.networks, task, container.host));
  CO_TRY(const auto created, co_await deps.containers.create(container.name, std::move(container.config),
                                                             std::move(container.host), std::move(endpoints),
                                                             ContainerOrigin::kSwarm));
  co_return created.id;
}

Task<Result<std::string>> TaskExecutor::prepare(ClusterTask task) {
  const std::string& id = task.meta.id;
  // The container may already exist, for example after a daemon restart.
  for (const auto& [container_id, live] : deps_.containers.all())
    if (task_id_of(live->record) == id) co_return container_id;
  if (interrupted_) co_return agent_is_stopping();

  const auto cancel = std::make_shared<CancelToken>();
  pulls_[id] = cancel;
  const auto image_id = co_await deps_.images.ensure(task.spec.container.image, task.registry_auth, cancel);
  pulls_.erase(id);
  if (!image_id) co_return fail(image_id.error());

  CO_TRYV(co_await cluster_networks_.prepare_task(task));
  auto container_id = co_await create_task_container(deps_, tables_, secrets_, task);
  // It may have written the task's secrets before it failed.
  if (!container_id) secrets_.remove(id);
  co_return container_id;
}

void TaskExecutor::cancel_prepare(const std::string& task_id) {
  if (const auto it = pulls_.find(task_id); it != pulls_.end()) it->second->cancel();
}

// ---- Running a task

Task<Result<>> TaskExecutor::start(std::string container_id) {
  CO_TRY(const LivePtr live, deps_.containers.find(container_id));
  co_return co_await deps_.devices.start(live);
}

static std::string describe_exit_code(int code) { return "non-zero exit (" + std::to_string(code) + ")"; }

// Returns the container's exit code, with an error text if a manual restart or the OOM killer caused the
// exit. The texts are part of the wire format; see model/status_texts.h.
static Executor::Exit exit_of(const Container& container) {
  const int code = container.state.exit_code;
  // After `docker restart`, the leader starts a new task instead.
  if (container.desired_state == DesiredState::kRestart)
    return {code, "task: the container was restarted manually", FailureCause::kRestarted};
  if (container.state.oom_killed && code != 0)
    return {code, "task: " + describe_exit_code(code) + ": out of memory", FailureCause::kOutOfMemory};
  const bool was_stopped = container.state.interrupted || container.state.was_lost ||
                           (container.desired_state == DesiredState::kStopped && code == 0);
  return {code, "", was_stopped ? FailureCause::kStopped : FailureCause::kNone};
}

// Returns the exit of a container that was stopped because it was unhealthy. Docker's text comes last,
// because clients look for it there.
static Executor::Exit unhealthy_exit(int code, const std::string& last_check) {
  const std::string prefix = code == 0 ? "" : describe_exit_code(code) + ": ";
  return {code, last_check + "task: " + prefix + "dockerexec: unhealthy container", FailureCause::kUnhealthy};
}

// This also stops the container if it becomes unhealthy, and then returns that as the cause of the exit.
Task<Result<Executor::Exit>> TaskExecutor::wait(std::string container_id,
                                                std::function<void(bool, int)> on_health) {
  CO_TRY(const LivePtr live, deps_.containers.find(container_id));
  const Container& container = live->record;
  const uint64_t exit_count = live->exit_count;
  const MonoTime start_time = deps_.loop.now();
  Backoff listen_poll(kMinListenPoll, kMaxListenPoll);
  bool is_listening = false;
  auto& volumes = deps_.containers.volumes();
  if (co_await are_mounts_portable(volumes.shares(), volumes.all(), container.host.mounts))
    portable_containers_.insert(container_id);

  while (live->exit_count == exit_count && container.state.phase != Phase::kExited && !live->removed) {
    if (interrupted_) co_return agent_is_stopping();
    const std::string& health = container.state.health;
    if (health == "unhealthy") {  // The leader replaces an unhealthy task.
      const std::string last_check = quote_last_health_check(container.state);
      if (const auto stopped = co_await stop(container_id); !stopped && interrupted_)
        co_return fail(stopped.error());
      co_return unhealthy_exit(container.state.exit_code, last_check);
    }

    // Health is reported only once the task accepts connections. Without a health check, it is healthy.
    if (container.state.phase == Phase::kRunning) {
      is_listening = is_listening || is_accepting_connections(container, tables_.assignments,
                                                              cluster_networks_.is_on_overlay(container),
                                                              deps_.loop.now() - start_time);
      if (is_listening) on_health(health.empty() || health == "healthy", container.state.pid);
    }
    const auto timeout = is_listening ? std::nullopt : std::optional(listen_poll.next_delay());
    (void)co_await live->changed.wait(deps_.loop, timeout);
  }
  // Wait for the teardown, because the leader gives the task's addresses and host ports to other tasks once
  // it learns of the exit.
  while (live->state() == lifecycle::State::kExiting && !interrupted_)
    (void)co_await live->changed.wait(deps_.loop);
  co_return exit_of(container);
}

// Stores the outcome in `result`, and wakes TaskExecutor::stop().
static Task<void> stop_task_container(Loop& loop, Containers& containers, LivePtr live,
                                      std::shared_ptr<std::optional<Result<>>> result) {
  // Without a timeout and a signal, the container's own settings apply.
  *result = co_await containers.lifecycle().stop(live, std::nullopt, "");
  live->changed.notify(loop);
}

// A grace period can last minutes, so an agent that is stopping does not wait for it. The stop continues in
// the background.
Task<Result<>> TaskExecutor::stop(std::string container_id) {
  CO_TRY(const LivePtr live, deps_.containers.find(container_id));
  const auto result = std::make_shared<std::optional<Result<>>>();
  stops_.spawn(stop_task_container(deps_.loop, deps_.containers, live, result));
  while (!*result && !interrupted_) (void)co_await live->changed.wait(deps_.loop);
  if (!*result) co_return agent_is_stopping();
  co_return **result;
}

Task<Result<>> TaskExecutor::remove(std::string container_id) {
  portable_containers_.erase(container_id);
  CO_TRY(const LivePtr live, deps_.containers.find(container_id));
  co_return co_await deps_.containers.lifecycle().remove(live, /*force=*/true, /*volumes=*/true);
}

// ---- Inspecting containers

std::map<std::string, std::string> TaskExecutor::task_containers() {
  std::map<std::string, std::string> containers;
  for (const auto& [container_id, live] : deps_.containers.all())
    if (std::string task_id = task_id_of(live->record); !task_id.empty())
      containers[std::move(task_id)] = container_id;
  return containers;
}

Executor::Stage TaskExecutor::stage(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  if (!live || (*live)->record.state.phase == Phase::kCreated) return Stage::kNotStarted;
  return is_up((*live)->record.state.phase) ? Stage::kRunning : Stage::kExited;
}

bool TaskExecutor::is_waiting_for_devices(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  return live && deps_.devices.is_waiting((*live)->record);
}

std::vector<Mount> TaskExecutor::mounts(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  return live ? (*live)->record.host.mounts : std::vector<Mount>();
}

std::vector<PortConfig> TaskExecutor::host_ports(const std::string& container_id) {
  std::vector<PortConfig> ports;
  const auto live = deps_.containers.find(container_id);
  if (!live) return ports;
  for (const auto& binding : (*live)->record.ports) {
    PortConfig port{.protocol = binding.protocol,
                    .mode = PublishMode::kHost,
                    .target = binding.port,
                    .published = binding.host_port};
    if (is_service_host_ip(binding.host_ip)) port.name = loopback_port_name(binding.host_ip);
    if (std::ranges::find(ports, port) == ports.end())
      ports.push_back(std::move(port));  // Once for both families.
  }
  return ports;
}

uint16_t TaskExecutor::exposed_port(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  return live ? only_exposed_port((*live)->record.config) : 0;
}

bool TaskExecutor::serves_ipv6(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  return live && listens_on_ipv6((*live)->record, tables_.assignments);
}

std::vector<OutdatedTaskVolume> TaskExecutor::outdated_volumes(const std::string& container_id) {
  std::vector<OutdatedTaskVolume> outdated;
  const auto live = deps_.containers.find(container_id);
  if (!live) return outdated;
  const auto& volumes = deps_.containers.volumes().all();
  for (const Mount& mount : (*live)->record.host.mounts)
    if (const auto it = volumes.find(mount.source);
        it != volumes.end() && is_volume_outdated(it->second, mount))
      outdated.push_back(make_outdated_volume(it->second));
  return outdated;
}

}  // namespace panal
