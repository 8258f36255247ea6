#include "cli/service/spec_from_flags.h"

#include "cli/command/parse.h"
#include "cli/format/values.h"
#include "cli/options/health.h"
#include "cli/options/key_values.h"
#include "cli/options/resources.h"

namespace panal::cli {

JsonObject& ensure_object(JsonObject& parent, std::string_view key) {
  // No object in a spec has 64 members, so later insertions never reallocate.
  parent.reserve(64);
  if (!parent.contains(key) || !parent[key].is_object()) parent[key] = JsonObject{};
  return parent[key].get_object();
}
JsonArray& ensure_array(JsonObject& parent, std::string_view key) {
  // No object in a spec has 64 members, so later insertions never reallocate.
  parent.reserve(64);
  if (!parent.contains(key) || !parent[key].is_array()) parent[key] = JsonArray{};
  return parent[key].get_array();
}

static bool has_any_flag(const Args& args, std::initializer_list<std::string> flags) {
  for (const auto& flag : flags)
    if (args.has(flag)) return true;
  return false;
}

// Applies the --update-* or --rollback-* flags, as `prefix` selects, to `spec[key]`. If one of them is given
// and the spec has no such config yet, the other fields get their defaults.
static void set_update_config(const Args& args, const std::string& prefix, const char* key,
                              JsonObject& spec) {
  const auto flag = [&](const char* name) { return prefix + "-" + name; };
  if (!has_any_flag(args, {flag("parallelism"), flag("delay"), flag("monitor"), flag("failure-action"),
                           flag("max-failure-ratio"), flag("order")}))
    return;
  JsonObject& config = ensure_object(spec, key);
  if (config.empty())
    // The API takes durations in nanoseconds, so the default monitor period is five seconds.
    config = {{"Parallelism", 1},
              {"Monitor", 5'000'000'000},
              {"FailureAction", "pause"},
              {"Order", "stop-first"},
              {"MaxFailureRatio", 0}};
  if (args.has(flag("parallelism"))) config["Parallelism"] = args.get_int(flag("parallelism"));
  if (args.has(flag("delay"))) config["Delay"] = flag_nanoseconds(args.get(flag("delay")));
  if (args.has(flag("monitor"))) config["Monitor"] = flag_nanoseconds(args.get(flag("monitor")));
  if (args.has(flag("failure-action"))) config["FailureAction"] = args.get(flag("failure-action"));
  if (args.has(flag("order"))) config["Order"] = args.get(flag("order"));
  if (args.has(flag("max-failure-ratio")))
    config["MaxFailureRatio"] = std::strtod(args.get(flag("max-failure-ratio")).c_str(), nullptr);
}

static void set_restart_policy(const Args& args, JsonObject& task) {
  if (!has_any_flag(args, {"restart-condition", "restart-delay", "restart-max-attempts", "restart-window"}))
    return;
  JsonObject& policy = ensure_object(task, "RestartPolicy");
  // The API takes durations in nanoseconds, so the default delay is five seconds.
  if (policy.empty()) policy = {{"Condition", "any"}, {"Delay", 5'000'000'000}};
  if (args.has("restart-condition")) policy["Condition"] = args.get("restart-condition");
  if (args.has("restart-max-attempts")) policy["MaxAttempts"] = args.get_int("restart-max-attempts");
  if (args.has("restart-delay")) policy["Delay"] = flag_nanoseconds(args.get("restart-delay"));
  if (args.has("restart-window")) policy["Window"] = flag_nanoseconds(args.get("restart-window"));
}

static void set_resources(const Args& args, JsonObject& task) {
  for (const auto& [kind, section] :
       {std::pair{std::string("limit"), "Limits"}, {"reserve", "Reservations"}}) {
    if (args.has(kind + "-cpu"))
      ensure_object(ensure_object(task, "Resources"), section)["NanoCPUs"] =
          parse_cpus(args.get(kind + "-cpu")).value_or(0);
    if (args.has(kind + "-memory"))
      ensure_object(ensure_object(task, "Resources"), section)["MemoryBytes"] =
          flag_bytes(args.get(kind + "-memory"));
  }
  if (args.has("limit-pids"))
    ensure_object(ensure_object(task, "Resources"), "Limits")["Pids"] = args.get_int("limit-pids");
  if (args.has("memory-swap"))
    ensure_object(task, "Resources")["SwapBytes"] = flag_bytes(args.get("memory-swap"));
  if (args.has("memory-swappiness"))
    ensure_object(task, "Resources")["MemorySwappiness"] = args.get_int("memory-swappiness");
}

static Result<> set_container_spec(const Args& args, JsonObject& container) {
  for (const auto& [flag, key] : {std::pair{"user", "User"},
                                  {"workdir", "Dir"},
                                  {"hostname", "Hostname"},
                                  {"stop-signal", "StopSignal"},
                                  {"isolation", "Isolation"}})
    if (args.has(flag)) container[key] = args.get(flag);
  for (const auto& [flag, key] : {std::pair{"tty", "TTY"}, {"read-only", "ReadOnly"}, {"init", "Init"}})
    if (args.has(flag)) container[key] = args.get_bool(flag);
  for (const auto& [flag, key] : {std::pair{"entrypoint", "Command"}, {"args", "Args"}}) {
    if (!args.has(flag)) continue;
    TRY(const auto command, parse_command_flag(args.get(flag)));
    container[key] = to_json_array(command);
  }
  if (args.has("stop-grace-period"))
    container["StopGracePeriod"] = flag_nanoseconds(args.get("stop-grace-period"));
  if (args.has("oom-score-adj")) container["OomScoreAdj"] = args.get_int("oom-score-adj");
  if (args.has("credential-spec")) {
    const std::string text = args.get("credential-spec");
    const size_t separator = text.find("://");
    const std::string kind = text.substr(0, separator);
    if (separator == text.npos || (kind != "config" && kind != "file" && kind != "registry"))
      return fail(Code::kInvalid,
                  "invalid credential spec: value must be prefixed with \"config://\", \"file://\", or "
                  "\"registry://\"");
    ensure_object(container, "Privileges")["CredentialSpec"] =
        JsonObject{{capitalize(kind), text.substr(separator + 3)}};
  }
  // The flags are applied to a copy, so that the spec gains no empty Healthcheck if none of them is given.
  JsonObject health = container.contains("Healthcheck") && container["Healthcheck"].is_object()
                          ? container["Healthcheck"].get_object()
                          : JsonObject{};
  TRY(const bool has_health_flags, apply_health_flags(args, health));
  if (has_health_flags) container["Healthcheck"] = health;
  return {};
}

// Applies --replicas and --max-concurrent to the mode that the spec already has.
static Result<> set_replica_counts(const Args& args, JsonObject& spec) {
  JsonObject& mode = ensure_object(spec, "Mode");
  if (args.has("replicas")) {
    if (mode.contains("Global") || mode.contains("GlobalJob"))
      return fail(Code::kInvalid, "replicas can only be used with replicated or replicated-job mode");
    if (mode.contains("ReplicatedJob"))
      ensure_object(mode, "ReplicatedJob")["TotalCompletions"] = args.get_int("replicas");
    else
      ensure_object(mode, "Replicated")["Replicas"] = args.get_int("replicas");
  }
  if (args.has("max-concurrent")) {
    if (!mode.contains("ReplicatedJob"))
      return fail(Code::kInvalid, "max-concurrent can only be used with replicated-job mode");
    ensure_object(mode, "ReplicatedJob")["MaxConcurrent"] = args.get_int("max-concurrent");
  }
  // ensure_object() has created the member. Without it, the daemon applies its default mode.
  if (mode.empty()) spec.erase("Mode");
  return {};
}

Result<> apply_scalar_flags(const Args& args, JsonObject& spec) {
  JsonObject& task = ensure_object(spec, "TaskTemplate");
  TRYV(set_container_spec(args, ensure_object(task, "ContainerSpec")));
  set_resources(args, task);
  set_restart_policy(args, task);
  set_update_config(args, "update", "UpdateConfig", spec);
  set_update_config(args, "rollback", "RollbackConfig", spec);
  if (args.has("replicas-max-per-node"))
    ensure_object(task, "Placement")["MaxReplicas"] = args.get_int("replicas-max-per-node");
  if (args.has("endpoint-mode"))
    ensure_object(spec, "EndpointSpec")["Mode"] = lower(args.get("endpoint-mode"));
  // As in Docker, --log-opt alone does not change a log driver that the service already has.
  if (args.has("log-driver") || (args.has("log-opt") && !task.contains("LogDriver"))) {
    TRY(const JsonObject options, collect_key_values(args, "log-opt"));
    task["LogDriver"] = JsonObject{{"Name", args.get("log-driver")}, {"Options", options}};
  }
  // Incrementing the counter changes the task spec, which makes the orchestrator replace all tasks.
  if (args.get_bool("force")) task["ForceUpdate"] = int_at(Json(task), {"ForceUpdate"}) + 1;
  return set_replica_counts(args, spec);
}

}  // namespace panal::cli
