#include "cli/history/log_search.h"

#include <algorithm>
#include <ranges>

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/history/requests.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

static constexpr int64_t kMaxHistoryLines = 1'000'000;

static Result<int64_t> parse_history_tail(const Args& args) {
  if (!args.has("tail")) return history::kMaxResults;
  const auto count = args.get("tail") == "all" ? kMaxHistoryLines : parse_int(args.get("tail"));
  if (count && *count >= 1 && *count <= kMaxHistoryLines) return *count;
  return fail(Code::kInvalid,
              "with --history, --tail must be all, or from 1 to " + std::to_string(kMaxHistoryLines));
}

static Result<> add_newest_lines(const client::Client& client, const Args& args, const std::string& name,
                                 int64_t count, history::Report& total) {
  TRY(client::TimeRange range, parse_history_period(args));
  for (;;) {
    client::Query query("/panal/history/logs");
    query.add("name", name).add("limit", std::to_string(std::min(count, history::kMaxResults)));
    query.add_if_set("grep", args.get("grep")).add_if_set("node", args.get("node"));
    TRY(const Json response, request_history(client, "GET", add_period(query, range)));
    TRY(const history::Report page, from_json<history::Report>(response));
    total.lines.insert(total.lines.end(), page.lines.begin(), page.lines.end());
    total.gaps.insert(total.gaps.end(), page.gaps.begin(), page.gaps.end());
    total.has_found_name |= page.has_found_name;
    count -= std::ssize(page.lines);
    if (!page.is_truncated || page.lines.empty() || count <= 0) {
      total.is_truncated |= page.is_truncated;
      return {};
    }
    range.until = page.lines.back().time;
  }
}

// A task's name ends with its ID, which is shortened as in `service logs`.
static std::string history_line_prefix(const history::FoundLine& line) {
  constexpr size_t kShortIdLength = 12;
  const bool is_task = !line.workload.incarnation.empty();
  const size_t length = is_task ? line.container.rfind('.') + 1 + kShortIdLength : std::string::npos;
  return line.container.substr(0, length) + "@" + line.node + " | ";
}

Result<int> search_log_history(const client::Client& client, const Args& args,
                               const std::vector<std::string>& names) {
  for (const char* flag : {"follow", "details", "index"})
    if (args.has(flag))
      return fail(Code::kInvalid, std::string("--") + flag + " cannot be used with --history or --grep");
  TRY(const int64_t count, parse_history_tail(args));
  history::Report report;
  for (const std::string& name : names)
    TRYV(add_newest_lines(client, args, resolve_history_name(client, args, name), count, report));
  if (!report.has_found_name && report.gaps.empty()) return unknown_history_name("log", join(names, " or "));
  std::ranges::stable_sort(report.lines, std::greater(), &history::FoundLine::time);

  const bool has_prefix = !args.get_bool("raw") && !args.get_bool("no-log-prefix");
  for (const history::FoundLine& line : report.lines | std::views::take(count) | std::views::reverse) {
    const std::string time = args.get_bool("timestamps") ? rfc3339_nano(line.time) + " " : "";
    const std::string prefix = has_prefix ? escape_control_characters(history_line_prefix(line)) : "";
    write_or_exit(1, time + prefix + line.text + "\n");
  }
  if (report.lines.empty()) print_error("No retained line of " + join(names, " or ") + " matches.");
  if ((report.is_truncated || std::ssize(report.lines) > count) && !args.has("tail"))
    print_error("These are the newest " + std::to_string(count) + " lines. --tail shows more.");
  return report_history_gaps(report.gaps);
}

}  // namespace panal::cli
