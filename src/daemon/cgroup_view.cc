#include "daemon/cgroup_view.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include <cstdio>
#include <cstring>
#include <filesystem>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"
#include "daemon/security_profiles.h"
#include "sys/diagnostics/kernel_features.h"

namespace panal {

static bool is_cgroup2(const char* path) {
  struct statfs info{};
  return ::statfs(path, &info) == 0 && info.f_type == CGROUP2_SUPER_MAGIC;
}

bool cgroup_is_v2() { return is_cgroup2("/sys/fs/cgroup"); }

// Returns true if a disk offers BFQ, the only I/O scheduler with per-device cgroup weights. Debian's kernels
// load it on demand.
static bool has_bfq() {
  for (const auto& disk : list_dir_or_empty("/sys/block"))
    if (read_file("/sys/block/" + disk + "/queue/scheduler", 4096).value_or("").find("bfq") !=
        std::string::npos)
      return true;
  return false;
}

HostFeatures detect_host_features(int cpus) {
  const auto read_first_of = [](std::initializer_list<const char*> paths) {
    for (const char* path : paths)
      if (auto text = read_file(path, 65536); text && !trim(*text).empty()) return std::string(trim(*text));
    return std::string();
  };
  HostFeatures limits{
      cpus, read_first_of({"/sys/fs/cgroup/cpuset.cpus.effective", "/sys/fs/cgroup/cpuset/cpuset.cpus"}),
      read_first_of({"/sys/fs/cgroup/cpuset.mems.effective", "/sys/fs/cgroup/cpuset/cpuset.mems"})};
  // The root cgroup has no weight file, so probe the parent of the containers' cgroups. If it cannot be
  // created, weights are reported as unsupported.
  const std::string cgroup = cgroup_is_v2() ? "/sys/fs/cgroup/panal" : "/sys/fs/cgroup/blkio/panal";
  (void)make_dirs(cgroup, 0755);
  // A v1 kernel with BFQ has only blkio.bfq.weight, which crun 1.8 does not write.
  limits.blkio_weight = cgroup_is_v2() || exists(cgroup + "/blkio.weight");
  limits.blkio_weight_device = cgroup_is_v2() ? has_bfq() : limits.blkio_weight;
  limits.cpu_realtime = !cgroup_is_v2() && exists("/sys/fs/cgroup/cpu/cpu.rt_runtime_us");
  limits.recursive_read_only = has_mount_setattr();
  limits.apparmor = apparmor_enabled();
  limits.apparmor_default = limits.apparmor && apparmor_parser_exists();
  return limits;
}

// Joins the namespace of any conmon that still runs, and returns false if there is none. The command line
// must name the container, because the recorded PID may have been reused.
static bool join_conmon_mount_namespace(const std::string& containers_dir) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(containers_dir, error)) {
    const auto pid = read_file(entry.path().string() + "/conmon.pid", 64);
    if (!pid) continue;
    const std::string proc = "/proc/" + std::string(trim(*pid));
    const auto command = read_file(proc + "/cmdline", 65536);
    if (!command || command->find("conmon") == std::string::npos ||
        command->find(entry.path().filename().string()) == std::string::npos)
      continue;
    Fd ns(::open((proc + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
    if (ns && ::setns(ns.get(), CLONE_NEWNS) == 0) return true;
  }
  return false;
}

// Covers /sys/fs/cgroup with a tmpfs that has only the v1 hierarchies.
static Result<> hide_unified_hierarchy() {
  const Fd original(::open("/sys/fs/cgroup", O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!original) return fail(sys_error(errno, "open", "/sys/fs/cgroup"));
  // The mounts below must not reach the host. All other mounts keep their propagation, which bind mounts
  // need.
  if (::mount(nullptr, "/sys/fs/cgroup", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
      ::mount("cgroup", "/sys/fs/cgroup", "tmpfs", 0, "mode=755,size=1m") != 0)
    return fail(sys_error(errno, "mount", "/sys/fs/cgroup"));
  TRY(const std::string table, read_file("/proc/self/cgroup"));
  for (const auto& line : split(table, '\n')) {
    // Each line is "ID:CONTROLLERS:PATH". ID 0 is the v2 hierarchy, and "name=NAME" is one without
    // controllers.
    const auto fields = split(line, ':');
    if (fields.size() < 3 || fields[0] == "0") continue;
    const std::string name = fields[1].starts_with("name=") ? fields[1].substr(5) : fields[1];
    const std::string source = "/proc/self/fd/" + std::to_string(original.get()) + "/" + name;
    if (!exists(source)) continue;
    const std::string target = "/sys/fs/cgroup/" + name;
    TRYV(make_dirs(target, 0755));
    if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND, nullptr) != 0)
      return fail(sys_error(errno, "mount", target));
  }
  return {};
}

Result<> prepare_cgroup_view(const std::string& containers_dir) {
  if (cgroup_is_v2() || !is_cgroup2("/sys/fs/cgroup/unified")) return {};
  // This comes first, because releases up to 0.8.2 had a namespace of their own with any hybrid layout.
  if (join_conmon_mount_namespace(containers_dir)) return {};
  TRY(const std::string controllers, read_file("/sys/fs/cgroup/unified/cgroup.controllers"));
  if (trim(controllers).empty()) return {};
  if (::unshare(CLONE_NEWNS) != 0) return fail(sys_error(errno, "unshare mount namespace"));
  TRYV(hide_unified_hierarchy());
  log::info("detected hybrid cgroups; using the v1 hierarchies in a private mount namespace");
  return {};
}

}  // namespace panal
