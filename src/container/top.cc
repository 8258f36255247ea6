#include "container/top.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static std::vector<std::string> split_fields(std::string_view line) {
  std::vector<std::string> out;
  constexpr std::string_view kWhitespace = " \t\r\f\n";
  for (size_t at = line.find_first_not_of(kWhitespace); at != std::string_view::npos;) {
    const size_t end = std::min(line.find_first_of(kWhitespace, at), line.size());
    out.emplace_back(line.substr(at, end - at));
    at = line.find_first_not_of(kWhitespace, end);
  }
  return out;
}

Result<std::vector<std::string>> parse_ps_args(const std::string& ps_args) {
  if (ps_args.size() > 4096) return fail(Code::kInvalid, "ps: too many arguments");
  std::vector<std::string> args = split_fields(ps_args);
  if (args.empty()) args.push_back("-ef");
  for (size_t i = 0; i < args.size(); ++i) {
    // ps renames a column with "-o COLUMN=TITLE". parse_ps() selects the rows by the column titled PID, so
    // another column with that title would show processes outside the container.
    const size_t equals = args[i].find('=');
    if (i == 0 || equals == std::string::npos) continue;
    const std::string column = args[i].substr(0, equals);
    // If nothing follows the "=", the next argument is taken as the title.
    const std::string title = equals + 1 < args[i].size() ? args[i].substr(equals + 1)
                              : i + 1 < args.size()       ? args[i + 1]
                                                          : "";
    if (title.starts_with("PID") && column != "pid")
      return fail(Code::kInvalid, "specifying \"" + column + "=" + title + "\" is not allowed");
  }
  return args;
}

Result<ProcessTable> parse_ps(const std::string& output, const std::set<int>& pids) {
  ProcessTable table;
  const auto lines = split(output, '\n');
  table.titles = split_fields(lines[0]);
  const auto title = std::ranges::find(table.titles, "PID");
  if (title == table.titles.end()) return fail(Code::kInternal, "Couldn't find PID field in ps output");
  const auto column = static_cast<size_t>(title - table.titles.begin());
  bool in_container = false;
  for (size_t i = 1; i < lines.size(); ++i) {
    auto columns = split_fields(lines[i]);
    if (columns.size() <= column) continue;
    if (columns[column] != "-") {
      const auto pid = parse_int(columns[column]);
      if (!pid)
        return fail(Code::kInternal, "Unexpected pid '" + columns[column] + "': strconv.Atoi: parsing \"" +
                                         columns[column] + "\": invalid syntax");
      in_container = pids.contains(static_cast<int>(*pid));
    }
    if (!in_container) continue;
    while (columns.size() > table.titles.size()) {  // the command contains spaces
      columns[columns.size() - 2] += " " + columns.back();
      columns.pop_back();
    }
    table.rows.push_back(std::move(columns));
  }
  return table;
}

}  // namespace panal
