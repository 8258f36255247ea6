// The daemon's configuration, merged from flags and the configuration file under dockerd's names. A setting
// may be given in either place, but not in both. An unsupported setting causes a warning or an error (see
// unsupported.h), and is never ignored silently.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "base/log.h"
#include "base/result.h"
#include "daemon/config/runtimes.h"
#include "model/container.h"
#include "model/named_runtime.h"

namespace panal {

inline constexpr const char* kDefaultDataRoot = "/var/lib/panal";

struct AddressPool {
  std::string base;
  int size = 0;
};

struct DaemonOptions {
  // API listeners
  std::vector<std::string> hosts;  // "unix:///path", "tcp://address:port", "fd://"
  std::string group = "docker";
  bool tls = false, tlsverify = false, allow_plain_tcp = false;
  std::string tlscacert, tlscert, tlskey;
  // Node
  std::string data_root = kDefaultDataRoot, exec_root = "/run/panal", pidfile, node_name;
  std::optional<bool> docker_mounts;  // unset: only with the default data root
  std::vector<std::string> labels, node_generic_resources;
  bool debug = false, live_restore = true, experimental = false, history = true;
  int shutdown_timeout_seconds = 15;
  // The disk usage at which the node removes unused images that it fetched for tasks. 100 disables that.
  int disk_watermark_percent = 85;
  std::string swarm_transport = "plain";  // only the default for a swarm that this node creates
  int64_t volume_rate = 0;   // limits cluster volume transfers, in bytes per second; 0: unlimited
  std::string metrics_addr;  // "IP:PORT"; empty: off
  std::string users_addr = ":2376";
  std::string log_level = "info", log_format = "text";
  // What the node offers to services. The device lists hold paths and CDI names, which may have wildcards.
  std::vector<std::string> service_devices, service_shared_devices, service_device_cgroup_rules;
  bool service_privileged = false;
  // Registries
  std::vector<std::string> registry_mirrors, insecure_registries;
  int max_concurrent_downloads = 3, max_concurrent_uploads = 5, max_download_attempts = 5;
  // Defaults for containers
  std::string log_driver = "json-file";
  std::map<std::string, std::string> log_opts;
  bool limit_logs = false;  // normalize_options() adds the limits to `log_opts`.
  std::vector<std::string> dns, dns_opts, dns_search;
  std::map<std::string, Ulimit> default_ulimits;
  int64_t default_shm_size = 64 << 20;
  std::map<std::string, RuntimeSetting> runtimes;
  NamedRuntimes runtime_programs;  // the usable entries of `runtimes`
  std::string default_runtime = "runc", seccomp_profile = "builtin", default_ipc_mode = "private",
              default_cgroupns_mode;
  bool init = false, no_new_privileges = false;
  std::vector<std::string> cdi_spec_dirs = {"/etc/cdi", "/var/run/cdi"};
  std::string userns_remap;  // "default", USER[:GROUP] or UID[:GID]
  // Networks
  std::vector<AddressPool> default_address_pools;  // empty: Docker's pools
  std::string bridge;                              // "none" disables the default bridge
  std::string bip, fixed_cidr, ip = "0.0.0.0";
  int mtu = 1500;
  bool icc = true, ip_masq = true, ipv6 = false, allow_direct_routing = false;
  bool iptables = true, ip6tables = true, ip_forward = true, ip_forward_no_drop = false;
  std::string bip6, fixed_cidr_v6;
  std::map<std::string, std::map<std::string, std::string>> default_network_opts;  // keyed by driver
  std::vector<std::string> host_gateway_ips;
  std::string cgroup_parent;
  // Proxies for the daemon's own requests. An empty value falls back to the environment.
  std::string http_proxy, https_proxy, no_proxy;

  // This invocation
  std::string config_file = "/etc/panal/daemon.json";
  bool is_config_file_explicit = false, validate = false, help = false, version = false;
  bool remove_firewall_rules = false;  // removes the rules of a stopped daemon, and exits
  std::string flags_json;  // The flags as a JSON object. A reload merges them with the file again.
  std::map<std::string, bool> features;
  std::vector<std::string> warnings;  // about settings that have no effect

  log::Level level() const;
};

// Parses the flags, merges them with the configuration file and validates the result. With --help or
// --version, it parses only the flags.
Result<DaemonOptions> parse_options(const std::vector<std::string>& args);
// Merges the original flags with the current configuration file. The caller applies the reloadable settings.
Result<DaemonOptions> reread_options(const DaemonOptions& current);
// Validates the options and fills in derived defaults. It is defined in validation.cc.
Result<> normalize_options(DaemonOptions& options);
// Parses the value of a setting such as metrics-addr, whose host may be an IP address, a name or empty.
Result<HostPort> parse_listen_address(const std::string& setting, const std::string& text);

}  // namespace panal
