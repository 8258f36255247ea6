#include "cli/system/status_screen.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "base/terminal_text.h"
#include "base/text.h"
#include "cli/format/problems.h"
#include "cli/format/table.h"

namespace panal::cli {
namespace {

constexpr size_t kStatusScreenLines = 40, kMaxStatusProblemLines = 14, kMinStatusTableLines = 3;
constexpr size_t kMaxStatusNameWidth = 28, kMaxStatusMessageLines = 4;

struct StatusRow {
  std::vector<std::string> cells;
  std::string state;
  bool needs_attention = false;
};

struct StatusTable {
  std::string noun;
  std::vector<std::string> headings;
  uint64_t omitted = 0;
  std::vector<StatusRow> rows = {};
  size_t shown = 0;  // the number of rows that fit
};

std::string count_with_noun(size_t count, const std::string& noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string cut_to_width(const std::string& text, size_t width) {
  if (display_width(text) <= width) return text;
  size_t end = 0;
  for (size_t used = 0; end < text.size();) {
    const size_t length = std::max<size_t>(1, utf8_length(std::string_view(text).substr(end)));
    used += display_width(std::string_view(text).substr(end, length));
    if (used >= width) break;
    end += length;
  }
  return text.substr(0, end) + "\xe2\x80\xa6";
}

std::string status_name_cell(const std::string& name) {
  return cut_to_width(problem_line(name), kMaxStatusNameWidth);
}

// The lines after the first are indented, but less than commands, so that no text can pass for one.
std::string wrap_status_text(const std::string& text, size_t columns) {
  std::vector<std::string> lines;
  for (const std::string& word : split(problem_line(text), ' ')) {
    if (lines.empty())
      lines.push_back(word);
    else if (lines.size() == kMaxStatusMessageLines ||
             display_width(lines.back()) + display_width(word) < columns)
      lines.back() += " " + word;
    else if (!word.empty())
      lines.push_back("  " + word);
  }
  std::string out;
  for (const std::string& line : lines) out += cut_to_width(line, columns) + "\n";
  return out;
}

size_t count_status_lines(const std::string& text) {
  return static_cast<size_t>(std::ranges::count(text, '\n'));
}

// ---- Tables

double used_percent(uint64_t used, uint64_t total) {
  return total == 0 ? 0 : 100 * static_cast<double>(used) / static_cast<double>(total);
}

// Returns the percentage of the scarcest resource, or 0 for any node with room, so that those keep their
// order.
int node_fullness(const NodeStatus& node) {
  constexpr double kNotablePercent = 80;
  if (!node.usage) return 0;
  const double percent = std::max({node.usage->cpu_percent,
                                   used_percent(node.usage->used_memory_bytes, node.usage->memory_bytes),
                                   used_percent(node.usage->used_disk_bytes, node.usage->disk_bytes)});
  return percent < kNotablePercent ? 0 : static_cast<int>(percent);
}

StatusTable node_status_table(const StatusReport& status) {
  StatusTable table{"node", {"NODE", "ROLE", "STATE", "CPU", "MEMORY", "DISK"}, status.omitted_nodes};
  std::vector<NodeStatus> nodes = status.nodes;
  std::ranges::stable_sort(nodes, std::greater<>(), node_fullness);
  for (const NodeStatus& node : nodes) {
    const std::string state = problem_line(node.state);
    StatusRow row{{status_name_cell(node.name), problem_line(node.role), state, "-", "-", "-"},
                  state,
                  needs_attention(node)};
    if (node.usage) {
      row.cells[3] = fmt::format("{:.0f}%", node.usage->cpu_percent);
      row.cells[4] = format_share(node.usage->used_memory_bytes, node.usage->memory_bytes);
      row.cells[5] = format_share(node.usage->used_disk_bytes, node.usage->disk_bytes);
    }
    table.rows.push_back(std::move(row));
  }
  return table;
}

StatusRow verdict_status_row(std::vector<std::string> cells, WorkloadState state,
                             const std::string& message) {
  cells.emplace_back(name_of(state));
  cells.push_back(problem_line(message));
  return {std::move(cells), std::string(name_of(state)), needs_attention(state)};
}

StatusTable workload_status_table(const StatusReport& status) {
  StatusTable table{"workload", {"WORKLOAD", "RUNS", "STATE", ""}, status.omitted_workloads};
  std::vector<WorkloadVerdict> workloads = status.workloads;
  std::ranges::stable_partition(
      workloads, [](const WorkloadVerdict& workload) { return workload.state != WorkloadState::kStopped; });
  for (const WorkloadVerdict& workload : workloads) {
    std::string runs = fmt::format("{}/{}", workload.working, workload.desired);
    if (workload.type == WorkloadType::kJob) runs = "as a job";
    if (workload.type == WorkloadType::kContainer)
      runs = status.nodes.size() == 1
                 ? "here"
                 : cut_to_width("on " + problem_line(workload.node), kMaxStatusNameWidth / 2);
    table.rows.push_back(
        verdict_status_row({status_name_cell(workload.name), runs}, workload.state, workload.message));
  }
  return table;
}

StatusTable site_status_table(const StatusReport& status) {
  StatusTable table{"site", {"SITE", "WORKLOAD", "STATE", ""}, status.omitted_sites};
  for (const SiteStatus& site : status.sites)
    table.rows.push_back(verdict_status_row({status_name_cell(site.route), status_name_cell(site.workload)},
                                            site.state, site.message));
  return table;
}

StatusTable git_status_table(const StatusReport& status) {
  StatusTable table{"followed project", {"FROM GIT", "COMMIT", "STATE", ""}};
  for (const GitProjectStatus& project : status.git_projects) {
    const std::string state(name_of(project.state));
    table.rows.push_back({{status_name_cell(project.name), problem_line(short_commit(project.commit)), state,
                           problem_line(project.message)},
                          state,
                          project.needs_attention()});
  }
  return table;
}

// A message that does not fit beside its row goes below it, as long as there are spare lines.
std::string render_status_rows(const TableRows& rows, size_t columns, size_t& spare_lines) {
  std::vector<std::string> lines = split(format_table(rows, {.gap = 2}), '\n');
  const bool has_messages = rows.front().back().empty();
  std::string out;
  for (size_t i = 0; i < rows.size(); ++i) {
    std::string& line = lines.at(i);
    line.erase(line.find_last_not_of(' ') + 1);
    std::string below;
    if (const std::string message(trim(rows[i].back()));
        has_messages && !message.empty() && display_width(line) > columns) {
      below = wrap_status_text("  " + message, columns);
      if (count_status_lines(below) > spare_lines)
        below.clear();
      else
        line = trim(line.substr(0, line.size() - message.size()));
    }
    spare_lines -= count_status_lines(below);
    out += cut_to_width(line, columns) + "\n" + below;
  }
  return out;
}

// The rows that do not fit are counted by their states.
std::string render_status_table(const StatusTable& table, size_t columns, size_t& spare_lines) {
  if (table.rows.empty()) return "";
  TableRows rows = {table.headings};
  std::vector<std::string> hidden_states;
  std::map<std::string, size_t> hidden;
  for (size_t i = 0; i < table.rows.size(); ++i) {
    const StatusRow& row = table.rows[i];
    if (i < table.shown)
      rows.push_back(row.cells);
    else if (++hidden[row.state] == 1)
      hidden_states.push_back(row.state);
  }
  std::vector<std::string> parts;
  parts.reserve(hidden_states.size() + 1);
  for (const std::string& state : hidden_states) parts.push_back(fmt::format("{} {}", hidden[state], state));
  if (table.omitted > 0) parts.push_back(fmt::format("{} not listed", table.omitted));
  const std::string more = parts.empty() ? "" : wrap_status_text("... and " + join(parts, ", "), columns);
  return "\n" + render_status_rows(rows, columns, spare_lines) + more;
}

// The tables take turns, first for the rows that need attention and then for the others. Returns the lines
// that they use.
size_t share_status_lines(std::vector<StatusTable>& tables, size_t lines) {
  size_t used = 0;
  for (StatusTable& table : tables) {
    std::ranges::stable_partition(table.rows, &StatusRow::needs_attention);
    table.shown = std::min<size_t>(table.rows.size(), 1);
    if (!table.rows.empty()) used += kMinStatusTableLines + 1;  // with the line that counts the rest
  }
  for (const bool is_for_attention : {true, false})
    for (bool has_grown = true; has_grown;) {
      has_grown = false;
      for (StatusTable& table : tables) {
        if (used >= lines || table.shown == table.rows.size() ||
            table.rows[table.shown].needs_attention != is_for_attention)
          continue;
        ++table.shown;
        ++used;
        has_grown = true;
      }
    }
  return used;
}

std::string render_status_protection(const StatusReport& status, size_t columns) {
  if (status.protection.empty()) return "";
  TableRows rows = {{"PROTECTION", "STATE", ""}};
  for (const ProtectionStatus& protection : status.protection)
    rows.push_back(
        {status_name_cell(protection.name),
         std::string(protection.state == WorkloadState::kStopped ? "off" : name_of(protection.state)),
         problem_line(protection.message)});
  size_t spare_lines = kMaxStatusMessageLines;
  return "\n" + render_status_rows(rows, columns, spare_lines);
}

// ---- Problems

std::string render_status_problem(const Problem& problem, size_t columns) {
  const std::string node = problem.node.empty() ? "" : problem.node + ": ";
  std::string out = wrap_status_text("[" + problem.kind.check() + "] " + node + problem.message, columns);
  if (problem.fix.empty()) return out;
  out += wrap_status_text("  Fix: " + problem.fix, columns);
  Problem first_step = problem;
  first_step.commands.resize(std::min<size_t>(problem.commands.size(), 1));
  // The first line of a fix is its text, which is wrapped above.
  const std::string fix = format_fix(first_step) + "\n";
  out += fix.substr(fix.find('\n') + 1);
  if (problem.commands.size() > 1) out += "    # `panal doctor` shows the other commands\n";
  return out;
}

std::string render_status_problems(DoctorReport report, size_t columns) {
  std::ranges::stable_sort(report.problems, {},
                           [](const Problem& problem) { return problem.kind.is_host_limitation(); });
  std::string out;
  size_t shown = 0;
  for (const Problem& problem : report.problems) {
    const std::string text = render_status_problem(problem, columns);
    if (shown > 0 && count_status_lines(out + text) > kMaxStatusProblemLines) break;
    out += text;
    ++shown;
  }
  std::vector<std::string> rest;
  if (shown < report.problems.size())
    rest.push_back(count_with_noun(report.problems.size() - shown, "more problem"));
  if (!report.hints.empty()) rest.push_back(count_with_noun(report.hints.size(), "hint"));
  if (!rest.empty()) out += "`panal doctor` shows " + join(rest, " and ") + ".\n";
  return out.empty() ? "" : "\n" + out;
}

// ---- The answer

// A node reports its usage, its containers and its ports since the same release.
std::vector<std::string> list_silent_status_nodes(const StatusReport& status) {
  std::vector<std::string> names;
  for (const NodeStatus& node : status.nodes)
    if (!node.usage && !needs_attention(node)) names.push_back(node.name);
  return names;
}

// Lists what is no problem, or none yet, but does not work either.
std::vector<std::string> list_status_doubts(const StatusReport& status,
                                            const std::vector<StatusTable>& tables) {
  std::vector<std::string> doubts;
  for (const StatusTable& table : tables) {
    std::map<std::string, size_t> counts;
    for (const StatusRow& row : table.rows)
      if (row.needs_attention) ++counts[row.state];
    for (const auto& [state, count] : counts)
      doubts.push_back(
          fmt::format("{} {} {}", count_with_noun(count, table.noun), count == 1 ? "is" : "are", state));
  }
  const auto silent = list_silent_status_nodes(status).size();
  if (silent > 0) doubts.push_back(count_with_noun(silent, "node") + " could not be checked fully");
  for (const ProtectionStatus& protection : status.protection)
    if (needs_attention(protection.state) && !status.is_this_node_only)
      doubts.push_back(fmt::format("{} {} {}", lower(protection.name),
                                   protection.name.ends_with('s') ? "are" : "is", name_of(protection.state)));
  return doubts;
}

std::string status_answer(const StatusReport& status, const std::vector<StatusTable>& tables) {
  const std::string scope = status.is_this_node_only ? " on this node" : "";
  if (const size_t count = status.report.problems.size(); count > 0)
    return "Found " + count_with_noun(count, "problem") + scope + ".";
  if (status.nodes.empty()) return "No problems found, but the status is unknown.";
  if (const auto doubts = list_status_doubts(status, tables); !doubts.empty())
    return "No problems found" + scope + ", but " + join(doubts, ", and ") + ".";
  std::vector<std::string> off;
  for (const ProtectionStatus& protection : status.protection)
    if (protection.state == WorkloadState::kStopped) off.push_back(lower(protection.name));
  return "Everything" + scope + " is working" +
         (off.empty() ? "." : ", but " + join(off, " and ") + " are off.");
}

}  // namespace

std::string format_share(uint64_t used_bytes, uint64_t total_bytes) {
  constexpr const char* kUnits[] = {"MiB", "GiB", "TiB", "PiB"};
  double size = static_cast<double>(total_bytes) / (1 << 20);
  size_t unit = 0;
  for (; size >= 1000 && unit + 1 < std::size(kUnits); ++unit) size /= 1024;
  // The percentage is rounded up, as by `df` and in the warning about a full disk.
  return fmt::format("{:.0f}% of {:.{}f}{}", std::ceil(used_percent(used_bytes, total_bytes)), size,
                     size < 10 ? 1 : 0, kUnits[unit]);
}

std::string render_status(const StatusReport& status, size_t columns) {
  std::vector<StatusTable> tables = {node_status_table(status), workload_status_table(status),
                                     site_status_table(status), git_status_table(status)};
  std::string out = wrap_status_text(status_answer(status, tables), columns);
  if (status.is_this_node_only)
    out += "Only this node was checked. Run `panal status` on a manager to see the swarm.\n";
  if (const auto silent = list_silent_status_nodes(status); !silent.empty())
    out += wrap_status_text("Usage, containers and ports are not checked on nodes that do not respond: " +
                                join(silent, ", ") + ".",
                            columns);
  std::string end =
      render_status_protection(status, columns) + render_status_problems(status.report, columns);
  if (status.nodes.empty())
    for (const std::string& note : status.report.notes) end += wrap_status_text(note, columns);

  // The messages of the rows that need attention are worth more than the last rows of a long table.
  const size_t lines = kStatusScreenLines - std::min(kStatusScreenLines, count_status_lines(out + end));
  const size_t reserved =
      list_status_doubts(status, tables).empty() ? 0 : std::min(lines, kMaxStatusMessageLines);
  size_t spare_lines = lines - std::min(lines, share_status_lines(tables, lines - reserved));
  for (const StatusTable& table : tables) out += render_status_table(table, columns, spare_lines);
  return out + end;
}

}  // namespace panal::cli
