// Implements `panal timeline`.
#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/table.h"
#include "cli/format/values.h"
#include "cli/history/requests.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

static constexpr int kTimelinePlotWidth = 24;

namespace {

struct PlottedMetric {
  std::vector<std::optional<double>> mean, max;
};
template <class A>
void fields(A& a, PlottedMetric& metric) {
  a("Mean", metric.mean);
  a("Max", metric.max);
}

struct PlottedSeries {
  history::Workload workload;
  PlottedMetric cpu, memory;
};
template <class A>
void fields(A& a, PlottedSeries& series) {
  fields(a, series.workload);
  a("CPU", series.cpu);
  a("Memory", series.memory);
}

struct PlottedUsage {
  std::vector<PlottedSeries> series;
  std::vector<history::Gap> gaps;
};
template <class A>
void fields(A& a, PlottedUsage& usage) {
  a("Series", usage.series);
  a("Unreachable", usage.gaps);
}

double peak_of(const PlottedMetric& metric) {
  double peak = 0;
  for (const std::optional<double>& value : metric.max) peak = std::max(peak, value.value_or(0));
  return peak;
}

// Draws the maxima, because the means would hide the spike before a failure. `min_scale` keeps noise flat.
std::string draw_plot(const PlottedMetric& metric, double min_scale) {
  static constexpr std::array<const char*, 8> kBars = {"\u2581", "\u2582", "\u2583", "\u2584",
                                                       "\u2585", "\u2586", "\u2587", "\u2588"};
  const double scale = std::max(peak_of(metric), min_scale);
  std::string plot;
  for (const std::optional<double>& value : metric.max)
    plot += value ? kBars[static_cast<size_t>(std::clamp(*value / scale * 8, 0.0, 7.0))] : "\u00b7";
  return plot;
}

std::string timeline_name(const history::Workload& workload) {
  return workload.kind == history::OwnerKind::kNode ? "node " + workload.owner : workload.name();
}

std::string format_usage_plots(const std::vector<PlottedSeries>& all) {
  constexpr double kMinCpuScale = 0.1;
  TableRows rows = {{"NAME", "CPU", "PEAK", "MEMORY", "PEAK"}};
  // The swarm services of a project, or a container with the project's name, have a row of their own.
  const auto label_of = [&all](const history::Workload& workload) {
    const auto has_other_kind = [&](const PlottedSeries& other) {
      return other.workload.kind != workload.kind && timeline_name(other.workload) == timeline_name(workload);
    };
    if (std::ranges::none_of(all, has_other_kind)) return timeline_name(workload);
    return fmt::format("{} ({})", timeline_name(workload), name_of(workload.kind));
  };
  for (const PlottedSeries& series : all)
    rows.push_back({label_of(series.workload), draw_plot(series.cpu, kMinCpuScale),
                    fmt::format("{:.0f}%", 100 * peak_of(series.cpu)), draw_plot(series.memory, 1),
                    peak_of(series.memory) > 0 ? format_binary_size(peak_of(series.memory)) : "-"});
  return format_table(rows, {.gap = 2});
}

std::string format_timeline_events(const std::vector<history::TimelineEvent>& events) {
  constexpr const char* kTimeFormat = "%Y-%m-%d %H:%M:%S";
  TableRows rows = {{"TIME", "NAME", "NODE", "EVENT", "DETAILS"}};
  for (const history::TimelineEvent& event : std::views::reverse(events)) {
    std::vector<std::string> details;
    if (event.exit_code) details.push_back(fmt::format("code {}", *event.exit_code));
    if (!event.detail.empty()) details.push_back(join(split(event.detail, '\n'), " "));
    if (event.count > 1)
      details.push_back(
          fmt::format("{} times since {}", event.count, format_local_time(event.first_time, kTimeFormat)));
    else if (event.type == history::EventType::kRebooted && event.first_time < event.time)
      details.push_back("last record before it: " + format_local_time(event.first_time, kTimeFormat));
    // The leader records the other events, and its name would mislead.
    const bool is_local = !event.container.empty() && event.type != history::EventType::kMoved;
    rows.push_back({format_local_time(event.time, kTimeFormat),
                    event.container.empty() ? timeline_name(event.workload) : event.container,
                    is_local ? event.node : "-", std::string(name_of(event.type)), join(details, "; ")});
  }
  return format_table(rows, {.gap = 2});
}

struct TimelineRequest {
  const Session& session;
  std::string name;
  client::TimeRange period;
};

Result<Json> request_timeline(const TimelineRequest& request, client::Query query) {
  query.add_if_set("name", request.name).add_if_set("node", request.session.args.get("node"));
  return request_history(request.session.client, "GET", add_period(query, request.period));
}

Result<PlottedUsage> request_plots(const TimelineRequest& timeline) {
  const auto request = [&timeline](std::string_view key, std::string_view value) -> Result<PlottedUsage> {
    client::Query query("/panal/history/usage");
    query.add("points", std::to_string(kTimelinePlotWidth)).add(key, value);
    TRY(const Json response, request_timeline(timeline, query));
    return from_json<PlottedUsage>(response);
  };
  TRY(PlottedUsage usage, request("hosts", "1"));
  TRY(const PlottedUsage workloads, request("by", timeline.name.empty() ? "owner" : "service"));
  usage.series.insert(usage.series.end(), workloads.series.begin(), workloads.series.end());
  usage.gaps.insert(usage.gaps.end(), workloads.gaps.begin(), workloads.gaps.end());
  return usage;
}

Result<int> delete_history(const Session& session, const std::string& name) {
  if (name.empty()) return fail(Code::kInvalid, "--delete needs a name");
  if (session.args.has("since") || session.args.has("until"))
    return fail(Code::kInvalid, "--delete deletes the whole history of a name, so it takes no period");
  client::Query query("/panal/history");
  query.add("name", name).add_if_set("node", session.args.get("node"));
  TRY(const Json response, request_history(session.client, "DELETE", query));
  TRY(const history::Report report, from_json<history::Report>(response));
  if (!report.has_found_name && report.gaps.empty()) return unknown_history_name("history", name);
  if (report.has_found_name)
    print_escaped_line("Deleted the events, the usage and the retained logs of " + name + ".");
  std::vector<std::string> errors;
  errors.reserve(report.gaps.size());
  for (const history::Gap& gap : report.gaps)
    errors.push_back("Not deleted on " + gap.node + ": " + gap.error);
  return print_errors(errors);
}

Result<int> show_timeline(Session& session) {
  const Args& args = session.args;
  const std::string name =
      args.positional.empty() ? "" : resolve_history_name(session.client, args, args.positional[0]);
  if (args.get_bool("delete")) return delete_history(session, name);
  TRY(client::TimeRange period, parse_history_period(args));
  if (!period.since) period.since = period.until.value_or(wall_time_now()) - 24h;
  const TimelineRequest request{session, name, period};
  client::Query query("/panal/history/events");
  TRY(const Json response, request_timeline(request, query.add("limit", args.get("tail"))));
  TRY(history::Report report, from_json<history::Report>(response));
  // A large swarm has too many series, but its events are still worth showing.
  const Result<PlottedUsage> usage = request_plots(request);
  if (!usage) print_error("The usage is missing: " + usage.error().message);

  std::vector<std::string> parts;
  if (usage && !usage->series.empty()) parts.push_back(format_usage_plots(usage->series));
  parts.push_back(report.events.empty() ? "No events in this period.\n"
                                        : format_timeline_events(report.events));
  write_or_exit(1, escape_control_characters(join(parts, "\n")));
  const auto is_named = [&name](const history::TimelineEvent& event) {
    return history::Query{.name = history::plain_name(name)}.selects(event.workload, event.container);
  };
  if (!name.empty() && usage && usage->series.empty() && std::ranges::none_of(report.events, is_named))
    print_error("Nothing with the name " + name +
                " has run in this period. Name a service as PROJECT_SERVICE.");
  if (report.is_truncated) print_error("There are earlier events. --tail or --until shows them.");
  if (usage) report.gaps.insert(report.gaps.end(), usage->gaps.begin(), usage->gaps.end());
  return std::max(report_history_gaps(report.gaps), usage ? 0 : 1);
}

constexpr Flag kTimelineFlags[] = {
    {"delete", 0, FlagType::kBool, "Delete the events, the usage and the retained logs of NAME"},
    {"node", 0, FlagType::kString, "Use only what this node has recorded"},
    {"since", 0, FlagType::kString,
     "Start at this timestamp or relative time, such as 42m or 7d (default: a day before the end)"},
    {"tail", 'n', FlagType::kUint, "Show only this many of the most recent events, at most 1000", "200"},
    {"until", 0, FlagType::kString, "End at this timestamp or relative time, such as 42m (default: now)"},
};

}  // namespace

CommandTable timeline_commands() {
  static constexpr Command kCommands[] = {
      {"timeline",
       "",
       "[NAME]",
       "Show the past events and usage of all workloads, or of a project, service, container or node",
       {kTimelineFlags},
       show_timeline},
  };
  return kCommands;
}

}  // namespace panal::cli
