// A container's configuration and state. `Container` is the record that the daemon stores, and API responses
// are derived from it. Field names and defaults follow ContainerConfig, HostConfig and ContainerState in the
// Docker Engine API v1.51.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/record.h"
#include "base/time.h"
#include "model/endpoint.h"
#include "model/limits.h"

namespace panal {

// A list that distinguishes "unset", which inherits from the image, from "set to empty".
using OptStrings = std::optional<std::vector<std::string>>;

struct Empty {};

struct HealthConfig {
  std::vector<std::string> test;  // {} (inherit), {"NONE"}, {"CMD", ...} or {"CMD-SHELL", command}
  int64_t interval = 0, timeout = 0, start_period = 0, start_interval = 0;  // nanoseconds, 0 = default
  int retries = 0;
  bool operator==(const HealthConfig&) const = default;
};

struct ContainerConfig {
  PANAL_RECORD(ContainerConfig);
  std::string hostname, domainname, user, image, working_dir, stop_signal;
  bool attach_stdin = false, attach_stdout = false, attach_stderr = false, tty = false, open_stdin = false,
       stdin_once = false, network_disabled = false;
  std::vector<std::string> env;
  OptStrings cmd, entrypoint;
  std::vector<std::string> shell;     // from the image: the shell for shell-form commands
  std::vector<std::string> on_build;  // from the image: its ONBUILD triggers
  std::map<std::string, std::string> labels;
  std::map<std::string, Empty> volumes, exposed_ports;
  std::optional<HealthConfig> healthcheck;
  std::optional<int> stop_timeout;  // seconds
};

struct PortBinding {
  std::string host_ip, host_port;
};

struct RestartPolicy {
  std::string name;  // "", no, always, unless-stopped, on-failure
  int maximum_retry_count = 0;
};

// The options of a tmpfs mount. Each is a flag, such as "noexec", or a key and a value.
using TmpfsOptions = std::vector<std::vector<std::string>>;

// With the value "read" on a container or a service, the API socket in its containers can only read.
constexpr const char* kApiLabel = "panal.api";

struct Mount {  // a mount as the client requested it
  PANAL_RECORD(Mount);
  std::string type, source, target, consistency;  // bind, volume, tmpfs, image
  bool read_only = false;
  std::string propagation;
  bool non_recursive = false, create_mountpoint = false, ro_non_recursive = false, ro_force_recursive = false;
  bool no_copy = false;
  std::string subpath, image_subpath;  // The agent also sets `subpath` for a bind mount that it confines.
  std::map<std::string, std::string> volume_labels, driver_options;
  std::string driver_name;
  int64_t tmpfs_size_bytes = 0;
  int tmpfs_mode = 0;
  TmpfsOptions tmpfs_options;
  bool operator==(const Mount&) const;
};

struct LogConfig {
  std::string type;
  std::map<std::string, std::string> config;
  bool operator==(const LogConfig&) const = default;
};

struct HostConfig {
  PANAL_RECORD(HostConfig);
  std::vector<std::string> binds;
  std::string network_mode = "default";
  std::map<std::string, std::optional<std::vector<PortBinding>>> port_bindings;
  RestartPolicy restart_policy;
  bool auto_remove = false, privileged = false, publish_all_ports = false, readonly_rootfs = false;
  std::vector<Mount> mounts;
  std::vector<std::string> cap_add, cap_drop, dns, dns_options, dns_search, extra_hosts, group_add,
      security_opt;
  std::string pid_mode, ipc_mode, uts_mode, cgroupns_mode;
  std::map<std::string, std::string> tmpfs, sysctls;
  int64_t memory = 0, memory_swap = 0, memory_reservation = 0, nano_cpus = 0, cpu_shares = 0, cpu_period = 0,
          cpu_quota = 0;
  std::optional<int64_t> pids_limit, memory_swappiness;
  std::string cpuset_cpus, cpuset_mems;
  std::optional<bool> init, oom_kill_disable;
  std::vector<Ulimit> ulimits;
  std::vector<Device> devices;
  std::vector<DeviceRequest> device_requests;
  int64_t shm_size = 0;
  int oom_score_adj = 0;
  LogConfig log_config;
  std::vector<int> console_size;
  std::string runtime, container_id_file, isolation;
  OptStrings masked_paths, readonly_paths;
  std::vector<std::string> volumes_from, links, device_cgroup_rules;
  std::string userns_mode, cgroup_parent, volume_driver;
  std::map<std::string, std::string> annotations, storage_opt;
  BlkioLimits blkio;
  int64_t cpu_rt_period = 0, cpu_rt_runtime = 0;  // microseconds
};

// A mount as it was resolved when the container was created. The API calls it MountPoint.
struct MountPoint {
  std::string type, name, source, destination, driver, mode, propagation, subpath;
  bool rw = true;
  bool copy_up = false;  // populate a new volume from the image at the first start
  int64_t tmpfs_size_bytes = 0;
  int tmpfs_mode = 0;
  bool recursive = true;      // a bind mount includes its submounts
  bool ro_recursive = false;  // the submounts are read-only, too
  // For an image mount: the image whose root file system is mounted. Writes to it are discarded with the
  // container.
  std::string image_id;
  std::vector<std::string> layers;
};

struct HealthResult {
  WallTime start, end;
  int exit_code = 0;
  std::string output;
};

enum class Phase { kCreated, kRunning, kPaused, kRestarting, kRemoving, kExited, kDead };
std::string_view name_of(Phase);
bool from_name(std::string_view, Phase&);
// Whether the container has processes.
inline bool is_up(Phase phase) { return phase == Phase::kRunning || phase == Phase::kPaused; }
// Docker's State.Running, which is also true while the container waits to be restarted.
inline bool is_running(Phase phase) { return is_up(phase) || phase == Phase::kRestarting; }

// The state that the latest command requested. Only commands set it, never an exit, a timer or a host
// shutdown.
enum class DesiredState { kNone, kRunning, kStopped, kRestart, kRemoved };
std::string_view name_of(DesiredState);
bool from_name(std::string_view, DesiredState&);

using MountPointsByPath = std::map<std::string, std::vector<std::string>>;

struct ContainerState {
  Phase phase = Phase::kCreated;
  bool oom_killed = false;
  int pid = 0;
  uint64_t pid_start = 0;  // The start time of `pid` in clock ticks since boot, which detects PID reuse.
  std::string boot_id;     // the host's boot ID when this run started
  // Only part of the stored format. The runtime looks up conmon's PID itself.
  int conmon_pid = 0;
  // The cgroup of the latest or the upcoming run. Empty in records from older releases.
  std::string cgroup;
  // The host IDs of the container's root user in the latest run. 0 without a user namespace.
  uint32_t root_uid = 0, root_gid = 0;
  int exit_code = 0;
  // The host or the daemon ended this run, rather than a command or the process itself. The on-failure policy
  // treats that as a failure, but the restart does not increase `restart_count`.
  bool interrupted = false;
  // A starting daemon found this run ended without an exit status, as after a power cut.
  bool was_lost = false;
  // The host's mount points on the way to each path at which the latest run had data. It is empty outside
  // Compose, and in records from older releases.
  MountPointsByPath disks;
  std::string error;
  WallTime started_at, finished_at;
  std::string health;  // "", starting, healthy, unhealthy
  int health_failures = 0;
  std::vector<HealthResult> health_log;
};

struct Container {
  PANAL_RECORD(Container);
  // `image_ref` is the image as the create request named it. `path` is the executable that receives `args`.
  std::string id, name, image_id, image_ref, path;
  std::string image_index;  // the ID of the multi-platform image that `image_id` was selected from, if any
  std::vector<std::string> args;
  WallTime created;
  ContainerConfig config;
  HostConfig host;
  ContainerState state;
  std::vector<MountPoint> mounts;
  std::map<std::string, Endpoint> networks;  // by network name
  std::vector<PublishedPort> ports;          // while running
  std::vector<std::string> layers;           // chain IDs, lowest layer first
  // The effective hostname. It is config.hostname, or that of the container whose network this one shares.
  std::string hostname;
  int restart_count = 0;
  DesiredState desired_state = DesiredState::kNone;
  bool remove_volumes = false;     // the removal in progress includes anonymous volumes
  bool paused_for_commit = false;  // paused by `docker commit` while it copies
  bool left_none_network = false;  // created on the "none" network and disconnected from it since
  // The container runs a swarm task. Its task and service labels are trusted only if this is set.
  bool managed_by_swarm = false;
  bool is_build_step = false;  // runs a build step, and never outlives the daemon
  // Runs HAProxy or keepalived. It has no image, the daemon manages it, and lists of containers omit it.
  bool is_system = false;
};

// Infers the desired state of a record from a release that did not store one. In those releases, a start did
// not clear the stopped-by-user flag.
DesiredState infer_desired_state(const Container& container, bool stopped_by_user);

// Returns the effective network mode. NetworkDisabled overrides the HostConfig.
inline std::string_view network_mode(const Container& container) {
  return container.config.network_disabled ? "none" : std::string_view(container.host.network_mode);
}

// Whether the container is isolated in its own network namespace and cannot be connected to a network.
inline bool is_on_none_network(const Container& container) {
  return network_mode(container) == "none" && !container.left_none_network;
}

// While Compose replaces a container, one of the two has a short ID and an underscore before its name. This
// returns the name without them.
std::string lasting_compose_name(const std::string& name);

}  // namespace panal
