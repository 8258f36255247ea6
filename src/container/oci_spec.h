// Translates a container into the configuration of an OCI runtime (runtime-spec config.md), with Docker's
// isolation defaults. The caller gathers all facts about the host in OciInputs, so these functions do no I/O.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "container/devices/cdi.h"
#include "container/devices/devices.h"
#include "container/signals.h"
#include "model/container.h"
#include "model/id_map.h"

namespace panal {

struct ResolvedUser {
  uint32_t uid = 0, gid = 0;
  std::vector<uint32_t> groups;
  std::string home = "/";
};

// Resolves "", "name", "uid", "name:group" or "uid:gid" against the contents of the image's /etc/passwd and
// /etc/group. The error messages are Docker's. `extra_groups` are the values of --group-add. user.cc has the
// implementation.
Result<ResolvedUser> resolve_user(const std::string& user, const std::vector<std::string>& extra_groups,
                                  const std::string& passwd, const std::string& group);

struct OciInputs {
  std::string rootfs, network_ns, hosts_file, hostname_file, resolv_file;
  std::string shm_source;  // bound at /dev/shm; empty for a new tmpfs
  ResolvedUser user;
  std::vector<std::string> daemon_capabilities;  // a container cannot get others
  // A namespace to join ("/proc/N/ns/..."), "host", or empty for a new one.
  std::string pid_ns, ipc_ns, uts_ns;
  bool cgroup_v2 = false;
  std::string seccomp;                // "linux.seccomp"; empty for no filter
  std::string init_path;              // docker-init or tini, for --init
  std::string cgroup;                 // "/panal/ID"
  std::string apparmor;               // the profile; empty for none
  std::string user_ns;                // the namespace file; empty for the host's
  IdMap ids;                          // the ID map of `user_ns`
  std::vector<MountPoint> submounts;  // extra bind mounts that a user namespace requires
  bool mount_mqueue = true;           // at /dev/mqueue
  std::vector<DeviceNode> devices;    // in addition to the default devices
  DeviceNumbers block_devices;        // for the block I/O limits
  OciEdits edits;                     // from device requests; their nodes are in `devices`
  // Variables that are not in the container's record: those of its links, and the secrets of a build step.
  std::vector<std::string> extra_env;

  // For each mount with a subpath, maps its destination to the path that is bound instead of its source.
  std::map<std::string, std::string> source_overrides;
  // Maps a mount destination to the flags of its source's mount: "ro", "nosuid", "nodev" and "noexec". crun
  // 1.8 sets only the listed flags on a bind mount, and a read-only host mount must not become writable.
  std::map<std::string, std::vector<std::string>> source_flags;
};

// The paths that are hidden or read-only in a container by default.
std::vector<std::string> default_masked_paths();
std::vector<std::string> default_readonly_paths();

// Appends "NAME=value" to `env`. If NAME is already set, `replace` decides which entry stays.
void set_env(std::vector<std::string>& env, const std::string& entry, bool replace);
// Returns the value of NAME in a list of "NAME=value" entries.
std::optional<std::string> env_value(const std::vector<std::string>& env, const std::string& name);
// Returns the environment of a process: Docker's defaults for PATH, HOSTNAME, TERM and HOME, followed by
// `extra_env`. The container's variables, which already include the image's, override both, and one without
// "=" unsets its name.
std::vector<std::string> process_env(const Container& c, const ResolvedUser& user,
                                     const std::vector<std::string>& extra_env = {}, bool tty = false);
bool is_known_capability(const std::string& name);
bool is_default_capability(const std::string& name);
// Applies --privileged, --cap-add and --cap-drop to Docker's default capabilities. The result contains only
// capabilities that the daemon has.
std::vector<std::string> capability_set(const HostConfig& host,
                                        const std::vector<std::string>& daemon_capabilities);
// Returns the content of the bundle's config.json.
std::string oci_config(const Container& c, const OciInputs& inputs);

struct ExecConfig {
  std::vector<std::string> cmd, env;
  std::string user, working_dir;
  bool tty = false, privileged = false;
};
// Returns the OCI "process" object of an exec as JSON. `rows` is 0 if the terminal size is unknown.
std::string oci_process(const Container& c, const ExecConfig& exec, const ResolvedUser& user,
                        const std::vector<std::string>& daemon_capabilities, int rows, int columns,
                        const std::vector<std::string>& extra_env = {}, const std::string& apparmor = {});

}  // namespace panal
