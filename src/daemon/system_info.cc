#include "daemon/system_info.h"

#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/text.h"
#include "daemon/cgroup_view.h"
#include "image/index.h"
#include "swarm/scheduler/generic_resources.h"
#include "sys/process/find_program.h"
#include "sys/process/spawn.h"

namespace panal {

std::string file_system_of(const std::string& path) {
  // The keys are the file systems' magic numbers; see statfs(2).
  static const std::map<uint32_t, std::string> kNames = {
      {0xEF53, "extfs"},         {0x58465342, "xfs"},  {0x9123683E, "btrfs"}, {0x01021994, "tmpfs"},
      {0x794C7630, "overlayfs"}, {0x2FC12FC1, "zfs"},  {0xF2F52010, "f2fs"},  {0x6969, "nfs"},
      {0xFF534D42, "cifs"},      {0xFE534D42, "cifs"}, {0x4D44, "vfat"},      {0x2011BAB0, "exfat"},
      {0xF15F, "ecryptfs"}};
  struct statfs stats{};
  if (::statfs(path.c_str(), &stats) != 0) return "<unknown>";
  const auto name = kNames.find(static_cast<uint32_t>(stats.f_type));
  return name == kNames.end() ? "<unknown>" : name->second;
}

// Records the cgroup version, and which resource limits the host's controllers can enforce.
static void detect_cgroup_support(SystemInfo& info) {
  info.cgroup_v2 = cgroup_is_v2();
  const auto has = [](const char* path) { return exists(std::string("/sys/fs/cgroup/") + path); };
  if (info.cgroup_v2) {
    const auto controllers = split(trim(read_file("/sys/fs/cgroup/cgroup.controllers").value_or("")), ' ');
    const auto is_enabled = [&](const char* name) {
      return std::ranges::find(controllers, name) != controllers.end();
    };
    info.memory_limit = info.swap_limit = is_enabled("memory");
    info.cpu_shares = info.cpu_quota = is_enabled("cpu");
    info.cpu_set = is_enabled("cpuset");
    info.pids_limit = is_enabled("pids");
    return;
  }
  info.memory_limit = has("memory/memory.limit_in_bytes") || has("memory/memory.usage_in_bytes");
  info.swap_limit = has("memory/memory.memsw.limit_in_bytes") || has("memory/memory.memsw.usage_in_bytes");
  info.oom_kill_disable = has("memory/memory.oom_control");
  info.cpu_shares = has("cpu/cpu.shares");
  info.cpu_quota = has("cpu/cpu.cfs_quota_us");
  info.cpu_set = has("cpuset/cpuset.cpus");
  info.pids_limit = has("pids");
}

void apply_reloadable_info(SystemInfo& info, const DaemonOptions& options) {
  info.debug = options.debug;
  info.labels = options.labels;
  info.live_restore = options.live_restore;
  info.default_runtime = options.default_runtime;
  info.runtimes = options.runtime_programs;
}

std::string kernel_architecture() {
  utsname kernel{};
  ::uname(&kernel);
  return normalize_platform({"linux", kernel.machine, ""}).architecture;
}

std::string cpu_variant(const SystemInfo& info) {
  const ImagePlatform platform = best_host_platform();
  if (platform.architecture != info.architecture) return "";  // a 32-bit daemon on a 64-bit kernel
  // The baseline amd64 level is spelled out, because an empty result means that the variant is unknown.
  return platform.architecture == "amd64" && platform.variant.empty() ? "v1" : platform.variant;
}

SystemInfo collect_system_info(const DaemonOptions& options, Entropy& entropy) {
  SystemInfo info;
  // The options have been validated, so this does not fail.
  if (auto resources = parse_generic_resources(options.node_generic_resources))
    info.generic_resources = std::move(*resources);
  utsname kernel{};
  ::uname(&kernel);
  info.node_name = options.node_name.empty() ? kernel.nodename : options.node_name;
  info.kernel_version = kernel.release;
  // PANAL_PLATFORM makes the daemon act as a machine of another platform.
  info.architecture = std::getenv("PANAL_PLATFORM") ? host_platform().architecture : kernel_architecture();
  struct sysinfo memory{};
  ::sysinfo(&memory);
  info.memory_bytes = static_cast<int64_t>(memory.totalram) * memory.mem_unit;
  info.cpus = static_cast<int>(::sysconf(_SC_NPROCESSORS_ONLN));
  info.data_root = options.data_root;
  info.file_system = file_system_of(options.data_root);
  info.logging_driver = options.log_driver;
  info.cdi_spec_dirs = options.cdi_spec_dirs;
  for (const auto& pool : options.default_address_pools)
    info.address_pools.emplace_back(pool.base, pool.size);
  info.experimental = options.experimental;
  info.recommends_buildkit = !options.features.contains("buildkit") || options.features.at("buildkit");
  apply_reloadable_info(info, options);
  for (const auto& warning : options.warnings) info.warnings.push_back("WARNING: " + warning);
  for (const auto& line : split(read_file("/etc/os-release").value_or(""), '\n')) {
    if (line.starts_with("PRETTY_NAME=")) info.operating_system = std::string(trim(line.substr(12)));
    if (line.starts_with("VERSION_ID=")) info.os_version = std::string(trim(line.substr(11)));
  }
  for (std::string* text : {&info.operating_system, &info.os_version}) std::erase(*text, '"');
  const std::string id_file = options.data_root + "/engine-id";
  info.id = std::string(trim(read_file(id_file).value_or("")));
  if (info.id.empty()) {
    info.id = hex(entropy.bytes(16));
    // A full disk must not prevent the start. The next start then generates another ID.
    (void)write_file_atomic(id_file, info.id);
  }
  detect_cgroup_support(info);
  return info;
}

DeviceDrivers find_device_drivers(const DaemonOptions& options) {
  DeviceDrivers out;
  out.cdi_dirs = options.cdi_spec_dirs;
  out.nvidia_hook = find_program("nvidia-container-runtime-hook");
  out.nvidia_cdi = !out.cdi_dirs.empty() && !find_program("nvidia-cdi-hook").empty();
  out.amd = !find_program("amd-container-runtime").empty();
  // The NVIDIA hook runs with the daemon's environment.
  if (!out.nvidia_hook.empty())
    for (char** entry = environ; *entry; ++entry) out.environment.emplace_back(*entry);
  return out;
}

HostResolver host_resolver() {
  constexpr size_t kMaxBytes = 1 << 20;
  const ResolvConf own = parse_resolv_conf(read_file("/etc/resolv.conf", kMaxBytes).value_or(""));
  const bool is_systemd_stub = own.servers == std::vector<std::string>{"127.0.0.53"};
  if (is_systemd_stub)
    if (const auto upstream = read_file("/run/systemd/resolve/resolv.conf", kMaxBytes))
      return {own, parse_resolv_conf(*upstream)};
  return {own, own};
}

// Parses --version output, which has a line such as "crun version 1.8.1" and may have a "commit: " line.
static Component parse_component_version(const std::string& name, const std::string& text) {
  Component out{name, "", ""};
  for (const auto& line : split(text, '\n')) {
    if (const size_t at = line.find("version "); out.version.empty() && at != std::string::npos)
      out.version = split(trim(line.substr(at + 8)), ' ')[0];
    if (line.starts_with("commit: ")) out.commit = trim(line.substr(8));
  }
  return out;
}

static Task<std::vector<Component>> query_components(AsioLoop& loop,
                                                     std::shared_ptr<std::vector<Component>> cache) {
  if (!cache->empty()) co_return *cache;
  std::vector<Component> found;
  for (const std::string name : {"crun", "conmon", "tini"}) {
    const std::string program = required_program_path(name == "tini" ? "tini-static" : name);
    auto out = co_await run_program(loop, {program, "--version"}, {}, 5s);
    found.push_back(parse_component_version(name, out ? out->out : ""));
  }
  *cache = found;
  co_return found;
}

std::function<Task<std::vector<Component>>()> make_component_lookup(AsioLoop& loop) {
  return
      [&loop, cache = std::make_shared<std::vector<Component>>()] { return query_components(loop, cache); };
}

static constexpr const char* kPowerSupplies = "/sys/class/power_supply/";

static bool has_attribute(const std::string& supply, const std::string& name, std::string_view value) {
  const std::string text = read_file(kPowerSupplies + supply + "/" + name).value_or("");
  return trim(text) == value;
}

bool has_battery() {
  return std::ranges::any_of(list_dir_or_empty(kPowerSupplies), [](const std::string& supply) {
    return has_attribute(supply, "type", "Battery") && !has_attribute(supply, "scope", "Device");
  });
}

std::string boot_id() { return std::string(trim(read_file("/proc/sys/kernel/random/boot_id").value_or(""))); }

}  // namespace panal
