// Validates the settings and fills in derived defaults. Messages are Docker's where dockerd has the same
// check.
#include <algorithm>
#include <cstdlib>

#include "base/host_port.h"
#include "base/text.h"
#include "container/cgroup_path.h"
#include "container/logs/log_drivers.h"
#include "daemon/config/options.h"
#include "daemon/config/service_devices.h"
#include "image/registry_endpoints.h"
#include "network/bridge_options.h"
#include "network/ignored_options.h"
#include "network/ipv4.h"
#include "network/subnet.h"
#include "swarm/scheduler/generic_resources.h"

namespace panal {
namespace {

template <class T>
bool is_one_of(const T& value, std::initializer_list<const char*> allowed) {
  return std::ranges::any_of(allowed, [&](const char* candidate) { return value == candidate; });
}

// Each normalize function validates a group of options, fills in defaults and converts values to one form.
Result<> normalize_hosts(DaemonOptions& options) {
  if (options.hosts.empty()) options.hosts.push_back("unix:///var/run/panal.sock");
  if (options.hosts.size() > 64)
    return fail(Code::kInvalid, "too many hosts: the API can listen on at most 64 addresses");
  for (auto& host : options.hosts) {
    if (host.empty() || host == "unix://") host = "unix:///var/run/panal.sock";
    if (host == "fd") host = "fd://";
    if (!host.contains("://")) host = (host.starts_with('/') ? "unix://" : "tcp://") + host;
    // Only TCP addresses need more work. A Unix socket must have a name after "unix:///".
    if (host.starts_with("fd://") || (host.starts_with("unix:///") && host.size() > 8)) continue;
    if (!host.starts_with("tcp://"))
      return fail(Code::kInvalid, "invalid bind address (" + host +
                                      "): it must be unix:///path, tcp://address:port or fd://");
    std::string endpoint = host.substr(6);
    if (endpoint.ends_with('/')) endpoint.pop_back();
    const size_t colon = endpoint.rfind(':');
    // A colon before "]" is part of an IPv6 address. The default ports are Docker's, with and without TLS.
    const bool has_port = colon != std::string::npos && endpoint.find(']', colon) == std::string::npos;
    const auto port = has_port ? parse_int(endpoint.substr(colon + 1))
                               : std::optional<int64_t>(options.tls || options.tlsverify ? 2376 : 2375);
    if (!port || *port < 0 || *port > 65535)
      return fail(Code::kInvalid,
                  "invalid bind address (" + host + "): the port must be a number from 0 to 65535");
    std::string address = endpoint.substr(0, has_port ? colon : std::string::npos);
    if (address == "localhost" || address.empty()) address = "127.0.0.1";
    const std::string ip =
        address.starts_with('[') && address.ends_with(']') ? address.substr(1, address.size() - 2) : address;
    if (!is_ip(ip))
      return fail(Code::kInvalid, "invalid bind address (" + host + "): " + ip + " is not an ip address");
    host = "tcp://" + address + ":" + std::to_string(*port);
  }
  return {};
}

// Sets the default certificate paths, and refuses a TCP listener without TLS unless the user allows it.
Result<> normalize_tls(DaemonOptions& options) {
  options.tls = options.tls || options.tlsverify;
  const char *path = std::getenv("DOCKER_CERT_PATH"), *home = std::getenv("HOME");
  const std::string dir = path && *path ? path : std::string(home && *home ? home : "/root") + "/.docker";
  if (options.tlscacert.empty()) options.tlscacert = dir + "/ca.pem";
  if (options.tlscert.empty()) options.tlscert = dir + "/cert.pem";
  if (options.tlskey.empty()) options.tlskey = dir + "/key.pem";
  for (const auto& host : options.hosts)
    if (host.starts_with("tcp://") && !options.tls && !options.allow_plain_tcp)
      return fail(Code::kInvalid, "listening on " + host +
                                      " without TLS is refused, because every client would have root access: "
                                      "use --tlsverify with --tlscacert, --tlscert and --tlskey, or "
                                      "--allow-plain-tcp if only trusted clients can reach the address");
  return {};
}

// Uses the subnet of bip6 as fixed-cidr-v6 unless that is set, and warns if the bridge may get another
// address.
Result<> apply_bip6(DaemonOptions& options) {
  if (options.bip6.empty()) return {};
  const auto subnet = parse_subnet(options.bip6);
  if (!subnet || !subnet->base.ipv6)
    return fail(Code::kInvalid, "bip6 " + options.bip6 + " is not an IPv6 address in CIDR notation");
  if (!options.fixed_cidr_v6.empty() || !format_ip(subnet->base).ends_with("::1"))
    options.warnings.push_back(
        "bip6=" + options.bip6 +
        " may not be the bridge's address: the bridge takes the first address of its subnet");
  if (options.fixed_cidr_v6.empty()) options.fixed_cidr_v6 = format_subnet(*subnet);
  return {};
}

void warn_about_unmanaged_firewall(DaemonOptions& options) {
  for (const auto& [name, enabled] :
       {std::pair{"iptables", options.iptables}, {"ip6tables", options.ip6tables}})
    if (!enabled)
      options.warnings.push_back(
          std::string(name) +
          "=false: Panal does not change the host's firewall, but it still publishes ports "
          "with its own nftables rules, which bypass the INPUT chain");
}

Result<> normalize_networks(DaemonOptions& options) {
  for (const auto& server : options.dns)
    if (!is_ip(server)) return fail(Code::kInvalid, server + " is not an ip address");
  for (const auto& domain : options.dns_search)
    if (domain.empty() || domain.size() > 255 ||
        domain.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") !=
            std::string::npos)
      return fail(Code::kInvalid, domain + " is not a valid domain");
  // 68 is the smallest MTU that IPv4 allows, and 0 selects the default.
  if (options.mtu < 0 || (options.mtu > 0 && options.mtu < 68) || options.mtu > 65535)
    return fail(Code::kInvalid, "invalid default MTU: " + std::to_string(options.mtu));
  if (options.mtu == 0) options.mtu = 1500;
  if (!parse_ip4(options.ip)) return fail(Code::kInvalid, options.ip + " is not an IPv4 address");
  for (const auto& address : options.host_gateway_ips)
    if (!is_ip(address)) return fail(Code::kInvalid, "host-gateway-ip: " + address + " is not an ip address");
  if (!options.fixed_cidr_v6.empty()) {
    const auto subnet = parse_subnet(options.fixed_cidr_v6);
    if (!subnet || !subnet->base.ipv6 || subnet->prefix > 120)
      return fail(Code::kInvalid,
                  "fixed-cidr-v6 " + options.fixed_cidr_v6 +
                      " must be an IPv6 subnet in CIDR notation, with a prefix length of at most 120");
    options.fixed_cidr_v6 = format_subnet(*subnet);
  }
  for (const auto& [driver, driver_options] : options.default_network_opts)
    if (driver == "bridge")
      if (const auto valid = parse_bridge_options(effective_network_options("bridge", driver_options));
          !valid)
        return fail(wrap("default-network-opts", valid.error()));
  if (!options.bridge.empty() && options.bridge != "none")
    return fail(Code::kUnsupported, "bridge=" + options.bridge +
                                        " is not supported: Panal always creates its own default bridge; "
                                        "remove the setting, or set it to \"none\"");
  // The only nonempty value that remains is "none", which leaves no bridge for `bip` to address.
  if (!options.bridge.empty() && !options.bip.empty())
    return fail(Code::kInvalid,
                "You specified -b & --bip, mutually exclusive options. Please specify only one");
  const auto bip = parse_cidr(options.bip), fixed = parse_cidr(options.fixed_cidr);
  // The bridge's address cannot be the network or broadcast address. A /30 is the smallest subnet with room
  // for a container.
  if (!options.bip.empty() &&
      (!bip || bip->prefix > 30 || bip->base == bip->first() || bip->base == bip->last()))
    return fail(Code::kInvalid,
                "bip " + options.bip + " must be a host address in CIDR notation, such as 172.17.0.1/16");
  if (!options.fixed_cidr.empty() && !fixed)
    return fail(Code::kInvalid, "invalid CIDR address: " + options.fixed_cidr);
  if (bip && fixed && (!bip->contains(fixed->first()) || !bip->contains(fixed->last())))
    return fail(Code::kInvalid, "fixed-cidr " + options.fixed_cidr + " is not inside bip " + options.bip);
  for (const auto& pool : options.default_address_pools) {
    const auto base = parse_subnet(pool.base);
    if (!base) return fail(Code::kInvalid, "invalid base pool \"" + pool.base + "\": it must be a CIDR");
    const int max_size = base->bits() - 2;
    if (pool.size < base->prefix || pool.size > max_size)
      return fail(Code::kInvalid,
                  fmt::format("invalid size {} for the address pool {}: it must be from {} to {}", pool.size,
                              pool.base, base->prefix, max_size));
  }
  return {};
}

Result<> normalize_container_defaults(DaemonOptions& options) {
  if (options.cgroup_parent.size() > 255 || options.cgroup_parent.contains(".."))
    return fail(Code::kInvalid, "invalid cgroup parent: " + options.cgroup_parent);
  // A systemd slice name such as "a-b.slice" becomes its cgroup path, "/a.slice/a-b.slice".
  options.cgroup_parent = slice_path(options.cgroup_parent);
  if (options.default_shm_size <= 0) return fail(Code::kInvalid, "default SHM size must be positive");
  for (auto& [name, limit] : options.default_ulimits) {
    if (!is_one_of(name, {"as", "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice",
                          "nofile", "nproc", "rss", "rtprio", "rttime", "sigpending", "stack"}))
      return fail(Code::kInvalid, "invalid ulimit type: " + name);
    limit.name = name;
    // -1 means unlimited.
    if (limit.hard != -1 && (limit.soft > limit.hard || limit.soft == -1))
      return fail(Code::kInvalid, "ulimit soft limit must be less than or equal to hard limit: " + name);
  }
  TRYV(resolve_runtimes(options));
  if (!is_one_of(options.default_ipc_mode, {"private", "shareable"}))
    return fail(Code::kInvalid,
                "IPC mode " + options.default_ipc_mode + " is not valid: use private or shareable");
  if (!is_one_of(options.default_cgroupns_mode, {"", "private", "host"}))
    return fail(Code::kInvalid, "default cgroup namespace mode (" + options.default_cgroupns_mode +
                                    ") is invalid; use \"host\" or \"private\"");
  const auto cdi = options.features.find("cdi");
  // Both settings disable CDI, which an empty list stands for.
  if (options.cdi_spec_dirs == std::vector<std::string>{""} ||
      (cdi != options.features.end() && !cdi->second))
    options.cdi_spec_dirs.clear();
  if (options.cdi_spec_dirs.size() > 64)
    return fail(Code::kInvalid, "too many cdi-spec-dirs: at most 64 directories are supported");
  if (options.seccomp_profile.empty()) options.seccomp_profile = "builtin";
  // The other drivers have limits of their own, and most reject these options.
  if (options.limit_logs && options.log_driver == "json-file" && !options.log_opts.contains("max-size"))
    options.log_opts.insert({{"max-size", "10m"}, {"max-file", "3"}});
  TRYV(make_log_plan({options.log_driver, options.log_opts}));
  return {};
}

// Validates what this node offers to swarm services: generic resources, devices and privileged mode.
Result<> check_service_offers(const DaemonOptions& options) {
  TRYV(parse_generic_resources(options.node_generic_resources));
  // The engine rejects privileged containers in a remapped user namespace.
  if (options.service_privileged && !options.userns_remap.empty())
    return fail(Code::kInvalid, "service-privileged cannot be combined with userns-remap");
  return check_device_policy(device_policy(options));
}

}  // namespace

Result<HostPort> parse_listen_address(const std::string& setting, const std::string& text) {
  const auto address = parse_host_port(text, /*default_port=*/0);
  if (!address || address->port == 0)
    return fail(Code::kInvalid, setting + " \"" + text + "\" is not in the form IP:PORT");
  return *address;
}

Result<> normalize_options(DaemonOptions& options) {
  TRYV(normalize_hosts(options));
  TRYV(normalize_tls(options));
  TRYV(apply_bip6(options));
  TRYV(normalize_networks(options));
  warn_about_unmanaged_firewall(options);
  TRYV(normalize_container_defaults(options));
  // A label may be repeated only with the same value.
  std::map<std::string, std::string> labels;
  for (const auto& label : options.labels) {
    const size_t equals = label.find('=');
    if (equals == std::string::npos || equals == 0)
      return fail(Code::kInvalid, "bad attribute format: " + label);
    const auto [existing, is_new] = labels.emplace(label.substr(0, equals), label.substr(equals + 1));
    if (!is_new && existing->second != label.substr(equals + 1))
      return fail(Code::kInvalid,
                  "conflict labels for " + existing->first + "=" + existing->second + " and " + label);
  }
  TRYV(check_service_offers(options));
  options.log_level = options.log_level.empty() ? "info" : lower(options.log_level);
  if (options.log_level == "trace") options.log_level = "debug";
  if (options.log_level == "warning") options.log_level = "warn";
  if (!is_one_of(options.log_level, {"debug", "info", "warn", "error", "fatal", "panic"}))
    return fail(Code::kInvalid, "invalid logging level: " + options.log_level);
  if (!is_one_of(options.log_format, {"text", "json"}))
    return fail(Code::kInvalid, "invalid log format: " + options.log_format);
  for (const auto& [name, limit] : {std::pair{"concurrent downloads", options.max_concurrent_downloads},
                                    {"concurrent uploads", options.max_concurrent_uploads},
                                    {"download attempts", options.max_download_attempts}})
    if (limit < 0) return fail(Code::kInvalid, fmt::format("invalid max {}: {}", name, limit));
  // With -1, only each container's own stop timeout applies.
  if (options.shutdown_timeout_seconds < -1)
    return fail(Code::kInvalid,
                "invalid shutdown timeout: " + std::to_string(options.shutdown_timeout_seconds));
  if (options.disk_watermark_percent < 1 || options.disk_watermark_percent > 100)
    return fail(Code::kInvalid, "invalid disk-watermark " + std::to_string(options.disk_watermark_percent) +
                                    ": it must be a percentage from 1 to 100");
  if (options.volume_rate != 0 && options.volume_rate < 64 << 10)
    return fail(Code::kInvalid, "invalid volume-rate " + std::to_string(options.volume_rate) +
                                    ": it must be at least 64k bytes per second, or 0 for no limit");
  if (!is_one_of(options.swarm_transport, {"plain", "wireguard"}))
    return fail(Code::kInvalid,
                "invalid swarm-transport \"" + options.swarm_transport + "\": it must be plain or wireguard");
  // A daemon with a malformed address still starts and reloads, and warns that it serves no metrics.
  if (options.validate && !options.metrics_addr.empty())
    TRYV(parse_listen_address("metrics-addr", options.metrics_addr));
  TRYV(parse_listen_address("users-addr", options.users_addr));
  TRYV(check_registry_options(
      {.registry_mirrors = options.registry_mirrors, .insecure_registries = options.insecure_registries}));
  for (auto& mirror : options.registry_mirrors)
    if (!mirror.ends_with('/')) mirror += '/';
  for (const auto& path : {options.data_root, options.exec_root, options.pidfile})
    if (!path.empty() && !path.starts_with('/')) return fail(Code::kInvalid, "not an absolute path: " + path);
  if (options.data_root.empty() || options.exec_root.empty())
    return fail(Code::kInvalid, "data-root and exec-root cannot be empty");
  if (options.pidfile.empty()) options.pidfile = options.exec_root + "/panald.pid";
  return {};
}

}  // namespace panal
