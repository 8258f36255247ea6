#include "cli/options/health.h"

#include "cli/options/resources.h"

namespace panal::cli {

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
