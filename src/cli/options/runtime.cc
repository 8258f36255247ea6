#include "cli/options/runtime.h"

#include "base/go_number.h"
#include "base/time.h"
#include "cli/command/parse.h"

namespace panal::cli {

int64_t flag_bytes(const std::string& text) { return text == "-1" ? -1 : parse_bytes(text).value_or(0); }
int64_t flag_nanoseconds(const std::string& text) {
  return parse_duration(text).value_or(Duration{}).count();
}

Result<Json> parse_restart_policy(const std::string& text) {
  const size_t colon = text.find(':');
  JsonObject out{{"Name", text.substr(0, colon)}, {"MaximumRetryCount", 0}};
  if (text.empty()) out["Name"] = "no";
  // The retry count is optional, also after a trailing colon.
  if (colon == text.npos || (colon > 0 && colon + 1 == text.size())) return Json(out);
  if (colon == 0)
    return fail(Code::kInvalid, "invalid restart policy format: no policy provided before colon");
  const auto count = parse_go_decimal(text.substr(colon + 1));
  if (!count)
    return fail(Code::kInvalid, "invalid restart policy format: maximum retry count must be an integer");
  out["MaximumRetryCount"] = *count;
  return Json(out);
}

Result<> add_resources(const Args& args, JsonObject& host) {
  constexpr std::pair<const char*, const char*> kIntegerFlags[] = {
      {"blkio-weight", "BlkioWeight"},
      {"cpu-period", "CpuPeriod"},
      {"cpu-quota", "CpuQuota"},
      {"cpu-rt-period", "CpuRealtimePeriod"},
      {"cpu-rt-runtime", "CpuRealtimeRuntime"},
      {"cpu-shares", "CpuShares"},
      {"pids-limit", "PidsLimit"},
  };
  for (const auto& [flag, key] : kIntegerFlags)
    if (args.has(flag)) host[key] = args.get_int(flag);
  for (const auto& [flag, key] : {std::pair{"cpuset-cpus", "CpusetCpus"}, {"cpuset-mems", "CpusetMems"}})
    if (args.has(flag)) host[key] = args.get(flag);
  for (const auto& [flag, key] : {std::pair{"memory", "Memory"},
                                  {"memory-reservation", "MemoryReservation"},
                                  {"memory-swap", "MemorySwap"},
                                  {"kernel-memory", "KernelMemory"}})
    if (args.has(flag)) host[key] = flag_bytes(args.get(flag));
  if (args.has("cpus")) host["NanoCpus"] = parse_cpus(args.get("cpus")).value_or(0);
  return {};
}

Result<bool> apply_health_flags(const Args& args, HealthConfig& health) {
  const std::pair<const char*, int64_t*> durations[] = {
      {"health-interval", &health.interval},
      {"health-timeout", &health.timeout},
      {"health-start-period", &health.start_period},
      {"health-start-interval", &health.start_interval},
  };
  const std::vector<std::string> disabled = {"NONE"};
  bool has_health_flag = args.has("health-cmd") || args.has("health-retries");
  for (const auto& [flag, nanoseconds] : durations) has_health_flag |= args.has(flag);
  if (args.get_bool("no-healthcheck")) {
    if (has_health_flag) return fail(Code::kInvalid, "--no-healthcheck conflicts with --health-* options");
    health = {.test = disabled};
    return true;
  }

  // Any other option enables a check that was disabled. Without a test, the image's own applies.
  if (args.has("health-cmd") || (has_health_flag && health.test == disabled)) health.test.clear();
  if (const std::string command = args.get("health-cmd"); !command.empty())
    health.test = {"CMD-SHELL", command};
  const int64_t retries = args.get_int("health-retries");
  if (retries < 0) return fail(Code::kInvalid, "--health-retries cannot be negative");
  if (!std::in_range<int>(retries)) return fail(Code::kInvalid, "--health-retries is too large");
  if (args.has("health-retries")) health.retries = static_cast<int>(retries);
  for (const auto& [flag, nanoseconds] : durations) {
    if (!args.has(flag)) continue;
    *nanoseconds = flag_nanoseconds(args.get(flag));
    if (*nanoseconds < 0) return fail(Code::kInvalid, "--" + std::string(flag) + " cannot be negative");
  }
  return has_health_flag;
}

}  // namespace panal::cli
