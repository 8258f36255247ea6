#include "cli/options/health.h"

#include "cli/options/resources.h"

namespace panal::cli {

Result<bool> apply_health_flags(const Args& args, JsonObject& health) {
  constexpr std::pair<const char*, const char*> kDurationFlags[] = {
      {"health-interval", "Interval"},
      {"health-timeout", "Timeout"},
      {"health-start-period", "StartPeriod"},
      {"health-start-interval", "StartInterval"},
  };
  bool has_health_flag = args.has("health-cmd") || args.has("health-retries");
  for (const auto& [flag, key] : kDurationFlags) has_health_flag |= args.has(flag);
  if (args.get_bool("no-healthcheck")) {
    if (has_health_flag) return fail(Code::kInvalid, "--no-healthcheck conflicts with --health-* options");
    health = JsonObject{{"Test", JsonArray{"NONE"}}};
    return true;
  }
  // Any other option enables a check that was disabled.
  if (const Json* test = health.if_contains("Test"); has_health_flag && test && *test == JsonArray{"NONE"})
    health.erase("Test");
  if (args.has("health-cmd")) {
    const std::string command = args.get("health-cmd");
    // Without a Test, the image's own health check applies.
    if (command.empty())
      health.erase("Test");
    else
      health["Test"] = JsonArray{"CMD-SHELL", Json(command)};
  }
  if (args.get_int("health-retries") < 0) return fail(Code::kInvalid, "--health-retries cannot be negative");
  if (args.has("health-retries")) health["Retries"] = args.get_int("health-retries");
  for (const auto& [flag, key] : kDurationFlags) {
    if (!args.has(flag)) continue;
    const int64_t nanoseconds = flag_nanoseconds(args.get(flag));
    if (nanoseconds < 0) return fail(Code::kInvalid, "--" + std::string(flag) + " cannot be negative");
    health[key] = nanoseconds;
  }
  return has_health_flag;
}

}  // namespace panal::cli
