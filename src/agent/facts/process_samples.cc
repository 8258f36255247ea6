#include "agent/facts/process_samples.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/fd.h"
#include "base/text.h"
#include "engine/networks/listening_ports.h"

namespace panal {

namespace {

std::string process_dir(int pid) { return "/proc/" + std::to_string(pid); }

struct ProcessStat {
  int parent = 0;
  Duration cpu_time{0};  // with that of the children that it has waited for
};

// See proc_pid_stat(5). The name, which is the second field, may have any character.
std::optional<ProcessStat> read_process_stat(int pid) {
  constexpr size_t kParentField = 2, kFirstTimeField = 12, kTimeFieldCount = 4;
  const std::string text = read_file(process_dir(pid) + "/stat").value_or("");
  const std::vector<std::string> words = split(text.substr(std::min(text.rfind(')'), text.size())), ' ');
  if (words.size() < kFirstTimeField + kTimeFieldCount) return std::nullopt;
  ProcessStat stat{static_cast<int>(parse_int(words[kParentField]).value_or(0))};
  for (size_t i = kFirstTimeField; i < kFirstTimeField + kTimeFieldCount; ++i)
    stat.cpu_time += Duration(1s) / ::sysconf(_SC_CLK_TCK) * parse_int(words[i]).value_or(0);
  return stat;
}

// See proc_pid_io(5). The result is empty after a failure.
std::map<std::string, int64_t> read_process_io(int pid) {
  std::map<std::string, int64_t> counters;
  for (const std::string& line : split(read_file(process_dir(pid) + "/io").value_or(""), '\n'))
    if (const size_t colon = line.find(':'); colon != std::string::npos)
      counters[line.substr(0, colon)] = parse_int(trim(line.substr(colon + 1))).value_or(0);
  return counters;
}

// The file has a line with the names of the TCP counters, and then one with their values.
bool has_accepted_connection(int pid) {
  constexpr size_t kPassiveOpensField = 6;
  const std::string text = read_file(process_dir(pid) + "/net/snmp").value_or("");
  const std::vector<std::string> values = split(text.substr(std::min(text.rfind("Tcp:"), text.size())), ' ');
  return values.size() <= kPassiveOpensField || values[kPassiveOpensField] != "0";
}

// Returns the inodes.
std::set<uint64_t> list_open_sockets(int pid) {
  constexpr std::string_view kPrefix = "socket:[";
  const std::string dir = process_dir(pid) + "/fd/";
  std::set<uint64_t> inodes;
  for (const std::string& name : list_dir_or_empty(dir)) {
    std::array<char, 32> buffer{};
    const ssize_t size = ::readlink((dir + name).c_str(), buffer.data(), buffer.size());
    const std::string_view target(buffer.data(), std::max<ssize_t>(size, 0));
    if (target.starts_with(kPrefix) && target.ends_with(']'))
      inodes.insert(parse_int(target.substr(kPrefix.size(), target.size() - kPrefix.size() - 1)).value_or(0));
  }
  return inodes;
}

}  // namespace

Result<ProcessTotals> read_process_totals(int init_pid, const std::set<int>& pids) {
  std::map<int, ProcessStat> stats;
  for (const int pid : pids)
    if (const auto stat = read_process_stat(pid)) stats[pid] = *stat;
  if (!stats.contains(init_pid)) return fail(Code::kNotFound, "the container has exited");

  // Each exec has a conmon of its own, outside the container.
  const auto find_conmon = [&stats](int pid) {
    for (size_t depth = 0; depth <= stats.size() && stats.contains(pid); ++depth) pid = stats.at(pid).parent;
    return pid;
  };
  ProcessTotals totals;
  for (const auto& [pid, stat] : stats) {
    if (find_conmon(pid) != find_conmon(init_pid)) continue;
    std::map<std::string, int64_t> io = read_process_io(pid);
    // Any other process may have exited.
    if (io.empty() && pid == init_pid) return fail(Code::kUnavailable, "the container's I/O is unknown");
    totals.dirtied_bytes += io["write_bytes"];
    totals.written_bytes += io["wchar"];
    totals.read_bytes += io["read_bytes"];
    totals.cpu_time += stat.cpu_time;
  }
  totals.written_bytes -= read_process_io(find_conmon(init_pid))["rchar"];  // It reads the log's pipes.
  return totals;
}

Result<SocketUse> read_socket_use(int init_pid, const std::set<int>& pids) {
  TRY(const TcpTable table, read_tcp_table(init_pid));
  std::map<uint64_t, uint16_t> unassigned = table.listeners;
  SocketUse use{.has_accepted = has_accepted_connection(init_pid)};
  for (const int pid : pids) {
    if (unassigned.empty()) break;
    for (const uint64_t inode : list_open_sockets(pid))
      if (const auto listener = unassigned.extract(inode)) {
        use.ports.insert(listener.mapped());
        use.has_connections |= table.connected_ports.contains(listener.mapped());
      }
  }
  return use;
}

}  // namespace panal
