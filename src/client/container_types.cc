#include "client/container_types.h"

#include <algorithm>

#include "base/text.h"

namespace panal::client {

static std::string without_leading_slash(std::string name) {
  if (name.starts_with('/')) name.erase(0, 1);
  return name;
}

ContainerPort ContainerPort::decode(const Json& json) {
  return {.ip = string_at(json, {"IP"}),
          .container_port = int_at(json, {"PrivatePort"}),
          .host_port = int_at(json, {"PublicPort"}),
          .protocol = string_at(json, {"Type"})};
}

ContainerMount ContainerMount::decode(const Json& json) {
  return {.name = string_at(json, {"Name"}),
          .source = string_at(json, {"Source"}),
          .destination = string_at(json, {"Destination"}),
          .driver = string_at(json, {"Driver"})};
}

ContainerSummary ContainerSummary::decode(const Json& json) {
  ContainerSummary out{.id = string_at(json, {"Id"}),
                       .image = string_at(json, {"Image"}),
                       .image_id = string_at(json, {"ImageID"}),
                       .command = string_at(json, {"Command"}),
                       .created = unix_time_at(json, {"Created"}),
                       .state = string_at(json, {"State"}),
                       .status = string_at(json, {"Status"}),
                       .labels = string_map_at(json, {"Labels"}),
                       .ports = decode_list<ContainerPort>(json, {"Ports"}),
                       .mounts = decode_list<ContainerMount>(json, {"Mounts"}),
                       .writable_bytes = int_at(json, {"SizeRw"}),
                       .total_bytes = int_at(json, {"SizeRootFs"})};
  for (const Json& name : array_at(json, {"Names"})) out.names.push_back(without_leading_slash(str(name)));
  for (const auto& network : object_at(json, {"NetworkSettings", "Networks"}))
    out.networks.emplace_back(network.key());
  std::ranges::sort(out.networks);
  if (const Json* platform = find_at(json, {"Platform"})) out.platform = *platform;
  return out;
}

PortBinding PortBinding::decode(const Json& json) {
  return {.host_ip = string_at(json, {"HostIp"}), .host_port = string_at(json, {"HostPort"})};
}

ContainerDetails ContainerDetails::decode(const Json& json) {
  ContainerDetails out{.id = string_at(json, {"Id"}),
                       .name = without_leading_slash(string_at(json, {"Name"})),
                       .image = string_at(json, {"Config", "Image"}),
                       .image_id = string_at(json, {"Image"}),
                       .status = string_at(json, {"State", "Status"}),
                       .health = string_at(json, {"State", "Health", "Status"}),
                       .is_running = bool_at(json, {"State", "Running"}),
                       .is_paused = bool_at(json, {"State", "Paused"}),
                       .is_restarting = bool_at(json, {"State", "Restarting"}),
                       .exit_code = static_cast<int>(int_at(json, {"State", "ExitCode"})),
                       .has_tty = bool_at(json, {"Config", "Tty"}),
                       .open_stdin = bool_at(json, {"Config", "OpenStdin"}),
                       .auto_remove = bool_at(json, {"HostConfig", "AutoRemove"}),
                       .started = parse_rfc3339(string_at(json, {"State", "StartedAt"})),
                       .restart_count = int_at(json, {"RestartCount"}),
                       .mounts = decode_list<ContainerMount>(json, {"Mounts"})};
  if (out.health == "none") out.health.clear();
  out.writable_layer = string_at(json, {"GraphDriver", "Data", "UpperDir"});
  out.pid = int_at(json, {"State", "Pid"});
  if (const JsonArray& checks = array_at(json, {"State", "Health", "Log"}); !checks.empty())
    out.health_output = string_at(checks.back(), {"Output"});
  for (const auto& [port, bindings] : object_at(json, {"NetworkSettings", "Ports"}))
    out.ports.emplace(port, decode_list<PortBinding>(bindings));
  return out;
}

// Returns the CPU usage since the previous sample, where 100 is one CPU. A sample contains the counters of
// the previous sample too. The system counter covers all CPUs.
static double compute_cpu_percent(const Json& stats) {
  const Json* previous = find_at(stats, {"precpu_stats"});
  const Json* current = find_at(stats, {"cpu_stats"});
  if (!previous || !current) return 0;
  const auto delta = [&](JsonPath path) {
    return static_cast<double>(int_at(*current, path) - int_at(*previous, path));
  };
  const double system_delta = delta({"system_cpu_usage"});
  if (system_delta <= 0) return 0;
  auto cpu_count = static_cast<double>(int_at(*current, {"online_cpus"}));
  // Old daemons do not report online_cpus.
  if (cpu_count == 0)
    cpu_count = static_cast<double>(array_at(*current, {"cpu_usage", "percpu_usage"}).size());
  return std::max(0.0, delta({"cpu_usage", "total_usage"}) / system_delta * 100 * cpu_count);
}

// Returns the memory usage without the inactive page cache.
static int64_t compute_memory_bytes(const Json& stats) {
  const int64_t usage = int_at(stats, {"memory_stats", "usage"});
  for (const char* field : {"total_inactive_file", "inactive_file"}) {  // cgroup v1 and v2
    const Json* inactive = find_at(stats, {"memory_stats", "stats", field});
    if (inactive && int_at(*inactive, {}) < usage) return usage - int_at(*inactive, {});
  }
  return usage;
}

ContainerStats ContainerStats::decode(const Json& json) {
  ContainerStats out{.id = string_at(json, {"id"}),
                     .name = without_leading_slash(string_at(json, {"name"})),
                     .time = parse_rfc3339(string_at(json, {"read"})),
                     .has_usage = find_at(json, {"cpu_stats"}) != nullptr,
                     .cpu_ns = int_at(json, {"cpu_stats", "cpu_usage", "total_usage"}),
                     .cpu_percent = compute_cpu_percent(json),
                     .memory_bytes = compute_memory_bytes(json),
                     .memory_limit_bytes = int_at(json, {"memory_stats", "limit"}),
                     .process_count = int_at(json, {"pids_stats", "current"})};
  for (const auto& interface : object_at(json, {"networks"})) {
    out.received_bytes += int_at(interface.value(), {"rx_bytes"});
    out.sent_bytes += int_at(interface.value(), {"tx_bytes"});
  }
  for (const Json& device : array_at(json, {"blkio_stats", "io_service_bytes_recursive"})) {
    // Only reads and writes are counted. With cgroup v1, the list also has operations such as "Total".
    const std::string operation = lower(string_at(device, {"op"}));
    if (operation.starts_with('r')) out.read_bytes += int_at(device, {"value"});
    if (operation.starts_with('w')) out.written_bytes += int_at(device, {"value"});
  }
  return out;
}

ProcessList ProcessList::decode(const Json& json) {
  ProcessList out{.titles = strings_at(json, {"Titles"})};
  for (const Json& process : array_at(json, {"Processes"})) out.rows.push_back(strings_at(process, {}));
  return out;
}

FileChange FileChange::decode(const Json& json) {
  // The API encodes a modification as 0, an addition as 1 and a deletion as 2.
  const int64_t kind = int_at(json, {"Kind"});
  FileChange out{.path = string_at(json, {"Path"})};
  if (kind != 0) out.kind = kind == 1 ? Kind::kAdded : Kind::kDeleted;
  return out;
}

PathStat PathStat::decode(const Json& json) {
  // The mode is Go's os.FileMode.
  constexpr int64_t kGoModeDir = 1LL << 31;
  constexpr int64_t kGoModeSymlink = 1LL << 27;
  const int64_t mode = int_at(json, {"mode"});
  return {.name = string_at(json, {"name"}),
          .link_target = string_at(json, {"linkTarget"}),
          .is_directory = (mode & kGoModeDir) != 0,
          .is_symlink = (mode & kGoModeSymlink) != 0,
          .size_bytes = int_at(json, {"size"}),
          .modified = parse_rfc3339(string_at(json, {"mtime"}))};
}

WaitResult WaitResult::decode(const Json& json) {
  return {.exit_code = static_cast<int>(int_at(json, {"StatusCode"})),
          .error = string_at(json, {"Error", "Message"})};
}

ExecDetails ExecDetails::decode(const Json& json) {
  return {.is_running = bool_at(json, {"Running"}),
          .exit_code = static_cast<int>(int_at(json, {"ExitCode"}))};
}

}  // namespace panal::client
