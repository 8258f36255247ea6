#include "agent/http_ingress/proxy_container.h"

#include <algorithm>

#include "agent/http_ingress/haproxy_output.h"
#include "base/text.h"
#include "engine/containers/system_container.h"
#include "model/ingress_status.h"
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

static constexpr uint16_t kProxyPorts[] = {80, 443};
static constexpr const char* kProxyRunMount = "/run/ingress";
static constexpr const char* kProxyProgramMount = "/usr/sbin";
static constexpr const char* kProxyBridgeLabel = "panal.system";
static constexpr Duration kConfigCheckTimeout = 60s;
static constexpr int kProxyStopSeconds = 1;

// HAProxy needs at least one listener, and this one is of no use to clients.
static constexpr const char* kInitialProxyConfig = R"(global
  maxconn 16
  stats socket /run/ingress/initial.sock mode 600 level user
)";

void ProxyContainer::adopt() {
  for (const auto& [id, live] : deps_.containers.all())
    if (live->record.is_system && !is_keepalived(live->record))
      (joins_network(live->record) ? secondary_ : live_) = live;
  if (live_) pid_ = live_->record.state.pid;
}

bool ProxyContainer::is_intact() const {
  return is_running() && live_->record.state.pid == pid_ && live_->record.networks.contains(kProxyBridge);
}

bool ProxyContainer::has_ipv6() const {
  const auto endpoint = live_->record.networks.find(kProxyBridge);
  return endpoint != live_->record.networks.end() && !endpoint->second.ip6_address.empty();
}

// ---- Starting

Task<Result<>> ProxyContainer::start() {
  CO_TRYV(co_await remove_container());
  std::string program = deps_.host.find_haproxy();
  if (program.empty())
    co_return fail(Code::kNotFound, "haproxy is not installed: run \"apt install haproxy\" on this node");
  CO_TRYV(check_ports());

  auto started = co_await create_and_start(std::move(program));
  if (started) co_return started;
  (void)co_await remove_container();  // The next attempt tries this again.
  co_return fail(with_reason(kProxyStartFailed, wrap("failed to start haproxy", started.error())));
}

static bool is_port_free(Networks& networks, uint16_t port) {
  // This finds containers and the host's processes. Binding also finds a service that publishes the port.
  if (!networks.mesh_ports().warnings_for({{"tcp", port}}).empty()) return false;
  const PublishedPort binding{.host_ip = "0.0.0.0", .host_port = port, .port = port, .protocol = "tcp"};
  if (!networks.kernel().bind_host_port(binding, /*fallback_ip=*/"")) return false;
  networks.kernel().release_host_port(binding);
  return true;
}

// Fails unless the ports 80 and 443 are free on the host. A port must be free twice in a row after a
// conflict, so that a server that restarts gets it back.
Result<> ProxyContainer::check_ports() {
  const auto previous = std::exchange(port_conflict_, std::nullopt);
  for (const uint16_t port : kProxyPorts) {
    if (is_port_free(deps_.networks, port)) continue;
    port_conflict_ = Error{
        Code::kConflict, fmt::format("port {0} is in use: stop the program, container or service that has it "
                                     "(see \"ss -ltnp sport = {0}\"), or label the node panal.ingress=no",
                                     port)};
    return fail(*port_conflict_);
  }
  if (previous) return fail(*previous);
  return {};
}

Result<> ProxyContainer::make_dir(const std::string& name) {
  const std::string path = config_dir() + "/" + name;
  TRYV(files().make_dirs(path, 0750));
  return files().chown(path, 0, kProxyUser);
}

Result<> ProxyContainer::write_file(const std::string& name, std::string_view content) {
  const std::string path = config_dir() + "/" + name;
  TRYV(files().write_file(path, content, 0640));
  return files().chown(path, 0, kProxyUser);
}

// Replaces the proxy's directories with new ones that have only the initial configuration.
Result<> ProxyContainer::create_directories() {
  if (files().exists(deps_.dir)) TRYV(files().remove_tree(deps_.dir));
  TRYV(files().make_dirs(deps_.dir + "/run", 0700));
  TRYV(files().chown(deps_.dir + "/run", kProxyUser, kProxyUser));
  TRYV(make_dir("."));
  return write_file(kHaproxyConfigFile, kInitialProxyConfig);
}

// Creates kProxyBridge unless it exists, with IPv6 if possible. Without an IPv6 address in the container, the
// daemon would relay IPv6 clients and hide their addresses.
Task<Result<>> ProxyContainer::ensure_bridge() {
  if (deps_.networks.find(kProxyBridge)) co_return Result<>{};
  Network network;
  network.name = kProxyBridge;
  network.labels[kProxyBridgeLabel] = "ingress";
  network.enable_ipv6 = deps_.networks.kernel().has_ipv6();
  deps_.networks.add_default_options("bridge", network.options);
  auto created = co_await deps_.networks.create(network);
  // IPv6 may be disabled for new interfaces.
  if (!created && std::exchange(network.enable_ipv6, false))
    created = co_await deps_.networks.create(network);
  if (!created) co_return fail(created.error());
  co_return Result<>{};
}

