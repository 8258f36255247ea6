#include "container/resources.h"

#include <algorithm>

#include "base/text.h"
#include "container/oci_json.h"

namespace panal {

std::optional<std::set<int>> parse_cpu_list(const std::string& text) {
  std::set<int> out;
  for (const auto& part : split(text, ',')) {
    const size_t dash = part.find('-');
    const auto first = parse_int(part.substr(0, dash)),
               last = dash == std::string::npos ? first : parse_int(part.substr(dash + 1));
    // Linux supports at most 8192 CPUs, and the limit keeps a huge range from exhausting memory.
    if (!first || !last || *first < 0 || *last < *first || *last > 8191) return std::nullopt;
    for (int64_t n = *first; n <= *last; ++n) out.insert(static_cast<int>(n));
  }
  return out;
}

// Fails if the list `requested` is malformed or is not a subset of `available`. `kind` and `noun` only
// complete the error messages.
static Result<> check_cpuset(const std::string& requested, const std::string& available, const char* kind,
                             const char* noun) {
  if (requested.empty()) return {};
  const auto numbers = parse_cpu_list(requested), available_set = parse_cpu_list(available);
  if (!numbers)
    return fail(Code::kInvalid, std::string("Invalid value ") + requested + " for cpuset " + kind);
  if (!available.empty() && available_set && !std::ranges::includes(*available_set, *numbers))
    return fail(Code::kInvalid, std::string("Requested ") + noun + " are not available - requested " +
                                    requested + ", available: " + available);
  return {};
}

Result<> check_resources(const HostConfig& host, const HostFeatures& machine) {
  constexpr int64_t kMinMemoryBytes = 6 << 20;
  if (host.memory < 0) return fail(Code::kInvalid, "invalid memory limit");
  if (host.memory > 0 && host.memory < kMinMemoryBytes)
    return fail(Code::kInvalid, "Minimum memory limit allowed is 6MB");
  if (host.memory_swap > 0 && host.memory == 0)
    return fail(Code::kInvalid,
                "You should always set the Memory limit when using Memoryswap limit, see usage");
  if (host.memory_swap > 0 && host.memory_swap < host.memory)
    return fail(Code::kInvalid, "Minimum memoryswap limit should be larger than memory limit, see usage");
  if (host.memory_swap < -1) return fail(Code::kInvalid, "invalid memoryswap limit");
  if (host.memory_reservation < 0) return fail(Code::kInvalid, "invalid memory reservation");
  if (host.memory_reservation > 0 && host.memory_reservation < kMinMemoryBytes)
    return fail(Code::kInvalid, "Minimum memory reservation allowed is 6MB");
  if (host.memory > 0 && host.memory_reservation > host.memory)
    return fail(Code::kInvalid,
                "Minimum memory limit can not be less than memory reservation limit, see usage");
  if (host.memory_swappiness && (*host.memory_swappiness < -1 || *host.memory_swappiness > 100))
    return fail(Code::kInvalid, "Invalid value: " + std::to_string(*host.memory_swappiness) +
                                    ", valid memory swappiness range is 0-100");
  if (host.nano_cpus > 0 && host.cpu_period > 0)
    return fail(Code::kInvalid, "Conflicting options: Nano CPUs and CPU Period cannot both be set.");
  if (host.nano_cpus > 0 && host.cpu_quota > 0)
    return fail(Code::kInvalid, "Conflicting options: Nano CPUs and CPU Quota cannot both be set.");
  if (host.nano_cpus > 0 && !machine.cpu_quota)
    return fail(Code::kInvalid,
                "NanoCPUs can not be set, as your kernel does not support CPU CFS scheduler or the cgroup is "
                "not mounted");
  if (host.nano_cpus < 0 || (machine.cpus > 0 && host.nano_cpus > machine.cpus * 1'000'000'000LL)) {
    const std::string cpus = std::to_string(machine.cpus);
    return fail(Code::kInvalid, machine.cpus == 0 ? "invalid NanoCPUs"
                                                  : "range of CPUs is from 0.01 to " + cpus +
                                                        ".00, as there are only " + cpus + " CPUs available");
  }
  if (host.cpu_shares < 0)
    return fail(Code::kInvalid, "invalid CPU shares (" + std::to_string(host.cpu_shares) +
                                    "): value must be a positive integer");
  if (host.cpu_period != 0 && (host.cpu_period < 1000 || host.cpu_period > 1'000'000))
    return fail(Code::kInvalid,
                "CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)");
  if (host.cpu_quota > 0 && host.cpu_quota < 1000)
    return fail(Code::kInvalid, "CPU cfs quota can not be less than 1ms (i.e. 1000)");
  if ((host.cpu_rt_period != 0 || host.cpu_rt_runtime != 0) && !machine.cpu_realtime)
    return fail(Code::kInvalid, "kernel does not support CPU real-time scheduler");
  if (host.cpu_rt_period < 0 || host.cpu_rt_runtime < 0 ||
      (host.cpu_rt_period > 0 && host.cpu_rt_runtime > host.cpu_rt_period))
    return fail(Code::kInvalid, "cpu real-time runtime cannot be higher than cpu real-time period");
  if (host.blkio.weight != 0 && (host.blkio.weight < 10 || host.blkio.weight > 1000))
    return fail(Code::kInvalid, "Range of blkio weight is from 10 to 1000");
  for (const auto& w : host.blkio.weights)
    if (w.weight < 10 || w.weight > 1000)
      return fail(Code::kInvalid, "Range of blkio weight is from 10 to 1000");
  TRYV(check_cpuset(host.cpuset_cpus, machine.cpuset_cpus, "cpus", "CPUs"));
  return check_cpuset(host.cpuset_mems, machine.cpuset_mems, "mems", "memory nodes");
}

// Returns the warning for a limit that the kernel does not support. The text is Docker's, because users
// search for it.
static std::string unsupported(std::string_view feature, std::string_view outcome) {
  return "Your kernel does not support " + std::string(feature) + " or the cgroup is not mounted. " +
         std::string(outcome) + ".";
}

// A memory_swap of -1 means unlimited swap, and a swappiness of -1 means that it is not set.
static void discard_unsupported_memory_limits(HostConfig& host, const HostFeatures& machine, bool cgroup_v2,
                                              std::vector<std::string>& warnings) {
  if (host.memory > 0 && !machine.memory) {
    warnings.push_back(unsupported("memory limit capabilities", "Limitation discarded"));
    host.memory = 0;
    host.memory_swap = -1;
  }
  if (host.memory > 0 && host.memory_swap != -1 && !machine.swap) {
    warnings.push_back(unsupported("swap limit capabilities", "Memory limited without swap"));
    host.memory_swap = -1;
  }
  if (host.memory_reservation > 0 && !machine.memory) {
    warnings.push_back(unsupported("memory soft limit capabilities", "Limitation discarded"));
    host.memory_reservation = 0;
  }

  // Only cgroup v1 can disable the OOM killer and set the swappiness.
  const bool has_v1_settings = machine.memory && !cgroup_v2;
  if (host.oom_kill_disable.value_or(false) && !has_v1_settings) {
    warnings.push_back("Your kernel does not support OomKillDisable. OomKillDisable discarded.");
    host.oom_kill_disable.reset();
  }
  if (host.oom_kill_disable.value_or(false) && host.memory == 0)
    warnings.push_back(
        "OOM killer is disabled for the container, but no memory limit is set, this can result in the "
        "system running out of resources.");
  if (host.memory_swappiness == -1) host.memory_swappiness.reset();
  if (host.memory_swappiness && !has_v1_settings) {
    warnings.push_back(unsupported("memory swappiness capabilities", "Memory swappiness discarded"));
    host.memory_swappiness.reset();
  }
}

static void discard_unsupported_cpu_limits(HostConfig& host, const HostFeatures& machine,
                                           std::vector<std::string>& warnings) {
  if (host.cpu_shares > 0 && !machine.cpu_shares) {
    warnings.push_back(unsupported("CPU shares", "Shares discarded"));
    host.cpu_shares = 0;
  }
  if ((host.cpu_period != 0 || host.cpu_quota != 0) && !machine.cpu_quota) {
    warnings.push_back("Your kernel does not support CPU CFS scheduler. CPU period/quota discarded.");
    host.cpu_period = 0;
    host.cpu_quota = 0;
  }
  if ((!host.cpuset_cpus.empty() || !host.cpuset_mems.empty()) && !machine.cpuset) {
    warnings.push_back(unsupported("cpuset", "Cpuset discarded"));
    host.cpuset_cpus.clear();
    host.cpuset_mems.clear();
  }
}

std::vector<std::string> discard_unsupported_limits(HostConfig& host, const HostFeatures& machine,
                                                    bool cgroup_v2) {
  std::vector<std::string> warnings;
  discard_unsupported_memory_limits(host, machine, cgroup_v2, warnings);
  if (host.pids_limit > 0 && !machine.pids) {
    warnings.push_back(unsupported("PIDs limit capabilities", "PIDs limit discarded"));
    host.pids_limit.reset();
  }
  discard_unsupported_cpu_limits(host, machine, warnings);
  if (!machine.blkio_weight && host.blkio.weight) {
    warnings.push_back(unsupported("Block I/O weight", "Weight discarded"));
    host.blkio.weight = 0;
  }
  if (!machine.blkio_weight_device && !host.blkio.weights.empty()) {
    warnings.push_back(unsupported("Block I/O weight_device", "Weight-device discarded"));
    host.blkio.weights.clear();
  }
  return warnings;
}

Result<HostConfig> apply_update(HostConfig host, const UpdateRequest& request, const HostFeatures& machine) {
  const HostConfig& limits = request.limits;
  if (limits.nano_cpus > 0 && (host.cpu_period > 0 || host.cpu_quota > 0))
    return fail(Code::kInvalid, std::string("Conflicting options: Nano CPUs cannot be updated as CPU ") +
                                    (host.cpu_period > 0 ? "Period" : "Quota") + " has already been set");
  if ((limits.cpu_period > 0 || limits.cpu_quota > 0) && host.nano_cpus > 0)
    return fail(Code::kInvalid, std::string("Conflicting options: CPU ") +
                                    (limits.cpu_period > 0 ? "Period" : "Quota") +
                                    " cannot be updated as NanoCPUs has already been set");
  if (limits.memory > 0 && limits.memory_swap == 0 && host.memory_swap > 0 &&
      limits.memory > host.memory_swap)
    return fail(Code::kInvalid,
                "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at "
                "the same time");
  const auto update_if_set = [](auto& into, const auto& from) {
    if (from != std::decay_t<decltype(from)>{}) into = from;
  };
  update_if_set(host.memory, limits.memory);
  update_if_set(host.memory_swap, limits.memory_swap);
  update_if_set(host.memory_reservation, limits.memory_reservation);
  update_if_set(host.nano_cpus, limits.nano_cpus);
  update_if_set(host.cpu_shares, limits.cpu_shares);
  update_if_set(host.cpu_period, limits.cpu_period);
  update_if_set(host.cpu_quota, limits.cpu_quota);
  update_if_set(host.cpuset_cpus, limits.cpuset_cpus);
  update_if_set(host.cpuset_mems, limits.cpuset_mems);
  update_if_set(host.pids_limit, limits.pids_limit);
  update_if_set(host.blkio.weight, limits.blkio.weight);
  update_if_set(host.cpu_rt_period, limits.cpu_rt_period);
  update_if_set(host.cpu_rt_runtime, limits.cpu_rt_runtime);
  if (request.weights) host.blkio.weights = *request.weights;
  if (request.read_bps) host.blkio.read_bps = *request.read_bps;
  if (request.write_bps) host.blkio.write_bps = *request.write_bps;
  if (request.read_iops) host.blkio.read_iops = *request.read_iops;
  if (request.write_iops) host.blkio.write_iops = *request.write_iops;
  // The swap limit includes the memory, and defaults to twice the memory limit, as in Docker.
  if (host.memory > 0 && host.memory_swap == 0) host.memory_swap = host.memory * 2;
  TRYV(check_resources(host, machine));
  return host;
}

std::vector<DeviceLimit> removed_device_limits(const BlkioLimits& before, const BlkioLimits& after,
                                               const DeviceNumbers& numbers) {
  std::vector<DeviceLimit> out;
  const auto compare = [&](DeviceLimit::Kind kind, const auto& previous, const auto& current) {
    for (const auto& limit : previous) {
      const bool still_limited =
          std::ranges::any_of(current, [&](const auto& n) { return n.path == limit.path; });
      const auto number = numbers.find(limit.path);
      if (!still_limited && number != numbers.end())
        out.push_back({kind, number->second.first, number->second.second});
    }
  };
  compare(DeviceLimit::Kind::kWeight, before.weights, after.weights);
  compare(DeviceLimit::Kind::kReadBps, before.read_bps, after.read_bps);
  compare(DeviceLimit::Kind::kWriteBps, before.write_bps, after.write_bps);
  compare(DeviceLimit::Kind::kReadIops, before.read_iops, after.read_iops);
  compare(DeviceLimit::Kind::kWriteIops, before.write_iops, after.write_iops);
  return out;
}

// Sets `out[key]` to the list of per-device weights or rates, in which the major and minor numbers replace
// each path. A device that is not in `numbers` is skipped, and an empty list is omitted.
template <class Limits>
static void add_device_limits(JsonObject& out, const char* key, const Limits& limits,
                              const DeviceNumbers& numbers) {
  JsonArray list;
  for (const auto& limit : limits)
    if (const auto number = numbers.find(limit.path); number != numbers.end()) {
      JsonObject entry{{"major", number->second.first}, {"minor", number->second.second}};
      if constexpr (requires { limit.weight; })
        entry["weight"] = limit.weight;
      else
        entry["rate"] = limit.rate;
      list.push_back(entry);
    }
  if (!list.empty()) out[key] = list;
}

Json resources_json(const HostConfig& host, bool cgroup_v2, const DeviceNumbers& block_devices) {
  JsonObject out;
  JsonObject memory;
  if (host.memory > 0) {
    memory["limit"] = host.memory;
    // The swap limit includes the memory, and defaults to twice the memory limit, as in Docker.
    const int64_t swap = host.memory_swap == 0 ? host.memory * 2 : host.memory_swap;
    memory["swap"] = swap;
  }
  if (host.memory_reservation > 0) memory["reservation"] = host.memory_reservation;
  // Only cgroup v1 can set the swappiness and disable the OOM killer.
  if (host.memory_swappiness && *host.memory_swappiness >= 0 && !cgroup_v2)
    memory["swappiness"] = *host.memory_swappiness;
  if (host.oom_kill_disable.value_or(false) && !cgroup_v2) memory["disableOOMKiller"] = true;
  if (!memory.empty()) out["memory"] = memory;
  JsonObject cpu;
  if (host.cpu_shares > 0) cpu["shares"] = host.cpu_shares;
  if (host.nano_cpus > 0) {
    // Both values are microseconds. One CPU (1e9 nano CPUs) is a quota of one whole period, and the kernel's
    // minimum quota is 1 ms.
    cpu["period"] = 100000;
    cpu["quota"] = std::max<int64_t>(host.nano_cpus / 10000, 1000);
  }
  if (host.cpu_period > 0) cpu["period"] = host.cpu_period;
  if (host.cpu_quota != 0) cpu["quota"] = host.cpu_quota;
  if (!host.cpuset_cpus.empty()) cpu["cpus"] = host.cpuset_cpus;
  if (!host.cpuset_mems.empty()) cpu["mems"] = host.cpuset_mems;
  if (host.cpu_rt_period != 0) cpu["realtimePeriod"] = host.cpu_rt_period;
  if (host.cpu_rt_runtime != 0) cpu["realtimeRuntime"] = host.cpu_rt_runtime;
  if (!cpu.empty()) out["cpu"] = cpu;
  JsonObject io;
  if (host.blkio.weight > 0) io["weight"] = host.blkio.weight;
  add_device_limits(io, "weightDevice", host.blkio.weights, block_devices);
  add_device_limits(io, "throttleReadBpsDevice", host.blkio.read_bps, block_devices);
  add_device_limits(io, "throttleWriteBpsDevice", host.blkio.write_bps, block_devices);
  add_device_limits(io, "throttleReadIOPSDevice", host.blkio.read_iops, block_devices);
  add_device_limits(io, "throttleWriteIOPSDevice", host.blkio.write_iops, block_devices);
  if (!io.empty()) out["blockIO"] = io;
  if (host.pids_limit.value_or(0) > 0) out["pids"] = JsonObject{{"limit", *host.pids_limit}};
  return out;
}

}  // namespace panal
