// The checks of `panal doctor` that concern one host, as pure functions of collected facts.
//
// A fact that could not be collected keeps its default, which never causes a problem. A missing feature is a
// problem only if this node needs it.
#pragma once
#include <optional>
#include <set>

#include "base/host_tools.h"
#include "base/time.h"
#include "engine/disk/disk_warning.h"
#include "model/doctor_report.h"
#include "node/pending_join.h"

namespace panal {

struct KernelFacts {
  std::string release;
  std::set<std::string> missing_modules;  // features that the kernel neither has nor can load
  bool has_module_directory = true;       // /lib/modules/RELEASE
  bool has_mount_setattr = true;
  bool is_raspberry_pi = false;
  bool cgroup_v2 = true;
  std::set<std::string> missing_controllers;   // not available below /sys/fs/cgroup
  std::set<std::string> disabled_controllers;  // turned off on the kernel command line
  int64_t conntrack_count = 0;
  int64_t conntrack_max = 0;
};

// A file system other than the data root's, to which running containers can write.
struct MountedDiskFacts {
  std::string mount_point;
  DiskSpace space;
  std::set<std::string> containers = {};
};

struct StorageFacts {
  std::string data_root;
  std::string file_system;
  bool read_only = false;
  std::optional<DiskSpace> space;
  std::vector<DiskConsumer> consumers = {};  // empty unless the daemon has measured them
  std::vector<MountedDiskFacts> mounted_disks = {};
};

struct DnsServerFacts {
  std::string address;
  bool responds = false;
};

struct DnsFacts {
  std::vector<DnsServerFacts> servers;
  bool from_settings = false;  // the daemon's "dns" instead of /etc/resolv.conf
  bool is_offline = false;     // the host has no route to any of them, and no default route
};

struct HostRoute {
  std::string subnet, interface;
};

struct NetworkSubnet {
  std::string network, subnet;
  bool is_ingress = false;
};

struct Validity {
  WallTime issued, expires;
};

// The facts that only a running daemon has.
struct DaemonFacts {
  bool ip_forward = true;
  std::vector<HostRoute> routes;  // without those of Panal's own interfaces
  std::vector<NetworkSubnet> subnets;
  std::vector<std::pair<std::string, std::string>> firewall_problems;  // description, commands
  std::vector<std::string> port_conflicts;  // warnings about routing mesh ports that are already in use
  std::vector<std::string> unauthenticated_hosts;  // TCP addresses of the API that any client may use
  std::optional<Validity> api_certificate;
  std::string api_certificate_path;
  std::string metrics_error;
  bool docker_config_ignored = false;  // /etc/docker/daemon.json has settings that no daemon reads
  std::vector<Problem> docker_leftovers;
  bool is_purged_with_docker = false;  // The data root is in the directory of Docker's package.
  bool lacks_apparmor_parser = false;
  std::string selinux_context;       // of the process; empty unless SELinux is enforcing
  bool executable_replaced = false;  // panald was upgraded on disk, but not restarted
  bool starts_at_boot = true;
};

// This node's own view of its swarm.
struct MembershipFacts {
  std::string node_id;  // empty: not in a swarm
  std::string join_error;
  std::optional<PendingJoin> pending_join;
  bool is_locked = false;
  bool is_manager = false;
  bool is_connected = true;  // to the leader
  std::string connection_error;
  // Other nodes use the advertised address, and it is meant to be the host's own instead of a router's.
  bool needs_address = true;
  std::string address;
  bool has_address = true;    // on one of the host's interfaces
  std::string own_interface;  // set if the user gave an IP address that is on one of the daemon's interfaces
  std::optional<Validity> certificate;
  // The host's {interface, address} pairs. Set only if the user gave an IP address that is none of them.
  std::vector<std::pair<std::string, std::string>> other_addresses;
};

struct HostFacts {
  WallTime now;
  WallTime installed;  // the modification time of panald; a clock that is far behind it is wrong
  KernelFacts kernel;
  StorageFacts storage;
  std::optional<DnsFacts> dns;
  std::vector<std::string> missing_programs;
  std::map<std::string, std::string> outdated_programs;  // The values are messages.
  std::string program_selinux_context;  // of the file panald; empty unless SELinux is enforcing
  std::string selinux_execmem_setting;  // the BOOLEAN=VALUE that would allow execmem, if SELinux denies it
  std::string config_file, config_error;
  DaemonFacts daemon;
  MembershipFacts swarm;
  HostTools tools;
};

// Runs all checks. NodeInspector (monitor/node_inspector.h) and daemon/host_facts.h collect the facts.
std::vector<Problem> check_host(const HostFacts& facts);
std::vector<Problem> find_host_hints(const HostFacts& facts);

}  // namespace panal
