#include "cli/options/health.h"

#include "cli/options/resources.h"

namespace panal::cli {

Result<bool> change_health(const Args& args, JsonObject& health) {
  constexpr std::pair<const char*, const char*> kTimes[] = {
      {"health-interval", "Interval"},
      {"health-timeout", "Timeout"},
      {"health-start-period", "StartPeriod"},
      {"health-start-interval", "StartInterval"},
  };
  bool any = args.has("health-cmd") || args.has("health-retries");
  for (const auto& [flag, key] : kTimes) any |= args.has(flag);
  if (args.on("no-healthcheck")) {
    if (any) return fail(Code::kInvalid, "--no-healthcheck conflicts with --health-* options");
    health = JsonObject{{"Test", JsonArray{"NONE"}}};
    return true;
  }
  // Any other option enables a check that was disabled.
  if (const Json* test = health.if_contains("Test"); any && test && *test == JsonArray{"NONE"})
    health.erase("Test");
  if (args.has("health-cmd")) {
    const std::string command = args.get("health-cmd");
    if (command.empty())
      health.erase("Test");
    else
      health["Test"] = JsonArray{"CMD-SHELL", Json(command)};
  }
  if (args.number("health-retries") < 0) return fail(Code::kInvalid, "--health-retries cannot be negative");
  if (args.has("health-retries")) health["Retries"] = args.number("health-retries");
  for (const auto& [flag, key] : kTimes) {
    if (!args.has(flag)) continue;
    const int64_t time = nanoseconds_of(args.get(flag));
    if (time < 0) return fail(Code::kInvalid, "--" + std::string(flag) + " cannot be negative");
    health[key] = time;
  }
  return any;
}

}  // namespace panal::cli
