#include "sys/crun/cgroup_usage.h"

#include <unistd.h>

#include <filesystem>

#include "base/text.h"
#include "sys/crun/crun_runtime.h"
#include "sys/process/spawn.h"

namespace panal {

namespace {

constexpr const char* kCgroupRoot = "/sys/fs/cgroup";

std::string read_text(const std::string& path) { return read_file(path, 1 << 20).value_or(""); }
// Returns 0 for a missing file and for "max".
uint64_t read_number(const std::string& path) { return std::strtoull(read_text(path).c_str(), nullptr, 10); }

// Parses a cgroup file whose lines are "NAME VALUE". The result is empty if the file cannot be read.
std::map<std::string, uint64_t> read_counters(const std::string& path) {
  std::map<std::string, uint64_t> out;
  for (const auto& line : split(read_text(path), '\n'))
    if (const size_t space = line.find(' '); space != std::string::npos)
      out[line.substr(0, space)] = std::strtoull(line.c_str() + space + 1, nullptr, 10);
  return out;
}

uint64_t counter(const std::map<std::string, uint64_t>& all, const char* name) {
  const auto it = all.find(name);
  return it == all.end() ? 0 : it->second;
}

// Returns the block I/O counters of each device in cgroup v1. `kind` is the end of the file's name, and a
// line of the file is "8:0 Read 4096".
std::vector<BlkioCounter> device_counts(const std::string& dir, const char* kind) {
  // The file that has the counts depends on the I/O scheduler, so the first one with any I/O is used.
  for (const char* file : {"/blkio.bfq.", "/blkio.throttle.", "/blkio."}) {
    std::vector<BlkioCounter> out;
    uint64_t sum = 0;
    for (const auto& line : split(read_text(dir + file + kind), '\n')) {
      const auto fields = split(line, ' ');
      const size_t colon = line.find(':');
      if (fields.size() != 3 || colon == std::string::npos) continue;
      out.push_back({std::strtoull(line.c_str(), nullptr, 10),
                     std::strtoull(line.c_str() + colon + 1, nullptr, 10), lower(fields[1]),
                     std::strtoull(fields[2].c_str(), nullptr, 10)});
      sum += out.back().value;
    }
    if (sum > 0) return out;
  }
  return {};
}

// Adds the block I/O counters of each device in cgroup v2 to `usage`. A line of io.stat is "8:0 rbytes=4096
// wbytes=0 rios=1 wios=0".
void read_io_stat(const std::string& path, CgroupStats& usage) {
  for (const auto& line : split(read_text(path), '\n')) {
    const auto fields = split(line, ' ');
    const size_t colon = fields[0].find(':');
    if (colon == std::string::npos) continue;
    BlkioCounter d{std::strtoull(fields[0].c_str(), nullptr, 10),
                   std::strtoull(fields[0].c_str() + colon + 1, nullptr, 10), "", 0};
    for (const auto& field : fields) {
      const size_t equals = field.find('=');
      if (equals == std::string::npos) continue;
      d.value = std::strtoull(field.c_str() + equals + 1, nullptr, 10);
      d.op = field.starts_with('r') ? "read" : "write";
      if (field.starts_with("rbytes=") || field.starts_with("wbytes=")) usage.io_bytes.push_back(d);
      if (field.starts_with("rios=") || field.starts_with("wios=")) usage.io_operations.push_back(d);
    }
  }
}

void read_v1(const std::string& root, const std::string& cgroup, CgroupStats& usage) {
  const std::string cpuacct = root + "/cpuacct" + cgroup, memory = root + "/memory" + cgroup,
                    pids = root + "/pids" + cgroup;
  usage.cpu_total_ns = read_number(cpuacct + "/cpuacct.usage");
  for (const auto& field : split(std::string(trim(read_text(cpuacct + "/cpuacct.usage_percpu"))), ' '))
    if (!field.empty()) usage.per_cpu_ns.push_back(std::strtoull(field.c_str(), nullptr, 10));
  const auto cpu_time = read_counters(cpuacct + "/cpuacct.stat");
  // These values are in clock ticks of 10 ms.
  usage.cpu_user_ns = counter(cpu_time, "user") * 10'000'000;
  usage.cpu_system_ns = counter(cpu_time, "system") * 10'000'000;
  const auto throttling = read_counters(root + "/cpu" + cgroup + "/cpu.stat");
  usage.periods = counter(throttling, "nr_periods");
  usage.throttled_periods = counter(throttling, "nr_throttled");
  usage.throttled_ns = counter(throttling, "throttled_time");
  usage.memory_bytes = read_number(memory + "/memory.usage_in_bytes");
  usage.memory_peak_bytes = read_number(memory + "/memory.max_usage_in_bytes");
  usage.memory_limit_bytes = read_number(memory + "/memory.limit_in_bytes");
  usage.memory_failures = read_number(memory + "/memory.failcnt");
  usage.memory = read_counters(memory + "/memory.stat");
  usage.pids = read_number(pids + "/pids.current");
  usage.pids_limit = read_number(pids + "/pids.max");
  usage.io_bytes = device_counts(root + "/blkio" + cgroup, "io_service_bytes_recursive");
  usage.io_operations = device_counts(root + "/blkio" + cgroup, "io_serviced_recursive");
}

void read_v2(const std::string& dir, CgroupStats& usage) {
  usage.v2 = true;
  const auto cpu = read_counters(dir + "/cpu.stat");
  usage.cpu_total_ns = counter(cpu, "usage_usec") * 1000;
  usage.cpu_user_ns = counter(cpu, "user_usec") * 1000;
  usage.cpu_system_ns = counter(cpu, "system_usec") * 1000;
  usage.periods = counter(cpu, "nr_periods");
  usage.throttled_periods = counter(cpu, "nr_throttled");
  usage.throttled_ns = counter(cpu, "throttled_usec") * 1000;
  usage.memory_bytes = read_number(dir + "/memory.current");
  usage.memory_limit_bytes = read_number(dir + "/memory.max");
  usage.memory = read_counters(dir + "/memory.stat");
  usage.pids = read_number(dir + "/pids.current");
  usage.pids_limit = read_number(dir + "/pids.max");
  read_io_stat(dir + "/io.stat", usage);
}

}  // namespace

bool read_cgroup(const std::string& root, const std::string& cgroup, CgroupStats& usage) {
  if (exists(root + "/memory" + cgroup))
    read_v1(root, cgroup, usage);
  else if (exists(root + cgroup + "/cgroup.procs"))
    read_v2(root + cgroup, usage);
  else
    return false;
  return true;
}

std::string unified_cgroup(const std::string& table) {
  for (const auto& line : split(table, '\n'))
    if (line.starts_with("0::/")) return line.substr(3);
  return "";
}

uint64_t oom_kill_count(const std::string& path) { return counter(read_counters(path), "oom_kill"); }

Result<CgroupStats> CrunRuntime::usage(const std::string& cgroup) {
  CgroupStats usage;
  if (!read_cgroup(kCgroupRoot, cgroup, usage))
    return fail(Code::kNotFound, "failed to read the resource usage of cgroup " + cgroup);
  uint64_t host_memory = 0;
  for (const auto& line : split(read_text("/proc/meminfo"), '\n'))
    if (line.starts_with("MemTotal:")) host_memory = std::strtoull(line.c_str() + 9, nullptr, 10) * 1024;
  // A container without a limit reports the host's memory. Such a limit reads as 0 in v2, and is huge in v1.
  if (usage.memory_limit_bytes == 0 || usage.memory_limit_bytes > host_memory)
    usage.memory_limit_bytes = host_memory;
  usage.online_cpus = static_cast<int>(::sysconf(_SC_NPROCESSORS_ONLN));
  const std::string stat = read_text("/proc/stat");
  // The first line has the host's CPU times in ticks of 10 ms. The first eight include the later guest times.
  uint64_t ticks = 0;
  int count = 0;
  for (const auto& field : split(std::string_view(stat).substr(0, stat.find('\n')), ' '))
    if (!field.empty() && field != "cpu" && count++ < 8) ticks += std::strtoull(field.c_str(), nullptr, 10);
  usage.host_cpu_ns = ticks * 10'000'000;
  return usage;
}

// Returns the PIDs in the cgroup and in all cgroups below it. With cgroup v1, it reads the pids hierarchy.
std::set<int> CrunRuntime::processes(const std::string& cgroup) {
  std::set<int> out;
  const std::string root = kCgroupRoot, v1 = root + "/pids" + cgroup, dir = exists(v1) ? v1 : root + cgroup;
  const auto read = [&out](const std::string& path) {
    for (const auto& line : split(read_text(path + "/cgroup.procs"), '\n'))
      if (const auto pid = parse_int(line)) out.insert(static_cast<int>(*pid));
  };
  read(dir);
  std::error_code error;
  for (auto it = std::filesystem::recursive_directory_iterator(dir, error);
       !error && it != std::filesystem::recursive_directory_iterator(); it.increment(error))
    if (it->is_directory(error)) read(it->path());
  return out;
}

Task<Result<std::string>> CrunRuntime::ps(std::vector<std::string> args) {
  args.insert(args.begin(), "ps");
  auto result = co_await run_program(loop_, std::move(args), {}, 30s);
  if (!result) co_return fail(wrap("ps", result.error()));
  if (result->status == 0) co_return std::move(result->out);
  const std::string text(trim(result->err));
  co_return fail(Code::kInternal, "ps: " + (text.empty() ? "exit status " + std::to_string(result->status)
                                                         : text.substr(0, text.find('\n'))));
}

}  // namespace panal
