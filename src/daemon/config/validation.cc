// Validates the settings and fills in derived defaults. Messages are Docker's where dockerd has the same
// check.
#include <arpa/inet.h>

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "container/cgroup_path.h"
#include "container/logs/log_options.h"
#include "daemon/config/options.h"
#include "image/registry.h"
#include "network/address.h"
#include "network/bridge_options.h"
#include "network/subnet.h"
#include "swarm/scheduler/generic_resources.h"

namespace panal {
namespace {

bool is_ip(const std::string& text) {
  unsigned char bytes[16];
  return ::inet_pton(AF_INET, text.c_str(), bytes) == 1 || ::inet_pton(AF_INET6, text.c_str(), bytes) == 1;
}
template <class T>
bool one_of(const T& value, std::initializer_list<const char*> known) {
  return std::ranges::any_of(known, [&](const char* k) { return value == k; });
}

Result<> check_hosts(DaemonOptions& o) {
  if (o.hosts.empty()) o.hosts.push_back("unix:///var/run/panal.sock");
  if (o.hosts.size() > 64)
    return fail(Code::kInvalid, "too many hosts: the API can listen on at most 64 addresses");
  for (auto& h : o.hosts) {
    if (h.empty() || h == "unix://") h = "unix:///var/run/panal.sock";
    if (h.find("://") == std::string::npos)
      h = (h.starts_with('/') ? "unix://" : h == "fd" ? "fd://" : "tcp://") + h;
    if (h.starts_with("fd://") || (h.starts_with("unix:///") && h.size() > 8)) continue;
    if (!h.starts_with("tcp://"))
      return fail(Code::kInvalid,
                  "invalid bind address (" + h + "): it must be unix:///path, tcp://address:port or fd://");
    std::string at = h.substr(6);
    if (at.ends_with('/')) at.pop_back();
    const size_t colon = at.rfind(':');
    const bool port_named = colon != std::string::npos && at.find(']', colon) == std::string::npos;
    const auto port = port_named ? parse_int(at.substr(colon + 1))
                                 : std::optional<int64_t>(o.tls || o.tlsverify ? 2376 : 2375);
    if (!port || *port < 0 || *port > 65535)
      return fail(Code::kInvalid,
                  "invalid bind address (" + h + "): the port must be a number from 0 to 65535");
    std::string address = at.substr(0, port_named ? colon : std::string::npos);
    if (address == "localhost" || address.empty()) address = "127.0.0.1";
    const std::string bare =
        address.starts_with('[') && address.ends_with(']') ? address.substr(1, address.size() - 2) : address;
    if (!is_ip(bare))
      return fail(Code::kInvalid, "invalid bind address (" + h + "): " + bare + " is not an ip address");
    h = "tcp://" + address + ":" + std::to_string(*port);
  }
  return {};
}

Result<> check_tls(DaemonOptions& o) {
  o.tls = o.tls || o.tlsverify;
  const char *path = std::getenv("DOCKER_CERT_PATH"), *home = std::getenv("HOME");
  const std::string dir = path && *path ? path : std::string(home && *home ? home : "/root") + "/.docker";
  if (o.tlscacert.empty()) o.tlscacert = dir + "/ca.pem";
  if (o.tlscert.empty()) o.tlscert = dir + "/cert.pem";
  if (o.tlskey.empty()) o.tlskey = dir + "/key.pem";
  for (const auto& h : o.hosts)
    if (h.starts_with("tcp://") && !o.tls && !o.allow_plain_tcp)
      return fail(Code::kInvalid, "listening on " + h +
                                      " without TLS is refused, because every client would have root access: "
                                      "use --tlsverify with --tlscacert, --tlscert and --tlskey, or "
                                      "--allow-plain-tcp if only trusted clients can reach the address");
  return {};
}

Result<> apply_bip6(DaemonOptions& o) {
  if (o.bip6.empty()) return {};
  const auto subnet = parse_subnet(o.bip6);
  if (!subnet || !subnet->base.six)
    return fail(Code::kInvalid, "bip6 " + o.bip6 + " is not an IPv6 address in CIDR notation");
  if (!o.fixed_cidr_v6.empty() || !ip_text(subnet->base).ends_with("::1"))
    o.warnings.push_back(
        "bip6=" + o.bip6 +
        " may not be the bridge's address: the bridge takes the first address of its subnet");
  if (o.fixed_cidr_v6.empty()) o.fixed_cidr_v6 = subnet_text(*subnet);
  return {};
}

void warn_about_unmanaged_firewall(DaemonOptions& o) {
  for (const auto& [name, enabled] : {std::pair{"iptables", o.iptables}, {"ip6tables", o.ip6tables}})
    if (!enabled)
      o.warnings.push_back(std::string(name) +
                           "=false: Panal does not change the host's firewall, but it still publishes ports "
                           "with its own nftables rules, which bypass the INPUT chain");
}

Result<> check_networks(DaemonOptions& o) {
  for (const auto& server : o.dns)
    if (!is_ip(server)) return fail(Code::kInvalid, server + " is not an ip address");
  for (const auto& domain : o.dns_search)
    if (domain.empty() || domain.size() > 255 ||
        domain.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") !=
            std::string::npos)
      return fail(Code::kInvalid, domain + " is not a valid domain");
  if (o.mtu < 0 || (o.mtu > 0 && o.mtu < 68) || o.mtu > 65535)
    return fail(Code::kInvalid, "invalid default MTU: " + std::to_string(o.mtu));
  if (o.mtu == 0) o.mtu = 1500;
  if (!parse_ip4(o.ip)) return fail(Code::kInvalid, o.ip + " is not an IPv4 address");
  for (const auto& address : o.host_gateway_ips)
    if (!is_ip(address)) return fail(Code::kInvalid, "host-gateway-ip: " + address + " is not an ip address");
  if (!o.fixed_cidr_v6.empty()) {
    const auto subnet = parse_subnet(o.fixed_cidr_v6);
    if (!subnet || !subnet->base.six || subnet->prefix > 120)
      return fail(Code::kInvalid,
                  "fixed-cidr-v6 " + o.fixed_cidr_v6 +
                      " must be an IPv6 subnet in CIDR notation, with a prefix length of at most 120");
    o.fixed_cidr_v6 = subnet_text(*subnet);
  }
  for (const auto& [driver, options] : o.default_network_opts)
    if (driver == "bridge")
      if (const auto good = read_bridge_options(options); !good)
        return fail(wrap("default-network-opts", good.error()));
  if (!o.bridge.empty() && o.bridge != "none")
    return fail(Code::kUnsupported, "bridge=" + o.bridge +
                                        " is not supported: Panal always creates its own default bridge; "
                                        "remove the setting, or set it to \"none\"");
  if (!o.bridge.empty() && !o.bip.empty())
    return fail(Code::kInvalid,
                "You specified -b & --bip, mutually exclusive options. Please specify only one");
  const auto bip = parse_cidr(o.bip), fixed = parse_cidr(o.fixed_cidr);
  if (!o.bip.empty() && (!bip || bip->prefix > 30 || bip->base == bip->first() || bip->base == bip->last()))
    return fail(Code::kInvalid,
                "bip " + o.bip + " must be a host address in CIDR notation, such as 172.17.0.1/16");
  if (!o.fixed_cidr.empty() && !fixed) return fail(Code::kInvalid, "invalid CIDR address: " + o.fixed_cidr);
  if (bip && fixed && (!bip->contains(fixed->first()) || !bip->contains(fixed->last())))
    return fail(Code::kInvalid, "fixed-cidr " + o.fixed_cidr + " is not inside bip " + o.bip);
  for (const auto& p : o.default_address_pools) {
    const auto base = parse_cidr(p.base);
    if (!base) return fail(Code::kInvalid, "invalid base pool \"" + p.base + "\": it must be an IPv4 CIDR");
    if (p.size < base->prefix || p.size > 30)
      return fail(Code::kInvalid,
                  fmt::format("invalid size {} for the address pool {}: it must be from {} to 30", p.size,
                              p.base, base->prefix));
  }
  return {};
}

Result<> check_defaults(DaemonOptions& o) {
  if (o.cgroup_parent.size() > 255 || o.cgroup_parent.contains(".."))
    return fail(Code::kInvalid, "invalid cgroup parent: " + o.cgroup_parent);
  o.cgroup_parent = slice_path(o.cgroup_parent);
  if (o.default_shm_size <= 0) return fail(Code::kInvalid, "default SHM size must be positive");
  for (auto& [name, limit] : o.default_ulimits) {
    if (!one_of(name, {"as", "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile",
                       "nproc", "rss", "rtprio", "rttime", "sigpending", "stack"}))
      return fail(Code::kInvalid, "invalid ulimit type: " + name);
    limit.name = name;
    if (limit.hard != -1 && (limit.soft > limit.hard || limit.soft == -1))
      return fail(Code::kInvalid, "ulimit soft limit must be less than or equal to hard limit: " + name);
  }
  TRYV(settle_runtimes(o));
  if (!one_of(o.default_ipc_mode, {"private", "shareable"}))
    return fail(Code::kInvalid, "IPC mode " + o.default_ipc_mode + " is not valid: use private or shareable");
  if (!one_of(o.default_cgroupns_mode, {"", "private", "host"}))
    return fail(Code::kInvalid, "default cgroup namespace mode (" + o.default_cgroupns_mode +
                                    ") is invalid; use \"host\" or \"private\"");
  const auto cdi = o.features.find("cdi");
  if (o.cdi_spec_dirs == std::vector<std::string>{""} || (cdi != o.features.end() && !cdi->second))
    o.cdi_spec_dirs.clear();
  if (o.cdi_spec_dirs.size() > 64)
    return fail(Code::kInvalid, "too many cdi-spec-dirs: at most 64 directories are supported");
  if (o.seccomp_profile.empty()) o.seccomp_profile = "builtin";
  TRYV(log_plan({o.log_driver, o.log_opts}));
  return {};
}

}  // namespace

Result<> check_options(DaemonOptions& o) {
  TRYV(check_hosts(o));
  TRYV(check_tls(o));
  TRYV(apply_bip6(o));
  TRYV(check_networks(o));
  warn_about_unmanaged_firewall(o);
  TRYV(check_defaults(o));
  std::map<std::string, std::string> labels;
  for (const auto& label : o.labels) {
    const size_t equals = label.find('=');
    if (equals == std::string::npos || equals == 0)
      return fail(Code::kInvalid, "bad attribute format: " + label);
    const auto [at, fresh] = labels.emplace(label.substr(0, equals), label.substr(equals + 1));
    if (!fresh && at->second != label.substr(equals + 1))
      return fail(Code::kInvalid, "conflict labels for " + at->first + "=" + at->second + " and " + label);
  }
  TRYV(parse_generic_resources(o.node_generic_resources));
  o.log_level = o.log_level.empty() ? "info" : lower(o.log_level);
  if (o.log_level == "trace") o.log_level = "debug";
  if (o.log_level == "warning") o.log_level = "warn";
  if (!one_of(o.log_level, {"debug", "info", "warn", "error", "fatal", "panic"}))
    return fail(Code::kInvalid, "invalid logging level: " + o.log_level);
  if (!one_of(o.log_format, {"text", "json"}))
    return fail(Code::kInvalid, "invalid log format: " + o.log_format);
  if (o.max_concurrent_downloads < 0)
    return fail(Code::kInvalid,
                "invalid max concurrent downloads: " + std::to_string(o.max_concurrent_downloads));
  if (o.max_concurrent_uploads < 0)
    return fail(Code::kInvalid,
                "invalid max concurrent uploads: " + std::to_string(o.max_concurrent_uploads));
  if (o.max_download_attempts < 0)
    return fail(Code::kInvalid, "invalid max download attempts: " + std::to_string(o.max_download_attempts));
  if (o.shutdown_timeout_seconds < -1)
    return fail(Code::kInvalid, "invalid shutdown timeout: " + std::to_string(o.shutdown_timeout_seconds));
  if (o.disk_watermark_percent < 1 || o.disk_watermark_percent > 100)
    return fail(Code::kInvalid, "invalid disk-watermark " + std::to_string(o.disk_watermark_percent) +
                                    ": it must be a percentage from 1 to 100");
  TRYV(check_registry_options(
      {.registry_mirrors = o.registry_mirrors, .insecure_registries = o.insecure_registries}));
  for (auto& mirror : o.registry_mirrors)
    if (!mirror.ends_with('/')) mirror += '/';
  for (const auto& path : {o.data_root, o.exec_root, o.pidfile})
    if (!path.empty() && !path.starts_with('/')) return fail(Code::kInvalid, "not an absolute path: " + path);
  if (o.data_root.empty() || o.exec_root.empty())
    return fail(Code::kInvalid, "data-root and exec-root cannot be empty");
  if (o.pidfile.empty()) o.pidfile = o.exec_root + "/panald.pid";
  return {};
}

}  // namespace panal