static void configure_proxy_network(HostConfig& host) {
  host.network_mode = kProxyBridge;
  for (const uint16_t port : kProxyPorts)
    host.port_bindings[fmt::format("{}/tcp", port)] = std::vector<PortBinding>{{"", std::to_string(port)}};
  host.sysctls["net.ipv4.ip_unprivileged_port_start"] = "0";
  // A request that was sent to a failed node ends after about 100 seconds instead of 15 minutes.
  host.sysctls["net.ipv4.tcp_retries2"] = "8";
}

HostConfig ProxyContainer::host_config(const std::string& program_dir) {
  HostConfig host = system_host_config(files());
  configure_proxy_network(host);

  // A reload executes the program again. Because directories are mounted instead of files, it then finds the
  // versions that a package upgrade has installed.
  host.mounts.insert(host.mounts.end(), {system_mount(program_dir, kProxyProgramMount),
                                         system_mount(config_dir(), kProxyConfigMount),
                                         system_mount(deps_.dir + "/run", kProxyRunMount)});
  host.mounts.back().read_only = false;
  return host;
}

Task<Result<>> ProxyContainer::create_and_start(std::string program) {
  CO_TRYV(create_directories());
  CO_TRYV(co_await ensure_bridge());

  const size_t slash = program.rfind('/');
  const HostConfig host = host_config(program.substr(0, slash));
  ContainerConfig config;
  config.user = fmt::format("{0}:{0}", kProxyUser);
  // -W runs a master process with workers, -db keeps it in the foreground, and -S opens the master's socket.
  config.cmd = {kProxyProgramMount + program.substr(slash),
                "-W",
                "-db",
                "-S",
                fmt::format("{}/master.sock,mode,600", kProxyRunMount),
                "-f",
                fmt::format("{}/{}", kProxyConfigMount, kHaproxyConfigFile)};

  // If a user's container has the name, the engine picks a random one.
  std::string name = kIngressProxyName;
  if (!deps_.containers.records().check_name_free(name)) name.clear();
  CO_TRY(const auto created,
         co_await deps_.containers.create(name, config, host, {}, ContainerOrigin::kSystem));
  CO_TRY(live_, deps_.containers.find(created.id));
  CO_TRYV(co_await deps_.containers.lifecycle().start(live_));
  pid_ = live_->record.state.pid;
  co_return Result<>{};
}

// ---- Removing

Task<Result<>> ProxyContainer::remove_container() {
  CO_TRYV(co_await remove_secondary());
  co_return co_await stop_and_remove(live_);
}

Task<Result<>> ProxyContainer::stop_and_remove(LivePtr& container) {
  if (!container) co_return Result<>{};
  const LivePtr live = container;
  Lifecycle& lifecycle = deps_.containers.lifecycle();
  // SIGUSR1 lets short requests finish. The forced removal ends the others.
  if (!live->removed && live->record.state.phase == Phase::kRunning)
    (void)co_await lifecycle.stop(live, kProxyStopSeconds, "SIGUSR1");
  const auto removed = co_await lifecycle.remove(live, /*force=*/true, /*volumes=*/true);
  if (!removed && !live->removed) co_return fail(wrap("failed to remove the proxy", removed.error()));
  container.reset();
  co_return Result<>{};
}

Task<Result<>> ProxyContainer::remove() {
  port_conflict_.reset();
  CO_TRYV(co_await remove_container());
  if (files().exists(deps_.dir)) CO_TRYV(files().remove_tree(deps_.dir));
  const auto bridge = deps_.networks.find(kProxyBridge);
  // The network stays if a user has created it, or has connected a container to it.
  if (bridge && (*bridge)->labels.contains(kProxyBridgeLabel) &&
      deps_.networks.members((*bridge)->id).empty())
    co_return co_await deps_.networks.remove(std::string((*bridge)->id));
  co_return Result<>{};
}

// ---- The running container

Task<Result<>> ProxyContainer::check_config(std::string name) {
  ExecConfig config;
  config.cmd = {live_->record.path, "-c", "-f", fmt::format("{}/{}", kProxyConfigMount, name)};
  CO_TRY(const auto result, co_await deps_.containers.execs().run_internal_command(live_, std::move(config),
                                                                                   kConfigCheckTimeout));
  if (result.exit_code == 0) co_return Result<>{};
  co_return fail(Code::kInvalid, kProxyConfigRejected, first_proxy_alert(result.output));
}

// The kernel marks the mappings of a replaced file. Only program code is mapped with the permissions "r-xp".
bool ProxyContainer::is_outdated() {
  const auto maps = files().read_file(fmt::format("/proc/{}/maps", live_->record.state.pid));
  return std::ranges::any_of(split(maps.value_or(""), '\n'), [](const std::string& line) {
    return line.contains(" r-xp ") && line.ends_with(" (deleted)");
  });
}

}  // namespace panal
