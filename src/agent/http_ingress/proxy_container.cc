#include "agent/http_ingress/proxy_container.h"

#include <algorithm>

#include "agent/http_ingress/haproxy_output.h"
#include "base/host_port.h"
#include "base/text.h"
#include "engine/containers/system_container.h"
#include "model/ingress_status.h"
#include "network/subnet.h"
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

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

Task<Result<>> ProxyContainer::start(ProxyPorts desired) {
  CO_TRYV(co_await remove_container());
  std::string program = deps_.host.find_haproxy();
  if (program.empty())
    co_return fail(Code::kNotFound, "haproxy is not installed: run \"apt install haproxy\" on this node");
  // Another web server keeps both ports. Otherwise, one missing port must not close the sites on the others.
  ProxyPorts ports = select_ports(desired);
  for (const auto& [port, error] : port_errors_)
    if (ports.empty() || port == ProxyPort{80} || port == ProxyPort{443})
      co_return fail(Code::kConflict, error);

  auto started = co_await create_and_start(std::move(program), std::move(ports));
  if (started) co_return started;
  (void)co_await remove_container();  // The next attempt tries this again.
  co_return fail(with_reason(kProxyStartFailed, wrap("failed to start haproxy", started.error())));
}

static bool is_port_free(Networks& networks, const ProxyPort& wanted) {
  // This finds containers and the host's processes. Binding also finds a service that publishes the port.
  if (wanted.ip.empty() && !networks.mesh_ports().warnings_for({{"tcp", wanted.port}}).empty()) return false;
  if (is_ipv6_address(wanted.ip)) return true;  // Binding would take over the relay of another container.
  const PublishedPort binding{.host_ip = wanted.ip.empty() ? "0.0.0.0" : wanted.ip,
                              .host_port = wanted.port,
                              .port = wanted.port,
                              .protocol = "tcp"};
  if (!networks.kernel().bind_host_port(binding, /*fallback_ip=*/"")) return false;
  networks.kernel().release_host_port(binding);
  return true;
}

static bool lacks_host_address(Networks& networks, const std::string& ip) {
  if (ip.empty() || is_unspecified_ip(ip) || is_loopback_ip(ip)) return false;
  const auto addresses = networks.kernel().host_addresses();
  return addresses && std::ranges::none_of(*addresses, [&ip](const auto& entry) {
           return parse_ip(entry.second.substr(0, entry.second.find('/'))) == parse_ip(ip);
         });
}

static std::string describe_port_holder(Containers& containers, uint16_t port) {
  for (const auto& [id, live] : containers.all())
    for (const PublishedPort& published : live->record.ports)
      if (!live->record.is_system && published.host_port == port && published.protocol == "tcp")
        return "the container " + live->record.name;
  return fmt::format("see \"ss -ltnp sport = {}\"", port);
}

ProxyPorts ProxyContainer::published_ports() const {
  ProxyPorts ports;
  if (!live_) return ports;
  for (const auto& [key, bindings] : live_->record.host.port_bindings)
    for (const PortBinding& binding : bindings.value_or(std::vector<PortBinding>{}))
      ports.insert(
          ProxyPort{static_cast<uint16_t>(parse_int(binding.host_port).value_or(0)), binding.host_ip});
  return ports;
}

// Returns those of the ports that the proxy has or can get. A port must be free twice in a row after a
// conflict, so that a server that restarts gets it back.
ProxyPorts ProxyContainer::select_ports(const ProxyPorts& desired) {
  const ProxyPorts published = published_ports(), was_busy = std::exchange(busy_ports_, {});
  port_errors_.clear();
  ProxyPorts ports;
  // The proxy's own ports may be in the way, until start() has removed it.
  if (!std::ranges::includes(desired, published)) return ports;
  for (const ProxyPort& port : desired) {
    const bool is_usable = published.contains(port) || is_port_free(deps_.networks, port);
    if (!published.contains(port) && (!is_usable || is_ipv6_address(port.ip)) &&
        lacks_host_address(deps_.networks, port.ip)) {
      port_errors_[port] = fmt::format(
          "port {} waits for the address {} of Traefik's entry point: add it to the host, change the "
          "entry point with \"panal ingress traefik on --set\", or label the node panal.ingress=no",
          port.port, port.ip);
      continue;
    }
    if (!is_usable) busy_ports_.insert(port);
    if (busy_ports_.contains(port) || was_busy.contains(port))
      port_errors_[port] = fmt::format(
          "port {0} is in use: stop the program, container or service that has it "
          "({1}), or label the node panal.ingress=no",
          port.port, describe_port_holder(deps_.containers, port.port));
    else
      ports.insert(port);
  }
  return ports;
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

static void configure_proxy_network(HostConfig& host, const ProxyPorts& ports) {
  host.network_mode = kProxyBridge;
  std::map<std::string, std::vector<PortBinding>> bindings;
  for (const auto& [port, ip] : ports)
    bindings[fmt::format("{}/tcp", port)].push_back({ip, std::to_string(port)});
  host.port_bindings.insert(bindings.begin(), bindings.end());
  host.sysctls["net.ipv4.ip_unprivileged_port_start"] = "0";
  // A request that was sent to a failed node ends after about 100 seconds instead of 15 minutes.
  host.sysctls["net.ipv4.tcp_retries2"] = "8";
}

HostConfig ProxyContainer::host_config(const std::string& program_dir, const ProxyPorts& ports) {
  HostConfig host = system_host_config(files());
  configure_proxy_network(host, ports);

  // A reload executes the program again. Because directories are mounted instead of files, it then finds the
  // versions that a package upgrade has installed.
  host.mounts.insert(host.mounts.end(), {system_mount(program_dir, kProxyProgramMount),
                                         system_mount(config_dir(), kProxyConfigMount),
                                         system_mount(deps_.dir + "/run", kProxyRunMount)});
  host.mounts.back().read_only = false;
  return host;
}

Task<Result<>> ProxyContainer::create_and_start(std::string program, ProxyPorts ports) {
  CO_TRYV(create_directories());
  CO_TRYV(co_await ensure_bridge());

  const size_t slash = program.rfind('/');
  const HostConfig host = host_config(program.substr(0, slash), ports);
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
  port_errors_.clear();
  busy_ports_.clear();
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
