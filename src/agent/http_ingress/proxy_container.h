// Owns the container in which HAProxy runs, its bridge network and its directories. The container has no
// image: it sees the host's program and libraries read-only, runs as an unprivileged user without
// capabilities, and outlives the daemon. The caller serializes start() and remove().
#pragma once
#include "engine/containers/containers.h"
#include "io/proxy_host.h"
#include "swarm/http_ingress/proxy_ports.h"

namespace panal {

// The network on which the proxy's ports are published.
constexpr const char* kProxyBridge = "panal_ingress";
// An ID from a range that neither Debian nor systemd assigns, so no other process can trace the proxy.
constexpr uint32_t kProxyUser = 60880;
// Where the container sees config_dir().
constexpr const char* kProxyConfigMount = "/ingress";

// The program exists and the ports are free, but the container did not start.
inline constexpr ErrorReason kProxyStartFailed{"failed to start haproxy"};

class ProxyContainer {
 public:
  struct Deps {
    Containers& containers;
    Networks& networks;
    ProxyHost& host;
    std::string dir;  // On a memory-backed file system.
  };
  explicit ProxyContainer(Deps deps) : deps_(std::move(deps)) {}

  // Finds the container of an earlier daemon.
  void adopt();
  // Returns null if there is no container.
  const LivePtr& live() const { return live_; }
  bool is_running() const { return live_ && !live_->removed && live_->record.state.phase == Phase::kRunning; }
  // Returns false if the container must be replaced: it does not run, or a user has restarted it, which drops
  // its packet filter, or has disconnected it from kProxyBridge.
  bool is_intact() const;
  bool has_port_conflict() const { return !port_errors_.empty(); }
  // Returns whether the container has an IPv6 address on kProxyBridge. HAProxy then listens on IPv6, too.
  bool has_ipv6() const;

  ProxyPorts published_ports() const;
  // Returns true if start() would publish other ports than the running container has.
  bool needs_other_ports(const ProxyPorts& desired) { return select_ports(desired) != published_ports(); }
  bool lacks_port(uint16_t port) const {
    return std::ranges::any_of(port_errors_, [port](const auto& entry) { return entry.first.port == port; });
  }
  // Returns why a desired port is not published, or an empty string.
  std::string port_error() const { return port_errors_.empty() ? "" : port_errors_.begin()->second; }

  // Replaces the container. The new HAProxy listens on no port until its first reload. It has
  // no packet filter until ProxyInstance::refresh_servers(). An error includes the remedy.
  Task<Result<>> start(ProxyPorts desired);
  // Also removes the network and the files.
  Task<Result<>> remove();
  // Removes the second HAProxy of a release before 0.9.0, if there is one. The adopted worker may forward to
  // it.
  Task<Result<>> remove_secondary() { return stop_and_remove(secondary_); }

  // The proxy can read this directory, but not change it.
  std::string config_dir() const { return deps_.dir + "/config"; }
  std::string socket_path() const { return deps_.dir + "/run/master.sock"; }
  std::string namespace_path() const { return deps_.networks.namespace_path(live_->record.id); }
  // `name` is relative to config_dir().
  Result<> write_file(const std::string& name, std::string_view content);
  Result<> make_dir(const std::string& name);
  HostFiles& files() { return deps_.containers.host_files(); }

  // Runs "haproxy -c" in the container. Fails with kProxyConfigRejected if the file is invalid.
  Task<Result<>> check_config(std::string name);
  // Returns whether the program or one of its libraries has been replaced since HAProxy loaded it. A reload
  // then switches to the upgraded files.
  bool is_outdated();

 private:
  ProxyPorts select_ports(const ProxyPorts& desired);
  Result<> create_directories();
  Task<Result<>> ensure_bridge();
  HostConfig host_config(const std::string& program_dir, const ProxyPorts& ports);
  Task<Result<>> create_and_start(std::string program, ProxyPorts ports);
  Task<Result<>> remove_container();
  Task<Result<>> stop_and_remove(LivePtr& container);

  const Deps deps_;
  LivePtr live_, secondary_;
  int pid_ = 0;                                   // Of the container when it was started or adopted.
  std::map<ProxyPort, std::string> port_errors_;  // From the last check.
  ProxyPorts busy_ports_;
};

}  // namespace panal
