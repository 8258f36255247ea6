#include "agent/task_executor.h"

#include <algorithm>

#include "agent/secret_files.h"
#include "base/fd.h"
#include "base/log.h"
#include "engine/networks/service_discovery.h"

namespace panal {

std::optional<std::vector<std::string>> TaskExecutor::lookup_name(const std::string& network_id,
                                                                  const NameQuery& query) const {
  const NetworkTable* table = find_table(network_id);
  return table ? resolve_name(*table, query, unreachable_nodes_) : std::nullopt;
}

std::optional<std::string> TaskExecutor::lookup_address(const std::string& network_id,
                                                        const std::string& address) const {
  const NetworkTable* table = find_table(network_id);
  return table ? resolve_address(*table, address) : std::nullopt;
}

TaskExecutor::TaskExecutor(Deps parts) : deps_(std::move(parts)) {
  deps_.networks.set_swarm(*this);
  const auto is_attached = [](const Container& c) {
    return std::ranges::any_of(c.networks, [](const auto& n) { return !n.second.attachment.empty(); });
  };
  for (const auto& [id, live] : deps_.containers.all())
    if (is_attached(live->record)) attached_.insert(id);
  deps_.containers.on_change = [this, is_attached](const Container& c) {
    release_secret_files(deps_.secrets_dir, c);
    const bool was_attached = attached_.erase(c.id) != 0, now_attached = is_attached(c);
    if (now_attached) attached_.insert(c.id);
    if ((was_attached || now_attached) && on_attachments_changed) on_attachments_changed();
  };
  for (const auto& [id, live] : deps_.containers.all()) release_secret_files(deps_.secrets_dir, live->record);
  const auto containers = task_containers();  // Remove the secrets that a daemon crash left behind.
  for (const auto& id : list_dir(deps_.secrets_dir))
    if (!containers.contains(id)) (void)remove_tree(deps_.secrets_dir + "/" + id);
}

void TaskExecutor::set_node(std::string node_id, std::string address, uint16_t port) {
  node_id_ = std::move(node_id);
  address_ = std::move(address);
  port_ = port;
  interrupted_ = false;
  start_neighbor_monitor();
  scope_.spawn(create_egress_bridge());
}

// Scripts read the bridge's gateway address before any container uses it. If this fails, the first container
// retries.
Task<void> TaskExecutor::create_egress_bridge() {
  if (auto created = co_await deps_.networks.ensure_egress_bridge(); !created)
    log::warn("msg=\"failed to create the egress bridge\" error=\"{}\"", created.error().message);
}

NodeDescription TaskExecutor::describe() {
  constexpr size_t kMaxRoutes = 64;  // The description is replicated.
  NodeDescription out = deps_.description;
  out.routes = deps_.networks.external_routes();
  if (out.routes.size() > kMaxRoutes) out.routes.resize(kMaxRoutes);
  return out;
}

Task<Result<std::string>> TaskExecutor::prepare(ClusterTask t) {
  const auto containers = task_containers();
  if (auto it = containers.find(t.meta.id); it != containers.end()) co_return it->second;
  if (interrupted_) co_return fail(Code::kCancelled, "the swarm agent is shutting down");
  const auto cancel = pulls_[t.meta.id] = std::make_shared<CancelToken>();
  const auto image_id = co_await deps_.images.ensure(t.spec.container.image, t.registry_auth, cancel);
  pulls_.erase(t.meta.id);
  if (!image_id) co_return std::unexpected(image_id.error());
  CO_TRYV(co_await ensure_networks(t));
  auto created = co_await make_container(t);
  if (!created) (void)remove_tree(deps_.secrets_dir + "/" + t.meta.id);
  co_return created;
}

static Endpoint make_endpoint(const ClusterTask& t, const std::string& id, const std::string& name) {
  Endpoint e;
  for (const auto& n : t.spec.networks)
    if (n.target == id || n.target == name) e.driver_opts = n.driver_opts;
  return e;
}

// The default route goes through the ingress network, or else through the egress bridge. Ports in host mode
// also need that bridge.
Task<Result<std::map<std::string, Endpoint>>> TaskExecutor::make_endpoints(const ClusterTask& t,
                                                                           HostConfig& host) {
  if (host.network_mode == "host" || host.network_mode == "none") co_return std::map<std::string, Endpoint>{};
  bool has_route = host.network_mode == "bridge";  // Through a node-local network.
  std::map<std::string, Endpoint> endpoints;
  std::string mesh;
  bool needs_egress = false;
  for (const auto& n : t.networks) {
    CO_TRY(const Network* network, deps_.networks.find(n.network_id));
    if (network->ingress) mesh = network->name;
    needs_egress |= !network->ingress && !network->internal;
    has_route |= network->driver != "overlay" && !is_isolated(*network);
    Endpoint e = make_endpoint(t, network->id, network->name);
    e.ipam.ipv4_address = n.address.substr(0, n.address.find('/'));
    if (network->driver != "overlay") {  // On overlay networks, the names come from the leader's table.
      e.aliases = n.aliases;
      e.aliases.push_back(t.service_name);
    }
    endpoints[network->name] = std::move(e);
  }
  if (host.network_mode == "bridge") endpoints["bridge"] = make_endpoint(t, "", "bridge");
  if (has_route) needs_egress = false;
  const bool host_ports = std::ranges::any_of(t.ports, [](const PortConfig& p) { return p.mode == "host"; });
  if (!mesh.empty() ? host_ports : needs_egress) {
    CO_TRYV(co_await deps_.networks.ensure_egress_bridge());
    endpoints[kEgressBridge] = {};
  }
  for (const auto& p : t.ports)
    if (p.mode == "host")
      host.port_bindings[std::to_string(p.target) + "/" + p.protocol] =
          std::vector<PortBinding>{{"", p.published ? std::to_string(p.published) : ""}};
  co_return endpoints;
}

Task<Result<std::string>> TaskExecutor::make_container(ClusterTask t) {
  TaskContainer container = make_task_container(t, node_id_, deps_.description);
  CO_TRYV(co_await write_secrets(t, container));
  CO_TRY(auto endpoints, co_await make_endpoints(t, container.host));
  CO_TRY(const auto created, co_await deps_.containers.create(container.name, std::move(container.config),
                                                              std::move(container.host), std::move(endpoints),
                                                              ContainerOrigin::kSwarm));
  co_return created.id;
}

Task<Result<>> TaskExecutor::start(std::string id) {
  CO_TRY(const LivePtr live, deps_.containers.find(id));
  co_return co_await deps_.containers.lifecycle().start(live);
}

void TaskExecutor::cancel_prepare(const std::string& task_id) {
  if (auto it = pulls_.find(task_id); it != pulls_.end()) it->second->cancel();
}

void TaskExecutor::interrupt() {
  interrupted_ = true;
  for (const auto& [id, cancel] : pulls_) cancel->cancel();
  tables_applied_.notify(deps_.loop);
  for (const auto& [id, live] : deps_.containers.all()) live->changed.notify(deps_.loop);
}

Task<void> TaskExecutor::stop_container(LivePtr live, std::shared_ptr<std::optional<Result<>>> done) {
  *done = co_await deps_.containers.lifecycle().stop(live, std::nullopt, "");
  live->changed.notify(deps_.loop);
}

// A grace period can last minutes, so an agent that is stopping does not wait for it. The stop continues in
// the background.
Task<Result<>> TaskExecutor::stop(std::string id) {
  CO_TRY(const LivePtr live, deps_.containers.find(id));
  const auto done = std::make_shared<std::optional<Result<>>>();
  stops_.spawn(stop_container(live, done));
  while (!*done && !interrupted_) (void)co_await live->changed.wait(deps_.loop);
  co_return *done ? **done : fail(Code::kCancelled, "the swarm agent is shutting down");
}

Task<Result<>> TaskExecutor::remove(std::string id) {
  CO_TRY(const LivePtr live, deps_.containers.find(id));
  co_return co_await deps_.containers.lifecycle().remove(live, true, true);
}

std::map<std::string, std::string> TaskExecutor::task_containers() {
  std::map<std::string, std::string> out;
  for (const auto& [id, live] : deps_.containers.all())
    if (auto label = live->record.config.labels.find(kTaskLabel);
        live->record.managed_by_swarm && label != live->record.config.labels.end())
      out[label->second] = id;
  return out;
}

std::vector<PortConfig> TaskExecutor::host_ports(const std::string& id) {
  std::vector<PortConfig> out;
  if (auto live = deps_.containers.find(id))
    for (const auto& p : (*live)->record.ports) {
      PortConfig port{.protocol = p.protocol, .mode = "host", .target = p.port, .published = p.host_port};
      if (std::ranges::find(out, port) == out.end()) out.push_back(std::move(port));
    }
  return out;
}

Executor::Stage TaskExecutor::stage(const std::string& id) {
  auto live = deps_.containers.find(id);
  if (!live || (*live)->record.state.phase == Phase::kCreated) return Stage::kNotStarted;
  return is_up((*live)->record.state.phase) ? Stage::kRunning : Stage::kExited;
}

}  // namespace panal
