// panald's settings: flags and the configuration file, with dockerd's names where it has them. What Panal
// does not do is told or refused (foreign.h), never silently ignored. A setting stands in one of
// both places, not in two.
#pragma once
#include <map>
#include <string>
#include <vector>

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
  // what it listens on
  std::vector<std::string> hosts;  // "unix:///path", "tcp://address:port", "fd://"
  std::string group = "docker";
  bool tls = false, tlsverify = false, allow_plain_tcp = false;
  std::string tlscacert, tlscert, tlskey;
  // the node
  std::string data_root = kDefaultDataRoot, exec_root = "/run/panal", pidfile, node_name;
  std::optional<bool> docker_mounts;  // unset: only with the default data root
  std::vector<std::string> labels, node_generic_resources;
  bool debug = false, live_restore = true, experimental = false;
  int shutdown_timeout_seconds = 15;
  int disk_watermark_percent = 85;
  std::string metrics_addr;  // "IP:PORT"; empty: off
  std::string log_level = "info", log_format = "text";
  // images (registry)
  std::vector<std::string> registry_mirrors, insecure_registries;
  int max_concurrent_downloads = 3, max_concurrent_uploads = 5, max_download_attempts = 5;
  // what a container gets that names nothing else
  std::string log_driver = "json-file";
  std::map<std::string, std::string> log_opts;
  std::vector<std::string> dns, dns_opts, dns_search;
  std::map<std::string, Ulimit> default_ulimits;
  int64_t default_shm_size = 64 << 20;
  std::map<std::string, RuntimeSetting> runtimes;
  NamedRuntimes runtime_programs;  // which of them can run containers
  std::string default_runtime = "runc", seccomp_profile = "builtin", default_ipc_mode = "private",
              default_cgroupns_mode;
  bool init = false, no_new_privileges = false;
  std::vector<std::string> cdi_spec_dirs = {"/etc/cdi", "/var/run/cdi"};
  std::string userns_remap;  // "default", "USER", "USER:GROUP", numbers
  // networks
  std::vector<AddressPool> default_address_pools;  // empty: Docker's
  std::string bridge;                              // "none": there is no default network
  std::string bip, fixed_cidr, ip = "0.0.0.0";
  int mtu = 1500;
  bool icc = true, ip_masq = true, ipv6 = false;
  bool iptables = true, ip6tables = true, ip_forward = true, ip_forward_no_drop = false;
  std::string bip6, fixed_cidr_v6;
  std::map<std::string, std::map<std::string, std::string>> default_network_opts;  // by driver
  std::vector<std::string> host_gateway_ips;
  std::string cgroup_parent;
  // of the daemon's own requests; empty: as the environment says
  std::string http_proxy, https_proxy, no_proxy;

  // of this call
  std::string config_file = "/etc/panal/daemon.json";
  bool is_config_file_explicit = false, validate = false, help = false, version = false;
  bool remove_firewall_rules = false;
  std::string flags_json;  // what was given as flags, as JSON: a reload reads the file again beside them
  std::map<std::string, bool> features;
  std::vector<std::string> warnings;  // what of Docker's settings has no effect

  log::Level level() const;
};

Result<DaemonOptions> parse_options(const std::vector<std::string>& args);
/// The same flags with the file as it is now; the caller takes what may change while the daemon runs.
Result<DaemonOptions> reread_options(const DaemonOptions& current);
/// Refuses what cannot be and fills in what follows from the rest.
Result<> validate_options(DaemonOptions& options);

}  // namespace panal
