#include "agent/task_executor.h"

#include <algorithm>

#include "agent/secret_files.h"
#include "base/fd.h"
#include "base/log.h"
#include "engine/networks/service_discovery.h"

namespace panal {

TaskExecutor::TaskExecutor(Parts parts) : parts_(std::move(parts)) {
  parts_.networks.cluster_names = [this](const std::string& network, const NameQuery& query) {
    const NetworkTable* table = table_of(network);
    return table ? resolve_name(*table, query, silent_) : std::nullopt;
  };
  parts_.networks.cluster_name_of = [this](const std::string& network, const std::string& address) {
    const NetworkTable* table = table_of(network);
    return table ? resolve_address(*table, address) : std::nullopt;
  };
  parts_.networks.attach_cluster = [this](const Container& c, std::string network, const Endpoint& wish) {
    return attach(c, std::move(network), wish);
  };
  parts_.networks.reach_cluster = [this](const Container& c) { return reach(c); };
  parts_.networks.detach_cluster = [this](const std::string& id) { detach(id); };
  parts_.networks.in_cluster = [this] { return ask_leader != nullptr; };
  const auto is_attached = [](const Container& c) {
    return std::ranges::any_of(c.networks, [](const auto& n) { return !n.second.attachment.empty(); });
  };
  for (const auto& [id, live] : parts_.containers.all())
    if (is_attached(live->c)) attached_.insert(id);
  parts_.containers.on_change = [this, is_attached](const Container& c) {
    release_secret_files(parts_.secrets_dir, c);
    const bool was = attached_.erase(c.id) != 0, is = is_attached(c);
    if (is) attached_.insert(c.id);
    if ((was || is) && on_attachments) on_attachments();
  };
  for (const auto& [id, live] : parts_.containers.all()) release_secret_files(parts_.secrets_dir, live->c);
  const auto mine = existing();  // secrets of tasks that a daemon's death has cut short go
  for (const auto& id : list_dir(parts_.secrets_dir))
    if (!mine.contains(id)) (void)remove_tree(parts_.secrets_dir + "/" + id);
}

void TaskExecutor::set_node(std::string node_id, std::string address, uint16_t port) {
  node_id_ = std::move(node_id);
  address_ = std::move(address);
  port_ = port;
  interrupted_ = false;
  begin_to_watch();
  scope_.spawn(create_egress_bridge());
}

// Scripts read the bridge's gateway address before any container uses it. Those containers retry a failure.
Task<void> TaskExecutor::create_egress_bridge() {
  if (auto created = co_await parts_.networks.ensure_egress_bridge(); !created)
    log::warn("msg=\"failed to create the egress bridge\" error=\"{}\"", created.error().message);
}

NodeDescription TaskExecutor::describe() {
  constexpr size_t kMaxRoutes = 64;  // the description is replicated
  NodeDescription out = parts_.description;
  out.routes = parts_.networks.external_routes();
  if (out.routes.size() > kMaxRoutes) out.routes.resize(kMaxRoutes);
  return out;
}

Task<Result<std::string>> TaskExecutor::prepare(ClusterTask t) {
  const auto before = existing();
  if (auto it = before.find(t.meta.id); it != before.end()) co_return it->second;
  if (interrupted_) co_return fail(Code::kCancelled, "the swarm agent is shutting down");
  const auto halt = fetching_[t.meta.id] = std::make_shared<Halt>();
  const auto image_id = co_await parts_.images.ensure(t.spec.container.image, t.registry_auth, halt);
  fetching_.erase(t.meta.id);
  if (!image_id) co_return std::unexpected(image_id.error());
  CO_TRYV(co_await ensure_networks(t));
  auto made = co_await make_container(t);
  if (!made) (void)remove_tree(parts_.secrets_dir + "/" + t.meta.id);
  co_return made;
}

static Endpoint endpoint_on(const ClusterTask& t, const std::string& id, const std::string& name) {
  Endpoint e;
  for (const auto& n : t.spec.networks)
    if (n.target == id || n.target == name) e.driver_opts = n.driver_opts;
  return e;
}

// The mesh, or the egress bridge where there is none, gives the default route. Ports of the node itself lead
// to the container over that bridge.
Task<Result<std::map<std::string, Endpoint>>> TaskExecutor::place_in_networks(const ClusterTask& t,
                                                                              HostConfig& host) {
  if (host.network_mode == "host" || host.network_mode == "none") co_return std::map<std::string, Endpoint>{};
  bool has_route = host.network_mode == "bridge";  // over a network of the node
  std::map<std::string, Endpoint> endpoints;
  std::string mesh;
  bool leads_out = false;
  for (const auto& n : t.networks) {
    CO_TRY(const Network* network, parts_.networks.find(n.network_id));
    if (network->ingress) mesh = network->name;
    leads_out |= !network->ingress && !network->internal;
    has_route |= network->driver != "overlay" && !leads_nowhere(*network);
    Endpoint e = endpoint_on(t, network->id, network->name);
    e.ipam.ipv4_address = n.address.substr(0, n.address.find('/'));
    if (network->driver != "overlay") {  // the leader's table has a service's names on overlay networks
      e.aliases = n.aliases;
      e.aliases.push_back(t.service_name);
    }
    endpoints[network->name] = std::move(e);
  }
  if (host.network_mode == "bridge") endpoints["bridge"] = endpoint_on(t, "", "bridge");
  if (has_route) leads_out = false;
  const bool host_ports = std::ranges::any_of(t.ports, [](const PortConfig& p) { return p.mode == "host"; });
  if (!mesh.empty() ? host_ports : leads_out) {
    CO_TRYV(co_await parts_.networks.ensure_egress_bridge());
    endpoints[kEgressBridge] = {};
  }
  for (const auto& p : t.ports)
    if (p.mode == "host")
      host.port_bindings[std::to_string(p.target) + "/" + p.protocol] =
          std::vector<PortBinding>{{"", p.published ? std::to_string(p.published) : ""}};
  co_return endpoints;
}

Task<Result<std::string>> TaskExecutor::make_container(ClusterTask t) {
  TaskContainer wanted = container_of(t, node_id_, parts_.description);
  CO_TRYV(co_await write_secrets(t, wanted));
  CO_TRY(auto endpoints, co_await place_in_networks(t, wanted.host));
  CO_TRY(const auto made,
         co_await parts_.containers.create(wanted.name, std::move(wanted.config), std::move(wanted.host),
                                           std::move(endpoints), Containers::MadeFor::kSwarm));
  co_return made.id;
}

Task<Result<>> TaskExecutor::start(std::string id) {
  CO_TRY(const LivePtr live, parts_.containers.find(id));
  co_return co_await parts_.containers.start(live);
}

void TaskExecutor::give_up(const std::string& task_id) {
  if (auto it = fetching_.find(task_id); it != fetching_.end()) it->second->halt();
}

void TaskExecutor::interrupt() {
  interrupted_ = true;
  for (const auto& [id, halt] : fetching_) halt->halt();
  programmed_.notify(parts_.loop);
  for (const auto& [id, live] : parts_.containers.all()) live->changed.notify(parts_.loop);
}

Task<void> TaskExecutor::stop_container(LivePtr live, std::shared_ptr<std::optional<Result<>>> done) {
  *done = co_await parts_.containers.stop(live, std::nullopt, "");
  live->changed.notify(parts_.loop);
}

// A worker that ends does not wait for grace periods, which may be minutes: they go on without it.
Task<Result<>> TaskExecutor::stop(std::string id) {
  CO_TRY(const LivePtr live, parts_.containers.find(id));
  const auto done = std::make_shared<std::optional<Result<>>>();
  stops_.spawn(stop_container(live, done));
  while (!*done && !interrupted_) (void)co_await live->changed.wait(parts_.loop);
  co_return *done ? **done : fail(Code::kCancelled, "the swarm agent is shutting down");
}

Task<Result<>> TaskExecutor::remove(std::string id) {
  CO_TRY(const LivePtr live, parts_.containers.find(id));
  co_return co_await parts_.containers.remove(live, true, true);
}

std::map<std::string, std::string> TaskExecutor::existing() {
  std::map<std::string, std::string> out;
  for (const auto& [id, live] : parts_.containers.all())
    if (auto label = live->c.config.labels.find(kTaskLabel);
        live->c.managed_by_swarm && label != live->c.config.labels.end())
      out[label->second] = id;
  return out;
}

std::vector<PortConfig> TaskExecutor::host_ports(const std::string& id) {
  std::vector<PortConfig> out;
  if (auto live = parts_.containers.find(id))
    for (const auto& p : (*live)->c.ports) {
      PortConfig port{.protocol = p.protocol, .mode = "host", .target = p.port, .published = p.host_port};
      if (std::ranges::find(out, port) == out.end()) out.push_back(std::move(port));
    }
  return out;
}

Executor::Stage TaskExecutor::stage(const std::string& id) {
  auto live = parts_.containers.find(id);
  if (!live || (*live)->c.state.phase == Phase::kCreated) return Stage::kNotStarted;
  return is_up((*live)->c.state.phase) ? Stage::kRunning : Stage::kEnded;
}

}  // namespace panal
