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

Result<> add_process_io(int pid, ProcessTotals& totals) {
  TRY(const std::string text, read_file(process_dir(pid) + "/io"));
  for (const std::string& line : split(text, '\n')) {
    const size_t colon = line.find(':');
    if (colon == std::string::npos) continue;
    const auto value = static_cast<uint64_t>(parse_int(trim(line.substr(colon + 1))).value_or(0));
    if (line.starts_with("write_bytes:")) totals.dirtied_bytes += value;
    if (line.starts_with("wchar:")) totals.written_bytes += value;
    if (line.starts_with("read_bytes:")) totals.read_bytes += value;
  }
  return {};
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
    totals.cpu_time += stat.cpu_time;
    // Any other process may have exited.
    if (const Result<> added = add_process_io(pid, totals); pid == init_pid) TRYV(Result(added));
  }
  return totals;
}

Result<SocketUse> read_socket_use(int init_pid, const std::set<int>& pids) {
  TRY(const TcpTable table, read_tcp_table(init_pid));
  std::map<uint64_t, uint16_t> unassigned = table.listeners;
  SocketUse use;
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
