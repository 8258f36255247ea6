#include "api/history/routes.h"

#include <cmath>

#include "api/access/gate.h"
#include "base/text.h"

namespace panal::history {

static Result<int64_t> parse_count(const HttpRequest& request, const std::string& name, int64_t fallback) {
  const auto count = parse_int(request.param(name, std::to_string(fallback)));
  if (count && *count >= 1 && *count <= kMaxResults) return *count;
  return fail(Code::kInvalid, name + " must be from 1 to " + std::to_string(kMaxResults));
}

static Result<WallTime> parse_bound(const HttpRequest& request, const std::string& name, WallTime now,
                                    WallTime fallback) {
  if (request.param(name).empty()) return fallback;
  TRY(const WallTime time, parse_time_parameter(request.param(name), now));
  return std::max(time, WallTime{});
}

// A user who is limited to stacks gets the records of what these stacks consist of now.
static Result<Query> parse_selection(ApiDeps& deps, const Call& call, Topic topic) {
  const HttpRequest& request = call.request();
  Query query{topic, plain_name(request.param("name")), plain_name(request.param("service"))};
  if (!request.param("kind").empty() && !from_name(request.param("kind"), query.kind.emplace()))
    return fail(Code::kInvalid, "kind must be stack, project, service, container or node");
  if (query.name.empty() && (topic == Topic::kLogs || topic == Topic::kDeletion))
    return fail(Code::kInvalid, "name is required");

  const access::Rights rights = rights_of(deps, call.user);
  query.is_limited = !rights.sees_all_stacks();
  if (query.is_limited)
    for (const std::string& stack : rights.grants().stacks)
      std::ranges::move(current_incarnations(rights.store(), stack), std::back_inserter(query.incarnations));
  return query;
}

static Result<Query> parse_list_query(ApiDeps& deps, const Call& call, Topic topic) {
  constexpr int64_t kDefaultLimit = 200;
  const HttpRequest& request = call.request();
  TRY(Query query, parse_selection(deps, call, topic));
  TRY(query.since, parse_bound(request, "since", deps.loop.wall_now(), query.since));
  TRY(query.until, parse_bound(request, "until", deps.loop.wall_now(), query.until));
  TRY(query.limit, parse_count(request, "limit", kDefaultLimit));
  query.pattern = request.param("grep");
  TRYV(LinePattern::parse(query.pattern));
  return query;
}

static Task<Result<>> handle_list(SwarmHistory& history, Topic topic, ApiDeps& deps, Call& call) {
  CO_TRY(Query query, parse_list_query(deps, call, topic));
  CO_TRY(const Report report, co_await history.find(std::move(query), call.request().param("node")));
  JsonObject response{{"Truncated", report.is_truncated}, {"Unreachable", to_json(report.gaps)}};
  if (topic == Topic::kEvents) {
    response["Events"] = to_json(report.events);
  } else {
    response["Lines"] = to_json(report.lines);
    response["Found"] = report.has_found_name;
  }
  co_return co_await call.reply_json(200, response);
}

static Result<Query> parse_usage_query(ApiDeps& deps, const Call& call) {
  constexpr int64_t kDefaultPoints = 120;
  const HttpRequest& request = call.request();
  const WallTime now = deps.loop.wall_now();
  TRY(Query query, parse_selection(deps, call, request.flag("hosts") ? Topic::kHostUsage : Topic::kUsage));
  TRY(query.until, parse_bound(request, "until", now, now));
  TRY(query.since, parse_bound(request, "since", now, std::max(query.until - 1h, WallTime{})));
  TRY(query.limit, parse_count(request, "points", kDefaultPoints));
  query.is_by_owner = request.param("by") == "owner";
  if (!query.is_by_owner && request.param("by", "service") != "service")
    return fail(Code::kInvalid, "by must be service or owner");
  return query;
}

static JsonObject metric_json(const std::vector<UsagePoint>& points, size_t metric) {
  const auto number = [metric](const UsagePoint& point, const Metrics& values) {
    constexpr double kCpuPrecision = 1e4;
    // Whatever runs has memory, so 0 means that the kernel does not count it.
    if (point.weight == 0 || (metric == kMemory && point.max[kMemory] == 0)) return Json(nullptr);
    return metric == kCpu ? Json(std::round(values[metric] * kCpuPrecision) / kCpuPrecision)
                          : Json(static_cast<int64_t>(std::llround(values[metric])));
  };
  JsonArray means, maxima;
  for (const UsagePoint& point : points) {
    means.push_back(number(point, point.mean));
    maxima.push_back(number(point, point.max));
  }
  JsonObject json;
  json["Mean"] = std::move(means);
  json["Max"] = std::move(maxima);
  return json;
}

static JsonObject series_json(const Workload& workload, const std::vector<UsagePoint>& points) {
  static constexpr std::array<const char*, kMetricCount> kNames = {
      "CPU", "Memory", "NetworkIn", "NetworkOut", "DiskRead", "DiskWrite", "DiskUsed"};
  const bool is_host = workload.kind == OwnerKind::kNode;
  JsonObject series = to_json(workload).as_object();
  if (is_host) series["Node"] = workload.owner;
  for (size_t metric = 0; metric < kMetricCount; ++metric)
    if (is_host || metric != kDiskUsed) series[kNames[metric]] = metric_json(points, metric);
  return series;
}

static Task<Result<>> handle_usage(SwarmHistory& history, ApiDeps& deps, Call& call) {
  CO_TRY(Query query, parse_usage_query(deps, call));
  CO_TRY(const UsageReport report,
         co_await history.find_usage(std::move(query), call.request().param("node")));
  JsonArray series;
  for (const auto& [key, points] : report.table.all())
    if (const std::optional<Workload> workload = Workload::parse(key))
      series.emplace_back(series_json(*workload, points));
  JsonObject response{{"Start", report.table.intervals().start * 60},
                      {"Step", report.table.intervals().minutes * 60},
                      {"Unreachable", to_json(report.gaps)}};
  response["Series"] = std::move(series);
  co_return co_await call.reply_json(200, std::move(response));
}

static Task<Result<>> handle_deletion(SwarmHistory& history, ApiDeps& deps, Call& call) {
  CO_TRY(Query query, parse_selection(deps, call, Topic::kDeletion));
  call.object = query.name;
  CO_TRY(const Report report, co_await history.find(std::move(query), call.request().param("node")));
  co_return co_await call.reply_json(
      200, JsonObject{{"Found", report.has_found_name}, {"Unreachable", to_json(report.gaps)}});
}

void add_routes(Api& api, SwarmHistory& history) {
  api.route("GET", "/panal/history/events", Access::kRead,
            std::bind_front(handle_list, std::ref(history), Topic::kEvents));
  api.route("GET", "/panal/history/usage", Access::kRead, std::bind_front(handle_usage, std::ref(history)));
  api.route("GET", "/panal/history/logs", Access::kLogs,
            std::bind_front(handle_list, std::ref(history), Topic::kLogs));
  api.route("DELETE", "/panal/history", Access::kAdmin, std::bind_front(handle_deletion, std::ref(history)));
}

}  // namespace panal::history
