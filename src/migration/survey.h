// What a host has besides the objects of its engine: files, mounts, units, jobs, firewall rules and bridges.
// survey_reader.h reads it, and plan.h decides from it.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace panal::migration {

struct HostPath {
  std::string kind, name;  // of the object that uses it
  std::string path;
  bool is_writable = true;
  bool is_device = false;               // of a volume, rather than the source of a bind mount
  std::vector<std::string> trace = {};  // the result of trace_path_into()
  bool exists = true;
};

struct UnitDirective {
  std::string file, key, value;
};

// A systemd unit that depends on Docker's, or that runs its client.
struct HostUnit {
  std::string name;
  bool is_active = false, is_enabled = false;
  bool stops_with_docker = false;    // Requires= or PartOf=
  bool needs_active_docker = false;  // BindsTo= or Requisite=
  bool requires_docker_socket = false;
  bool has_stop_command = false;
  bool is_attached = false;  // Its process ends when its containers stop.
  int64_t main_pid = 0;
};

// A crontab, a unit, a hook or a script.
struct HostJob {
  std::string file;
  bool uses_docker_unit = false;     // It controls that unit or its socket, or asks for their state.
  std::set<std::string> paths = {};  // those that it names, as absolute ones
};

// A file that restores Docker's chains at boot.
struct SavedRules {
  std::string file;
  bool is_nftables = false;
};

struct HostBridge {
  std::string name;
  bool was_adopted = false;  // It existed before Docker's network.
  std::set<std::string> foreign_members = {};
};

// A container that works, and must do so again under the other engine.
struct Expectation {
  std::string id, name;
  bool is_healthy = false;
  std::vector<int64_t> ports = {};            // its published TCP ports on which it listens
  std::vector<int64_t> answering_ports = {};  // those of them that accept a connection from the host
};

// What has changed since a running container started, so that it would not start again as it is.
struct StartFault {
  enum class Cause {
    kMissingPath,
    kOtherPath,     // What the container has mounted is elsewhere now.
    kReplacedPath,  // What it has mounted was deleted, as when an editor saves a file.
    kMissingDevice,
    kMissingContainer,
    kStoppedContainer,
  };
  std::string kind, name;  // of the container, or of its service
  Cause cause = Cause::kMissingPath;
  std::string subject;  // the path, or the other container
};

struct HostSurvey {
  std::string docker_root, docker_volumes, data_root;  // real paths
  bool has_views = false;
  std::set<std::string> volumes;  // those whose data moves
  std::vector<HostPath> paths;
  std::vector<StartFault> start_faults;
  std::set<std::string> mount_points;   // in both roots, now or after a boot
  std::set<std::string> mount_sources;  // the paths that are mounted at boot
  std::set<std::string> unmounted;      // the mount points in fstab and in mount units that are not in use
  std::vector<HostUnit> units;
  std::vector<HostBridge> bridges;
  std::set<std::string> interfaces;

  // The rest is read only while Docker serves.
  std::vector<std::string> foreign_files;  // in Docker's root
  std::vector<UnitDirective> docker_directives, panal_directives;
  std::vector<HostJob> jobs;
  std::vector<SavedRules> saved_rules;
  std::vector<std::string> filter_rules;    // the lines of iptables-save that name a default bridge
  std::vector<std::string> nftables_rules;  // the same for nft, each after its table and chain
  bool does_docker_start_at_boot = true;
  bool has_iptables = true, has_ip6tables = true;  // the settings
  // The containers and services that publish a port to other machines, and those of them that have IPv6.
  std::vector<std::string> publishers, ipv6_publishers;
};

}  // namespace panal::migration
