#include "sys/crun/cgroups.h"

#include <unistd.h>

#include <cerrno>

#include "base/check.h"
#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"

namespace panal {

// Moving a process into a cgroup waits for an RCU grace period (cgroup_threadgroup_rwsem), which takes a
// third of a container's start. Further moves are fast for about as long again, so the daemon moves itself
// into its current cgroup while the runtime is still loading.
void prepare_cgroup_migration() {
  for (const auto& line : split(read_file("/proc/self/cgroup", 65536).value_or(""), '\n')) {
    const auto fields = split(line, ':');  // 4:memory:/path, 1:name=systemd:/path, 0::/path
    if (fields.size() != 3) continue;
    const std::string name = fields[1].starts_with("name=") ? fields[1].substr(5) : fields[1];
    // PID 0 means the writer itself. A move in any one hierarchy is enough.
    if (write_file("/sys/fs/cgroup/" + name + fields[2] + "/cgroup.procs", "0")) return;
  }
}

// With cgroup v2 (unified), all files are in one directory. With v1, each controller has its own hierarchy,
// and a controller in which the cgroup does not exist has no limit to remove.
Result<> remove_limits(const std::string& cgroup, bool pids, bool cpu_quota, const std::string& cgroup_root) {
  const bool unified = exists(cgroup_root + cgroup + "/cgroup.procs");
  const auto write = [&](const char* controller, const char* file, const char* value) {
    const std::string dir = cgroup_root + (unified ? "" : std::string("/") + controller) + cgroup;
    return exists(dir) ? write_file(dir + "/" + file, value) : Result<>{};
  };
  if (pids) TRYV(write("pids", "pids.max", "max"));
  if (cpu_quota) TRYV(unified ? write("cpu", "cpu.max", "max") : write("cpu", "cpu.cfs_quota_us", "-1"));
  return {};
}

// The file in v1, where 0 removes a limit, and the file and value in v2.
struct DeviceFiles {
  const char *v1, *v2, *unlimited;
};
static DeviceFiles device_files(DeviceLimit::Kind kind) {
  using enum DeviceLimit::Kind;
  switch (kind) {
    case kWeight:
      return {"blkio.weight_device", "io.bfq.weight", "default"};
    case kReadBps:
      return {"blkio.throttle.read_bps_device", "io.max", "rbps=max"};
    case kWriteBps:
      return {"blkio.throttle.write_bps_device", "io.max", "wbps=max"};
    case kReadIops:
      return {"blkio.throttle.read_iops_device", "io.max", "riops=max"};
    case kWriteIops:
      return {"blkio.throttle.write_iops_device", "io.max", "wiops=max"};
  }
  CHECK(false);
}

Result<> remove_device_limits(const std::string& cgroup, const std::vector<DeviceLimit>& limits,
                              const std::string& cgroup_root) {
  const bool unified = exists(cgroup_root + cgroup + "/cgroup.procs");
  for (const auto& limit : limits) {
    const DeviceFiles files = device_files(limit.kind);
    const std::string file =
        unified ? cgroup_root + cgroup + "/" + files.v2 : cgroup_root + "/blkio" + cgroup + "/" + files.v1;
    const std::string device = std::to_string(limit.major) + ":" + std::to_string(limit.minor) + " ";
    if (exists(file)) TRYV(write_file(file, device + (unified ? files.unlimited : "0")));
  }
  return {};
}

// Returns whether the process still exists. `started` is its start time in field 22 of /proc/PID/stat, which
// differs for a process that has reused the PID.
static bool is_alive(int64_t pid, int64_t started) {
  const auto stat = read_file("/proc/" + std::to_string(pid) + "/stat", 4096);
  const size_t close = stat ? stat->rfind(')') : std::string::npos;
  if (close == std::string::npos) return false;
  // The command name may contain spaces, so the split starts after it, at field 3.
  const auto fields = split(std::string_view(*stat).substr(close + 2), ' ');
  return fields.size() > 19 && parse_int(fields[19]) == started;
}

// Returns true if no directory remains at the path.
static bool remove_dir(const std::string& dir) {
  return ::rmdir(dir.c_str()) == 0 || errno == ENOENT || errno == ENOTDIR;
}

bool is_cgroup_frozen(const std::string& cgroup, const std::string& cgroup_root) {
  const auto read_value = [](const std::string& file) {
    return std::string(trim(read_file(file, 64).value_or("")));
  };
  // freezer.state belongs to cgroup v1, and cgroup.freeze to v2.
  const std::string state = read_value(cgroup_root + "/freezer" + cgroup + "/freezer.state");
  return state == "FROZEN" || state == "FREEZING" ||
         read_value(cgroup_root + cgroup + "/cgroup.freeze") == "1";
}

void remove_empty_cgroups(const std::string& cgroup, const std::string& cgroup_root) {
  // Only a path below the root may be removed.
  if (cgroup.size() < 2 || cgroup[0] != '/' || cgroup.find("/..") != std::string::npos) return;
  (void)remove_dir(cgroup_root + cgroup);
  // With cgroup v1, each controller has its own hierarchy below the root.
  for (const auto& name : list_dir_or_empty(cgroup_root)) (void)remove_dir(cgroup_root + "/" + name + cgroup);
}

// Removes crun's state directory of a container, and returns true on success. The status file is deleted
// last, so that the next daemon can finish an interrupted removal.
static bool remove_state(const std::string& state) {
  for (const auto& name : list_dir_or_empty(state))
    if (name != "status" && !remove_tree(state + "/" + name)) return false;
  ::unlink((state + "/status").c_str());
  return ::rmdir(state.c_str()) == 0;
}

bool remove_exited_container(const std::string& state, const std::string& cgroup_root) {
  if (list_dir_or_empty(state).empty()) return ::rmdir(state.c_str()) == 0;  // only the directory was left
  const auto text = read_file(state + "/status", 65536);
  const auto json = text ? parse_json(*text) : fail(Code::kNotFound, "");
  const auto* status = json ? json->if_object() : nullptr;
  if (!status) return false;
  const auto *group = status->if_contains("cgroup-path"), *by_systemd = status->if_contains("systemd-cgroup"),
             *pid = status->if_contains("pid"), *started = status->if_contains("process-start-time");
  // A cgroup that systemd manages must be removed through systemd, which is left to the runtime.
  if (!group || !by_systemd || !pid || !started || *by_systemd != Json(false) || !pid->is_int64() ||
      !started->is_int64())
    return false;
  if (const auto* bundle = status->if_contains("bundle"))  // only the runtime can run poststop hooks
    if (const auto config = read_file(str(*bundle) + "/config.json");
        config && config->contains("\"poststop\":["))
      return false;
  const std::string path = str(*group);
  // Only a path below the cgroup root may be removed, and only after the init process has exited.
  if (path.size() < 2 || path[0] != '/' || path.find("/..") != std::string::npos ||
      is_alive(pid->get_int64(), started->get_int64()))
    return false;
  if (!remove_dir(cgroup_root + path)) return false;  // the kernel keeps a cgroup that has processes
  // With cgroup v1, each controller has its own hierarchy below the root.
  for (const auto& name : list_dir_or_empty(cgroup_root))
    if (!remove_dir(cgroup_root + "/" + name + path)) return false;
  return remove_state(state);
}

}  // namespace panal
