#include "daemon/config/setting_table.h"

#include <algorithm>

#include "daemon/config/unsupported.h"

namespace panal {
namespace {

struct SettingDescription {
  const char* key;
  const char* flag;
  char shorthand;
  SettingKind kind;
  const char *value_name, *help;
};
constexpr SettingDescription kSettings[] = {
    {"hosts", "host", 'H', SettingKind::kList, "list",
     "Address that the API listens on: unix://PATH, tcp://IP:PORT or fd:// (default "
     "\"unix:///var/run/panal.sock\")"},
    {"group", "group", 'G', SettingKind::kString, "string",
     "Group that may use the Unix socket (default \"docker\")"},
    {"tls", "tls", 0, SettingKind::kBool, "",
     "Serve the API over TLS on TCP addresses; implied by --tlsverify (default false)"},
    {"tlsverify", "tlsverify", 0, SettingKind::kBool, "",
     "Serve the API over TLS and require a client certificate (default false)"},
    {"tlscacert", "tlscacert", 0, SettingKind::kString, "string",
     "Path of the CA certificate that signs client certificates (default \"~/.docker/ca.pem\")"},
    {"tlscert", "tlscert", 0, SettingKind::kString, "string",
     "Path of the API's TLS certificate (default \"~/.docker/cert.pem\")"},
    {"tlskey", "tlskey", 0, SettingKind::kString, "string",
     "Path of the API's TLS private key (default \"~/.docker/key.pem\")"},
    {"allow-plain-tcp", "allow-plain-tcp", 0, SettingKind::kBool, "",
     "Allow the API on tcp:// without TLS, which gives every client root access (default false)"},
    {"data-root", "data-root", 0, SettingKind::kString, "string",
     "Directory for images, containers, volumes and swarm state (default \"/var/lib/panal\")"},
    {"docker-mounts", "docker-mounts", 0, SettingKind::kBool, "",
     "Mount volumes and logs read-only under /var/lib/docker unless Docker is installed (default true with "
     "the default data root)"},
    {"exec-root", "exec-root", 0, SettingKind::kString, "string",
     "Directory for runtime state (default \"/run/panal\")"},
    {"pidfile", "pidfile", 'p', SettingKind::kString, "string",
     "Path of the daemon's PID file (default: panald.pid in the exec root)"},
    {"node-name", "node-name", 0, SettingKind::kString, "string",
     "Name of this node (default: the hostname)"},
    {"labels", "label", 0, SettingKind::kList, "list",
     "Engine label for placement constraints, as KEY=VALUE"},
    {"node-generic-resources", "node-generic-resource", 0, SettingKind::kList, "list",
     "Resource that services can reserve on this node, as KIND=NAME or KIND=COUNT"},
    {"service-devices", "service-device", 0, SettingKind::kList, "list",
     "Device that services may use, one task at a time, as a path or a CDI name with optional wildcards"},
    {"service-shared-devices", "service-shared-device", 0, SettingKind::kList, "list",
     "Device that any number of service tasks may use at once, as a path or a CDI name with optional "
     "wildcards"},
    {"service-device-cgroup-rules", "service-device-cgroup-rule", 0, SettingKind::kList, "list",
     "Device cgroup rule that services may add, such as \"c 188:* rwm\""},
    {"service-privileged", "service-privileged", 0, SettingKind::kBool, "",
     "Allow services to run privileged tasks, which have root access to this node (default false)"},
    {"debug", "debug", 'D', SettingKind::kBool, "", "Enable debug logging (default false)"},
    {"experimental", "experimental", 0, SettingKind::kBool, "",
     "Report experimental features as enabled, so that clients offer build --squash (default false)"},
    {"log-level", "log-level", 'l', SettingKind::kString, "string",
     "Level of the daemon's log: \"debug\", \"info\", \"warn\", \"error\" or \"fatal\" (default \"info\")"},
    {"log-format", "log-format", 0, SettingKind::kString, "string",
     "Format of the daemon's log: \"text\" or \"json\" (default \"text\")"},
    {"history", "history", 0, SettingKind::kBool, "",
     "Keep past events, usage and the logs of replaced containers on this node (default true)"},
    {"metrics-addr", "metrics-addr", 0, SettingKind::kString, "string",
     "Address on which to serve Prometheus metrics without authentication, as IP:PORT (default: off)"},
    {"users-addr", "users-addr", 0, SettingKind::kString, "string",
     "Address on which to serve users over TLS while there are any, as IP:PORT (default \":2376\")"},
    {"live-restore", "live-restore", 0, SettingKind::kBool, "",
     "Keep containers running when the daemon stops (default true)"},
    {"shutdown-timeout", "shutdown-timeout", 0, SettingKind::kNumber, "int",
     "Seconds to wait for containers to exit when the daemon stops them (default 15)"},
    {"disk-watermark", "disk-watermark", 0, SettingKind::kNumber, "int",
     "Disk usage in percent at which unused images that the swarm fetched are removed; 100 turns this off "
     "(default 85)"},
    {"volume-rate", "volume-rate", 0, SettingKind::kString, "bytes",
     "Bytes per second at which this node may send cluster volumes, and likewise receive them, such as 10m "
     "(default: unlimited)"},
    {"swarm-transport", "swarm-transport", 0, SettingKind::kString, "string",
     "Transport of a swarm that this node creates, unless the request names one: plain or wireguard (default "
     "\"plain\")"},
    {"registry-mirrors", "registry-mirror", 0, SettingKind::kList, "list",
     "URL of a mirror to try before Docker Hub"},
    {"insecure-registries", "insecure-registry", 0, SettingKind::kList, "list",
     "Registry that may use HTTP or an unverified certificate, as HOST[:PORT] or CIDR"},
    {"max-concurrent-downloads", "max-concurrent-downloads", 0, SettingKind::kNumber, "int",
     "Maximum number of layers that one pull downloads at a time (default 3)"},
    {"max-concurrent-uploads", "max-concurrent-uploads", 0, SettingKind::kNumber, "int",
     "Maximum number of layers that one push uploads at a time (default 5)"},
    {"max-download-attempts", "max-download-attempts", 0, SettingKind::kNumber, "int",
     "Maximum number of attempts to download a layer (default 5)"},
    {"log-driver", "log-driver", 0, SettingKind::kString, "string",
     "Default log driver for containers (default \"json-file\")"},
    {"log-opts", "log-opt", 0, SettingKind::kMap, "map",
     "Default log driver option for containers, as KEY=VALUE"},
    {"limit-logs", "limit-logs", 0, SettingKind::kBool, "",
     "Keep three log files of 10 MB for each new container, if the default log driver is json-file and has "
     "no max-size (default false)"},
    {"dns", "dns", 0, SettingKind::kList, "list",
     "IP address of a DNS server for containers (default: the host's servers)"},
    {"dns-opts", "dns-opt", 0, SettingKind::kList, "list",
     "DNS resolver option for containers, such as ndots:1 (default: the host's options)"},
    {"dns-search", "dns-search", 0, SettingKind::kList, "list",
     "DNS search domain for containers (default: the host's domains)"},
    {"default-ulimits", "default-ulimit", 0, SettingKind::kUlimits, "ulimit",
     "Default ulimit for containers, as NAME=SOFT[:HARD]"},
    {"default-shm-size", "default-shm-size", 0, SettingKind::kString, "bytes",
     "Default size of /dev/shm in containers, such as 128m (default 64MiB)"},
    {"runtimes", "add-runtime", 0, SettingKind::kMap, "map",
     "Register an OCI runtime for --runtime, as NAME=PATH"},
    {"default-runtime", "default-runtime", 0, SettingKind::kString, "string",
     "Default OCI runtime for containers (default \"runc\", which runs crun)"},
    {"default-ipc-mode", "default-ipc-mode", 0, SettingKind::kString, "string",
     "Default IPC mode for containers: \"private\" or \"shareable\" (default \"private\")"},
    {"default-cgroupns-mode", "default-cgroupns-mode", 0, SettingKind::kString, "string",
     "Default cgroup namespace mode for containers: \"private\" or \"host\" (default \"private\" on cgroup "
     "v2, \"host\" on v1)"},
    {"init", "init", 0, SettingKind::kBool, "",
     "Run an init process in containers to forward signals and reap processes (default false)"},
    {"seccomp-profile", "seccomp-profile", 0, SettingKind::kString, "string",
     "Default seccomp profile for containers: \"builtin\", \"unconfined\" or a path (default \"builtin\")"},
    {"userns-remap", "userns-remap", 0, SettingKind::kString, "user",
     "Map container users to the subordinate IDs of USER[:GROUP], UID[:GID] or \"default\", which is "
     "dockremap (default: no mapping)"},
    {"cdi-spec-dirs", "cdi-spec-dir", 0, SettingKind::kList, "list",
     "Directory with CDI device specifications; \"\" disables CDI (default /etc/cdi, /var/run/cdi)"},
    {"no-new-privileges", "no-new-privileges", 0, SettingKind::kBool, "",
     "Prevent processes in new containers from gaining privileges (default false)"},
    {"default-address-pools", "default-address-pool", 0, SettingKind::kPools, "pool",
     "Address pool for the subnets of local networks, as base=CIDR,size=BITS (default: Docker's pools)"},
    {"bridge", "bridge", 'b', SettingKind::kString, "string",
     "Set to \"none\" to disable the default bridge network; no other value is supported"},
    {"bip", "bip", 0, SettingKind::kString, "string",
     "IPv4 address of the default bridge in CIDR notation (default: from the address pools)"},
    {"bip6", "bip6", 0, SettingKind::kString, "string",
     "IPv6 subnet of the default bridge in CIDR notation; the bridge takes its first address"},
    {"fixed-cidr", "fixed-cidr", 0, SettingKind::kString, "string",
     "IPv4 range for containers on the default bridge in CIDR notation (default: its whole subnet)"},
    {"mtu", "mtu", 0, SettingKind::kNumber, "int", "MTU of the default bridge in bytes (default 1500)"},
    {"icc", "icc", 0, SettingKind::kBool, "",
     "Allow traffic between containers on the default bridge (default true)"},
    {"ip", "ip", 0, SettingKind::kString, "ip",
     "Host address on which the default bridge publishes ports (default 0.0.0.0)"},
    {"ip-masq", "ip-masq", 0, SettingKind::kBool, "",
     "Masquerade outbound traffic from the default bridge (default true)"},
    {"iptables", "iptables", 0, SettingKind::kBool, "",
     "Allow container and swarm traffic in iptables and firewalld (default true)"},
    {"ip6tables", "ip6tables", 0, SettingKind::kBool, "",
     "Allow container and swarm traffic in ip6tables (default true)"},
    {"ip-forward", "ip-forward", 0, SettingKind::kBool, "",
     "Enable IP forwarding on the host (default true)"},
    {"ip-forward-no-drop", "ip-forward-no-drop", 0, SettingKind::kBool, "",
     "Do not drop other forwarded traffic after enabling IP forwarding (default false)"},
    {"allow-direct-routing", "allow-direct-routing", 0, SettingKind::kBool, "",
     "Let other hosts reach published ports at the container's own address (default false)"},
    {"ipv6", "ipv6", 0, SettingKind::kBool, "", "Enable IPv6 on the default bridge (default false)"},
    {"fixed-cidr-v6", "fixed-cidr-v6", 0, SettingKind::kString, "string",
     "IPv6 subnet of the default bridge in CIDR notation (default: chosen automatically)"},
    {"default-network-opts", "default-network-opt", 0, SettingKind::kDriverOptions, "mapmap",
     "Default driver option for new networks, as DRIVER=KEY=VALUE"},
    {"host-gateway-ips", "host-gateway-ip", 0, SettingKind::kList, "list",
     "IP address that host-gateway resolves to in --add-host (default: the default bridge's addresses)"},
    {"cgroup-parent", "cgroup-parent", 0, SettingKind::kString, "string",
     "Parent cgroup for containers (default \"/panal\")"},
    {"http-proxy", "http-proxy", 0, SettingKind::kString, "string",
     "Proxy URL for the daemon's HTTP requests (default: $HTTP_PROXY)"},
    {"https-proxy", "https-proxy", 0, SettingKind::kString, "string",
     "Proxy URL for the daemon's HTTPS requests, such as image pulls (default: $HTTPS_PROXY)"},
    {"no-proxy", "no-proxy", 0, SettingKind::kString, "string",
     "Comma-separated hosts that the daemon contacts without a proxy (default: $NO_PROXY)"},
    {"features", "feature", 0, SettingKind::kBoolMap, "map",
     "Enable or disable a feature, as NAME or NAME=false; only buildkit and cdi have an effect"},
};

std::optional<Setting> find_setting(const std::function<bool(const Setting&)>& predicate) {
  for (const auto& entry : kSettings)
    if (const Setting setting{entry.key, entry.flag, entry.shorthand, entry.kind}; predicate(setting))
      return setting;
  for (const auto& entry : unsupported_settings())
    if (const Setting setting{entry.key, entry.flag, entry.shorthand, entry.kind}; predicate(setting))
      return setting;
  return std::nullopt;
}

}  // namespace

std::optional<Setting> find_setting_by_key(std::string_view key) {
  return find_setting([&](const Setting& entry) { return key == entry.key; });
}

std::optional<Setting> find_setting_by_flag(std::string_view flag) {
  return find_setting([&](const Setting& entry) {
    if (flag.starts_with("--")) return entry.flag[0] && flag.substr(2) == entry.flag;
    return entry.shorthand && flag.size() == 2 && flag[0] == '-' && flag[1] == entry.shorthand;
  });
}

std::string options_help() {
  std::string out =
      "Usage: panal daemon [OPTIONS]\n\nRun the Panal daemon, which manages containers and this node's swarm "
      "membership.\n"
      "Settings can also be given in the configuration file, with the same keys as for dockerd.\n\nOptions:\n"
      "      --config-file string            Path of the configuration file (default "
      "\"/etc/panal/daemon.json\")\n"
      "      --diagnose                      Check this host, print the problems as JSON and exit; used by "
      "panal doctor\n"
      "      --remove-firewall-rules         Remove Panal's firewall rules and exit; the daemon must be "
      "stopped\n"
      "      --validate                      Validate the configuration and exit\n"
      "  -v, --version                       Print the version and exit\n";
  for (const auto& entry : kSettings) {
    if (!entry.flag[0]) continue;
    std::string line = (entry.shorthand ? std::string("  -") + entry.shorthand + ", --" : "      --") +
                       entry.flag + (entry.value_name[0] ? std::string(" ") + entry.value_name : "");
    // Pads the flag to 38 columns, which aligns its help with the lines above.
    line.resize(std::max<size_t>(line.size() + 1, 38), ' ');
    out += line + entry.help + "\n";
  }
  return out;
}

}  // namespace panal
