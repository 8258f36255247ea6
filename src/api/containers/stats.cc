// The stats and top endpoints. The daemon reads the counters only while a client is connected.
#include "api/api.h"
#include "api/body.h"
#include "base/fd.h"
#include "base/text.h"
#include "container/top.h"
#include "engine/containers/transitions.h"

namespace panal {

static JsonObject cpu_json(const CgroupStats& u) {
  JsonObject usage{{"total_usage", u.cpu_total_ns},
                   {"usage_in_kernelmode", u.cpu_system_ns},
                   {"usage_in_usermode", u.cpu_user_ns}};
  if (!u.per_cpu_ns.empty()) usage["percpu_usage"] = json_array(u.per_cpu_ns);
  JsonObject out{{"cpu_usage", usage}};
  // An empty sample has no host CPU time, and omits the host's fields.
  if (u.host_cpu_ns) {
    out["system_cpu_usage"] = u.host_cpu_ns;
    out["online_cpus"] = u.online_cpus;
  }
  out["throttling_data"] = JsonObject{
      {"periods", u.periods}, {"throttled_periods", u.throttled_periods}, {"throttled_time", u.throttled_ns}};
  return out;
}

static JsonObject memory_json(const CgroupStats& usage) {
  JsonObject out;
  // An empty sample, such as that of a stopped container, gives an empty object.
  if (usage.memory_bytes == 0 && usage.memory.empty()) return out;
  out["usage"] = usage.memory_bytes;
  out["stats"] = to_json(usage.memory);
  out["limit"] = usage.memory_limit_bytes;
  // Docker reports the remaining fields only on cgroup v1.
  if (usage.v2) return out;
  out["max_usage"] = usage.memory_peak_bytes;
  if (usage.memory_failures) out["failcnt"] = usage.memory_failures;
  return out;
}

static Json counts_json(const std::vector<BlkioCounter>& counts) {
  if (counts.empty()) return nullptr;
  JsonArray out;
  for (const auto& c : counts)
    out.push_back(JsonObject{{"major", c.major}, {"minor", c.minor}, {"op", c.op}, {"value", c.value}});
  return out;
}

// Parses /proc/PID/net/dev, whose lines are "eth0: bytes packets errs drop fifo frame compressed multicast"
// for received data, followed by the same for sent data.
static std::optional<JsonObject> networks_json(ApiDeps& deps, const Container& c) {
  // A container in the network mode "container:NAME" reports the interfaces of that container.
  const Container* owner = &deps.containers.records().network_owner(c);
  if (network_mode(*owner) == "host" || is_on_none_network(*owner) || owner->state.pid <= 0)
    return std::nullopt;
  static constexpr const char* kNames[] = {"rx_bytes", "rx_packets", "rx_errors", "rx_dropped",
                                           nullptr,    nullptr,      nullptr,     nullptr,
                                           "tx_bytes", "tx_packets", "tx_errors", "tx_dropped"};
  JsonObject out;
  for (const auto& line : split(
           read_file("/proc/" + std::to_string(owner->state.pid) + "/net/dev", 1 << 20).value_or(""), '\n')) {
    const size_t colon = line.find(':');
    const std::string name(trim(line.substr(0, colon)));
    if (colon == std::string::npos || name == "lo") continue;
    JsonObject counts;
    size_t column = 0;
    for (const auto& field : split(line.substr(colon + 1), ' ')) {
      if (field.empty()) continue;
      if (column < std::size(kNames) && kNames[column])
        counts[kNames[column]] = std::strtoull(field.c_str(), nullptr, 10);
      ++column;
    }
    out[name] = counts;
  }
  return out;
}

namespace {
struct Sample {
  CgroupStats usage;
  std::optional<WallTime> at;  // unset if nothing was measured
};
}  // namespace

static Sample take_sample(ApiDeps& deps, const Container& c) {
  auto usage = deps.containers.runtime().usage(cgroup_of(c));
  if (!usage || !is_up(c.state.phase)) return {};
  return {std::move(*usage), deps.loop.wall_now()};
}

static Json stats_json(ApiDeps& deps, const Container& c, const Sample& current, const Sample& previous) {
  // This is Go's zero time. It marks an empty sample, such as the one before the first.
  const char* zero_time = "0001-01-01T00:00:00Z";
  const auto time = [&](const Sample& s) { return s.at ? rfc3339_nano(*s.at) : std::string(zero_time); };
  JsonObject pids;
  if (current.at) {
    pids["current"] = current.usage.pids;
    // A limit of 0 means unlimited, which Docker reports as the largest number.
    pids["limit"] = current.usage.pids_limit ? current.usage.pids_limit : UINT64_MAX;
  }
  JsonObject blkio{{"io_service_bytes_recursive", counts_json(current.usage.io_bytes)},
                   {"io_serviced_recursive", counts_json(current.usage.io_operations)}};
  for (const char* unsupported : {"io_queue_recursive", "io_service_time_recursive", "io_wait_time_recursive",
                                  "io_merged_recursive", "io_time_recursive", "sectors_recursive"})
    blkio[unsupported] = nullptr;
  // On cgroup v1, Docker reports a counter without entries as an empty list instead of null.
  if (current.at && !current.usage.v2)
    for (auto& [name, counts] : blkio)
      if (counts.is_null()) counts = JsonArray();
  JsonObject out{{"name", "/" + c.name},
                 {"id", c.id},
                 {"read", time(current)},
                 {"preread", time(previous)},
                 {"pids_stats", pids},
                 {"blkio_stats", blkio},
                 {"num_procs", 0},
                 {"storage_stats", JsonObject{}},
                 {"cpu_stats", cpu_json(current.usage)},
                 {"precpu_stats", cpu_json(previous.usage)},
                 {"memory_stats", memory_json(current.usage)}};
  if (current.at)
    if (auto networks = networks_json(deps, c)) out["networks"] = std::move(*networks);
  return out;
}

static Task<Result<>> handle_stats(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const bool stream = call.request().flag("stream", /*fallback=*/true);
  // API 1.41 added "one-shot", which responds without a second sample, and API 1.52 added "os_type".
  const bool one_shot = api_minor_version(call.request()) >= 41 && call.request().flag("one-shot");
  if (stream && one_shot) co_return fail(Code::kInvalid, "cannot have stream=true and one-shot=true");
  co_await wait_for_transition(deps.loop, live);
  Sample previous;
  const auto encode_sample = [&](const Sample& current) {
    Json out = stats_json(deps, live->record, current, previous);
    if (api_minor_version(call.request()) >= 52) out.get_object()["os_type"] = "linux";
    return dump(out);
  };
  if (!stream) {
    const bool running = is_up(live->record.state.phase);
    // Clients compute CPU usage from the difference between two samples.
    if (!one_shot && running) {
      previous = take_sample(deps, live->record);
      co_await deps.loop.sleep(1s);
    }
    co_return co_await call.reply(200, encode_sample(take_sample(deps, live->record)));
  }
  // A disconnect wakes the wait between two samples.
  call.http.on_close([live, &deps] { live->changed.notify(deps.loop); });
  CO_TRYV(co_await call.http.begin_chunked(200, "application/json"));
  const auto is_over = [&] { return call.http.is_closed() || live->removed; };
  while (!is_over()) {
    const Sample current = take_sample(deps, live->record);
    CO_TRYV(co_await call.http.write(encode_sample(current) + "\n"));
    previous = current;
    (void)co_await live->changed.wait_until(deps.loop, is_over, 1s);
  }
  co_return co_await call.http.end_chunked();
}

static Task<Result<>> handle_top(ApiDeps& deps, Call& call) {
  CO_TRY(auto args, parse_ps_args(call.request().param("ps_args")));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  co_await wait_for_transition(deps.loop, live);
  const Phase phase = live->record.state.phase;
  if (phase == Phase::kRestarting) co_return fail(restarting_error(live->record));
  if (!is_up(phase)) co_return fail(Code::kConflict, "container " + live->record.id + " is not running");
  const std::set<int> pids = deps.containers.runtime().processes(cgroup_of(live->record));
  std::string list;
  // Builds "-qPID,PID,...", which restricts ps to the container's processes.
  for (const int pid : pids) list += (list.empty() ? "-q" : ",") + std::to_string(pid);
  auto args_with_pids = args;
  args_with_pids.push_back(list);
  auto output = co_await deps.containers.runtime().ps(std::move(args_with_pids));
  if (!output)
    output = co_await deps.containers.runtime().ps(std::move(args));  // some options of ps conflict with -q
  if (!output) co_return std::unexpected(output.error());
  CO_TRY(const ProcessTable table, parse_ps(*output, pids));
  JsonArray processes;
  for (const auto& row : table.rows) {
    JsonArray columns;
    for (const auto& column : row) columns.push_back(Json(to_utf8(column)));
    processes.push_back(std::move(columns));
  }
  deps.containers.events().emit(live->record, "top");
  co_return co_await call.reply_json(
      200, JsonObject{{"Titles", json_array(table.titles)}, {"Processes", processes}});
}

void add_container_stats_routes(Api& api) {
  api.route("GET", "/containers/{}/stats", {Access::kRead, Subject::kContainer}, handle_stats,
            RouteScope::kSwarmTasks);
  api.route("GET", "/containers/{}/top", {Access::kControl, Subject::kContainer}, handle_top,
            RouteScope::kSwarmTasks);
}

}  // namespace panal
