#include "cli/service/spec_from_flags.h"

#include "cli/command/hints.h"
#include "cli/command/parse.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/options/runtime.h"
#include "client/credentials.h"
#include "client/image_reference.h"
#include "client/images.h"

namespace panal::cli {

namespace {

// Copies the values of the given flags to the members of a spec.
class FlagReader {
 public:
  FlagReader(const Session& session, ServiceRequest& request) : session_(session), request_(request) {}

  // Returns whether the flag is given. With a `path`, its value is sent even if it is the model's default.
  template <class T>
  bool read(const std::string& flag, T& member, const std::string& path = "") {
    if (!session_.args.has(flag)) return false;
    convert(flag, member);
    if (!path.empty()) request_.spell_out(path);
    return true;
  }

 private:
  void convert(const std::string& flag, std::string& out) const { out = session_.args.get(flag); }
  void convert(const std::string& flag, bool& out) const { out = session_.args.get_bool(flag); }
  void convert(const std::string& flag, uint64_t& out) const { out = session_.args.get_int(flag); }
  void convert(const std::string& flag, double& out) const {
    out = std::strtod(session_.args.get(flag).c_str(), nullptr);
  }
  template <class E>
  void convert(const std::string& flag, OpenEnum<E>& out) const {
    out = OpenEnum<E>::parse(session_.args.get(flag));
  }
  template <class T>
  void convert(const std::string& flag, std::optional<T>& out) const {
    convert(flag, out.emplace());
  }
  // The flag's type gives the unit: nanoseconds, bytes or nano-CPUs.
  void convert(const std::string& flag, int64_t& out) const {
    const std::string text = session_.args.get(flag);
    const FlagType type = find_flag(session_.command.flags, flag)->type;
    out = type == FlagType::kDuration ? flag_nanoseconds(text)
          : type == FlagType::kBytes  ? flag_bytes(text)
          : type == FlagType::kCpus   ? parse_cpus(text).value_or(0)
                                      : session_.args.get_int(flag);
  }

