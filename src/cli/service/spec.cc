#include "cli/service/spec.h"

#include "cli/command/suggest.h"
#include "cli/format/values.h"
#include "cli/options/health.h"
#include "cli/options/key_values.h"
#include "cli/options/resources.h"

namespace panal::cli {

JsonObject& inner_object(JsonObject& parent, std::string_view key) {
  parent.reserve(64);
  if (!parent.contains(key) || !parent[key].is_object()) parent[key] = JsonObject{};
  return parent[key].get_object();
}
JsonArray& inner_array(JsonObject& parent, std::string_view key) {
  parent.reserve(64);
  if (!parent.contains(key) || !parent[key].is_array()) parent[key] = JsonArray{};
  return parent[key].get_array();
}

static bool any_with(const Args& args, std::initializer_list<std::string> flags) {
  for (const auto& flag : flags)
    if (args.has(flag)) return true;
  return false;
}

// One flag of the group makes the whole block with its defaults.
static void set_rollout(const Args& args, const std::string& prefix, const char* key, JsonObject& spec) {
  const auto flag = [&](const char* name) { return prefix + "-" + name; };
  if (!any_with(args, {flag("parallelism"), flag("delay"), flag("monitor"), flag("failure-action"),
                       flag("max-failure-ratio"), flag("order")}))
    return;
  JsonObject& block = inner_object(spec, key);
  if (block.empty())
    block = {{"Parallelism", 1},
             {"Monitor", 5'000'000'000},
             {"FailureAction", "pause"},
             {"Order", "stop-first"},
             {"MaxFailureRatio", 0}};
  if (args.has(flag("parallelism"))) block["Parallelism"] = args.number(flag("parallelism"));
  if (args.has(flag("delay"))) block["Delay"] = nanoseconds_of(args.get(flag("delay")));
  if (args.has(flag("monitor"))) block["Monitor"] = nanoseconds_of(args.get(flag("monitor")));
  if (args.has(flag("failure-action"))) block["FailureAction"] = args.get(flag("failure-action"));
  if (args.has(flag("order"))) block["Order"] = args.get(flag("order"));
  if (args.has(flag("max-failure-ratio")))
    block["MaxFailureRatio"] = std::strtod(args.get(flag("max-failure-ratio")).c_str(), nullptr);
}

static void set_restart(const Args& args, JsonObject& task) {
  if (!any_with(args, {"restart-condition", "restart-delay", "restart-max-attempts", "restart-window"}))
    return;
  JsonObject& policy = inner_object(task, "RestartPolicy");
  if (policy.empty()) policy = {{"Condition", "any"}, {"Delay", 5'000'000'000}};
  if (args.has("restart-condition")) policy["Condition"] = args.get("restart-condition");
  if (args.has("restart-max-attempts")) policy["MaxAttempts"] = args.number("restart-max-attempts");
  if (args.has("restart-delay")) policy["Delay"] = nanoseconds_of(args.get("restart-delay"));
  if (args.has("restart-window")) policy["Window"] = nanoseconds_of(args.get("restart-window"));
}

static void set_limits(const Args& args, JsonObject& task) {
  for (const auto& [kind, part] : {std::pair{std::string("limit"), "Limits"}, {"reserve", "Reservations"}}) {
    if (args.has(kind + "-cpu"))
      inner_object(inner_object(task, "Resources"), part)["NanoCPUs"] =
          parse_cpus(args.get(kind + "-cpu")).value_or(0);
    if (args.has(kind + "-memory"))
      inner_object(inner_object(task, "Resources"), part)["MemoryBytes"] =
          bytes_of(args.get(kind + "-memory"));
  }
  if (args.has("limit-pids"))
    inner_object(inner_object(task, "Resources"), "Limits")["Pids"] = args.number("limit-pids");
}

static Result<> set_container(const Args& args, JsonObject& container) {
  for (const auto& [flag, key] : {std::pair{"user", "User"},
                                  {"workdir", "Dir"},
                                  {"hostname", "Hostname"},
                                  {"stop-signal", "StopSignal"},
                                  {"isolation", "Isolation"}})
    if (args.has(flag)) container[key] = args.get(flag);
  for (const auto& [flag, key] : {std::pair{"tty", "TTY"}, {"read-only", "ReadOnly"}, {"init", "Init"}})
    if (args.has(flag)) container[key] = args.on(flag);
  for (const auto& [flag, key] : {std::pair{"entrypoint", "Command"}, {"args", "Args"}}) {
    if (!args.has(flag)) continue;
    TRY(const auto words, shell_words(args.get(flag)));
    container[key] = texts(words);
  }
  if (args.has("stop-grace-period"))
    container["StopGracePeriod"] = nanoseconds_of(args.get("stop-grace-period"));
  if (args.has("oom-score-adj")) container["OomScoreAdj"] = args.number("oom-score-adj");
  if (args.has("credential-spec")) {
    const std::string text = args.get("credential-spec");
    const size_t sign = text.find("://");
    const std::string kind = text.substr(0, sign);
    if (sign == text.npos || (kind != "config" && kind != "file" && kind != "registry"))
      return fail(Code::kInvalid,
                  "invalid credential spec: value must be prefixed with \"config://\", \"file://\", or "
                  "\"registry://\"");
    inner_object(container, "Privileges")["CredentialSpec"] =
        JsonObject{{capital(kind), text.substr(sign + 3)}};
  }
  JsonObject health = container.contains("Healthcheck") && container["Healthcheck"].is_object()
                          ? container["Healthcheck"].get_object()
                          : JsonObject{};
  TRY(const bool checks, change_health(args, health));
  if (checks) container["Healthcheck"] = health;
  return {};
}

static Result<> set_mode(const Args& args, JsonObject& spec) {
  JsonObject& mode = inner_object(spec, "Mode");
  if (args.has("replicas")) {
    if (mode.contains("Global") || mode.contains("GlobalJob"))
      return fail(Code::kInvalid, "replicas can only be used with replicated or replicated-job mode");
    if (mode.contains("ReplicatedJob"))
      inner_object(mode, "ReplicatedJob")["TotalCompletions"] = args.number("replicas");
    else
      inner_object(mode, "Replicated")["Replicas"] = args.number("replicas");
  }
  if (args.has("max-concurrent")) {
    if (!mode.contains("ReplicatedJob"))
      return fail(Code::kInvalid, "max-concurrent can only be used with replicated-job mode");
    inner_object(mode, "ReplicatedJob")["MaxConcurrent"] = args.number("max-concurrent");
  }
  if (mode.empty()) spec.erase("Mode");
  return {};
}

Result<> set_values(const Args& args, JsonObject& spec) {
  JsonObject& task = inner_object(spec, "TaskTemplate");
  TRYV(set_container(args, inner_object(task, "ContainerSpec")));
  set_limits(args, task);
  set_restart(args, task);
  set_rollout(args, "update", "UpdateConfig", spec);
  set_rollout(args, "rollback", "RollbackConfig", spec);
  if (args.has("replicas-max-per-node"))
    inner_object(task, "Placement")["MaxReplicas"] = args.number("replicas-max-per-node");
  if (args.has("endpoint-mode"))
    inner_object(spec, "EndpointSpec")["Mode"] = lower(args.get("endpoint-mode"));
  if (args.has("log-driver") || args.has("log-opt")) {
    TRY(const JsonObject options, pairs(args, "log-opt"));
    task["LogDriver"] = JsonObject{{"Name", args.get("log-driver")}, {"Options", options}};
  }
  if (args.on("force")) task["ForceUpdate"] = number_at(Json(task), {"ForceUpdate"}) + 1;
  return set_mode(args, spec);
}

}  // namespace panal::cli