  const Session& session_;
  ServiceRequest& request_;
};

// Applies the --update-* or --rollback-* flags, as `prefix` selects. A new config has the defaults of the
// others.
void set_update_config(FlagReader& flags, const std::string& prefix, std::optional<UpdateConfig>& member) {
  UpdateConfig config = member.value_or(UpdateConfig{});
  bool is_given = flags.read(prefix + "-parallelism", config.parallelism);
  is_given |= flags.read(prefix + "-delay", config.delay);
  is_given |= flags.read(prefix + "-monitor", config.monitor, capitalize(prefix) + "Config.Monitor");
  is_given |= flags.read(prefix + "-failure-action", config.failure_action);
  is_given |= flags.read(prefix + "-order", config.order);
  is_given |= flags.read(prefix + "-max-failure-ratio", config.max_failure_ratio);
  if (is_given) member = config;
}

void set_restart_policy(FlagReader& flags, ServiceRequest& request) {
  const std::string path = "TaskTemplate.RestartPolicy.";
  const bool is_new = object_at(request.body(), {"TaskTemplate", "RestartPolicy"}).empty();
  TaskRestartPolicy& policy = request.spec.task.restart;
  bool is_given = flags.read("restart-condition", policy.condition, path + "Condition");
  is_given |= flags.read("restart-delay", policy.delay, path + "Delay");
  is_given |= flags.read("restart-max-attempts", policy.max_attempts, path + "MaxAttempts");
  is_given |= flags.read("restart-window", policy.window, path + "Window");
  if (!is_given || !is_new) return;
  request.spell_out(path + "Condition");
  request.spell_out(path + "Delay");
}

void set_resources(FlagReader& flags, TaskSpec& task) {
  task.limits.is_set |= flags.read("limit-cpu", task.limits.nano_cpus);
  task.limits.is_set |= flags.read("limit-memory", task.limits.memory_bytes);
  task.limits.is_set |= flags.read("limit-pids", task.limits.pids);
  task.reservations.is_set |= flags.read("reserve-cpu", task.reservations.nano_cpus);
  task.reservations.is_set |= flags.read("reserve-memory", task.reservations.memory_bytes);
  flags.read("memory-swap", task.swap_bytes);
  flags.read("memory-swappiness", task.memory_swappiness);
}

// The model has no credential spec, because only Docker on Windows supports it.
Result<> set_credential_spec(const std::string& text, ServiceRequest& request) {
  const size_t separator = text.find("://");
  const std::string kind = text.substr(0, separator);
  if (separator == text.npos || (kind != "config" && kind != "file" && kind != "registry"))
    return fail(Code::kInvalid,
                "invalid credential spec: value must be prefixed with \"config://\", \"file://\", or "
                "\"registry://\"");
  request.set_raw("TaskTemplate.ContainerSpec.Privileges.CredentialSpec",
                  JsonObject{{capitalize(kind), text.substr(separator + 3)}});
  return {};
}

Result<> set_container_spec(const Args& args, FlagReader& flags, ServiceRequest& request) {
  ContainerSpec& container = request.spec.task.container;
  flags.read("user", container.user);
  flags.read("workdir", container.dir);
  flags.read("hostname", container.hostname);
  flags.read("stop-signal", container.stop_signal);
  flags.read("stop-grace-period", container.stop_grace_period);
  flags.read("isolation", container.isolation);
  flags.read("tty", container.tty);
  flags.read("read-only", container.read_only);
  flags.read("init", container.init);
  flags.read("oom-score-adj", container.oom_score_adj);
  for (const auto& [flag, words] : {std::pair{"entrypoint", &container.command}, {"args", &container.args}}) {
    if (!args.has(flag)) continue;
    TRY(*words, parse_command_flag(args.get(flag)));
  }
  if (args.has("credential-spec")) TRYV(set_credential_spec(args.get("credential-spec"), request));

  HealthConfig health = container.health.value_or(HealthConfig{});
  TRY(const bool has_health_flags, apply_health_flags(args, health));
  if (has_health_flags) container.health = health;
  return {};
}

}  // namespace

bool set_replicas(ServiceRequest& request, uint64_t count) {
  ServiceSpec& spec = request.spec;
  if (spec.mode == ServiceMode::kGlobal || spec.mode == ServiceMode::kGlobalJob) return false;
  (is_job(spec.mode) ? spec.total_completions : spec.replicas) = count;
  request.spell_out(is_job(spec.mode) ? "Mode.ReplicatedJob.TotalCompletions" : "Mode.Replicated.Replicas");
  return true;
}

Result<> apply_scalar_flags(const Session& session, ServiceRequest& request) {
  const Args& args = session.args;
  ServiceSpec& spec = request.spec;
  FlagReader flags(session, request);
  TRYV(set_container_spec(args, flags, request));
  set_resources(flags, spec.task);
  set_restart_policy(flags, request);
  set_update_config(flags, "update", spec.update);
  set_update_config(flags, "rollback", spec.rollback);
  flags.read("replicas-max-per-node", spec.task.placement.max_replicas);
  if (std::string mode; flags.read("endpoint-mode", mode, "EndpointSpec.Mode"))
    spec.endpoint_mode = OpenEnum<EndpointMode>::parse(lower(mode));
  // As in Docker, --log-opt alone does not change a log driver that the service already has.
  if (args.has("log-driver") || (args.has("log-opt") && !spec.task.log_driver)) {
    TRY(const JsonObject options, collect_key_values(args, "log-opt"));
    spec.task.log_driver = LogDriver{args.get("log-driver"), string_map_at(options, {})};
  }
  if (args.get_bool("force")) ++spec.task.force_update;

  if (args.has("replicas") && !set_replicas(request, args.get_int("replicas")))
    return fail(Code::kInvalid, "replicas can only be used with replicated or replicated-job mode");
  if (args.has("max-concurrent") && spec.mode != ServiceMode::kReplicatedJob)
    return fail(Code::kInvalid, "max-concurrent can only be used with replicated-job mode");
  flags.read("max-concurrent", spec.max_concurrent, "Mode.ReplicatedJob.MaxConcurrent");
  return {};
}

Result<> set_image(const ImageResolveOptions& options, const std::string& reference, TaskSpec& task,
                   const std::function<void(const std::string&)>& warn) {
  TRY(client::ImageReference name, client::split_checked_reference(reference));
  if (name.tag.empty() && name.digest.empty()) name.tag = "latest";
  // The spec holds the short name of a Docker Hub image, so that both spellings give the same spec.
  for (const std::string_view prefix : {"docker.io/", "index.docker.io/"})
    if (name.repository.starts_with(prefix)) name.repository.erase(0, prefix.size());
  constexpr std::string_view kOfficial = "library/";
  if (name.repository.starts_with(kOfficial) && std::ranges::count(name.repository, '/') == 1)
    name.repository.erase(0, kOfficial.size());
  const std::string image = name.to_string();
  task.container.image = image;
  if (!options.query_registry || !name.digest.empty()) return {};

  client::Headers auth;
  if (options.send_credentials) auth = client::auth_header_for_image(options.config, name.repository);
  const auto distribution = options.client.images().inspect_in_registry(image, auth);
  if (!distribution) {
    std::string lab_hint = missing_image_hint(options.client, image);
    if (!lab_hint.empty() && options.client.images().inspect_raw(image).has_value()) lab_hint.clear();
    // The daemon's warning follows, with the reason and the image that it has chosen.
    warn("image " + image +
         " could not be accessed on a registry to record\nits digest. Unless the swarm knows one, each node "
         "will access\n" +
         image +
         " independently, possibly leading to different\nnodes running different versions of the image.\n" +
         lab_hint);
    return {};
  }
  task.container.image += "@" + distribution->digest;
  if (!distribution->platforms.empty()) task.placement.platforms.clear();
  for (const client::ImagePlatform& platform : distribution->platforms)
    task.placement.platforms.push_back({platform.architecture, platform.os});
  return {};
}

}  // namespace panal::cli
