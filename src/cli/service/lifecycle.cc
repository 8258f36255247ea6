// Implements the service commands create, update, rollback, scale and rm.
#include <algorithm>
#include <cstdio>

#include "cli/command/help.h"
#include "cli/service/commands.h"
#include "cli/service/progress.h"
#include "cli/service/spec_from_flags.h"
#include "client/credentials.h"
#include "client/image_reference.h"

namespace panal::cli {

namespace {

// Returns the credentials header for the registry of the spec's image, or no header without
// --with-registry-auth.
client::Headers registry_auth(Session& session, const ServiceSpec& spec) {
  if (!session.args.get_bool("with-registry-auth")) return client::Headers{};
  return client::auth_header_for_image(session.config,
                                       client::split_reference(spec.task.container.image).repository);
}

Result<ServiceMode> parse_mode(const std::string& mode) {
  if (mode == "replicated") return ServiceMode::kReplicated;
  if (mode == "global") return ServiceMode::kGlobal;
  if (mode == "replicated-job") return ServiceMode::kReplicatedJob;
  if (mode == "global-job") return ServiceMode::kGlobalJob;
  return fail(Code::kInvalid, "Unknown mode: " + mode + ", only replicated and global supported");
}

Result<> set_image_from_flags(const Session& session, const std::string& image, ServiceSpec& spec) {
  const ImageResolveOptions options{.client = session.client,
                                    .config = session.config,
                                    .query_registry = !session.args.get_bool("no-resolve-image"),
                                    .send_credentials = session.args.get_bool("with-registry-auth")};
  return set_image(options, image, spec.task, print_error);
}

// Returns true if a flag is given that is not in `names`.
bool has_other_flags(const Session& session, std::initializer_list<std::string_view> names) {
  for (const Flags& table : session.command.flags)
    for (const Flag& flag : table)
      if (session.args.has(flag.name) && std::ranges::count(names, flag.name) == 0) return true;
  return false;
}

// Returns a progress line, or an empty string if the rebalance has finished.
Result<std::string> describe_rebalance(const client::ServiceInfo& service) {
  using State = client::ServiceInfo::RebalanceState;
  if (service.rebalance_state == State::kFailed)
    return fail(Code::kInternal, "failed to rebalance the tasks: " + service.rebalance_message);
  if (service.rebalance_state == State::kIdle) return "";
  if (service.rebalanced_tasks == 0) return "rebalance: waiting for all tasks to run";
  return "rebalance: moving task " + std::to_string(service.rebalanced_tasks);
}

// Switches the session to API version 1.52 if a swap flag is given. Docker drops the swap settings from a
// request with an earlier version.
Result<> raise_api_version_for_swap(Session& session) {
  for (const std::string flag : {"memory-swap", "memory-swappiness"}) {
    if (!session.args.has(flag)) continue;
    TRY(session.client, session.client.with_api_version("1.52", "--" + flag));
  }
  return {};
}

bool is_rollback(const Session& session) {
  return session.args.get_bool("rollback") || session.command.name == "service rollback";
}

Result<int> wait_unless_detached(Session& session, const std::string& id) {
  if (session.args.get_bool("detach")) return 0;

  ServiceWaitOptions options{.quiet = session.args.get_bool("quiet"),
                             .policy = {.expects_rollback = is_rollback(session)}};
  if (session.args.get_bool("wait")) {
    options.policy.rules = WaitRules::kStrict;
    options.policy.goal = WaitGoal::kServing;
  }
  if (session.args.get_bool("rebalance")) options.extra_condition = describe_rebalance;
  return wait_for_service(session.client, id, options);
}

// Reads the service's spec, edits it and writes it back, and returns the service's ID. As in the Docker CLI,
// a concurrent update is an error. For `service rollback` and --rollback, it requests a rollback, and the
// daemon ignores the spec.
Result<std::string> update_spec(Session& session, const std::string& name,
                                const std::function<Result<>(ServiceRequest&)>& edit) {
  TRY(const client::ServiceInfo service, session.client.services().inspect(name));
  ServiceRequest request(service.spec);
  if (!is_rollback(session)) TRYV(edit(request));
  const client::ServiceUpdateOptions options{.auth = registry_auth(session, request.spec),
                                             .rollback = is_rollback(session)};
  TRY(const client::WriteResult result, session.client.services().update(service, request.body(), options));
  for (const std::string& warning : result.warnings) print_error(warning);
  return service.id;
}

}  // namespace

Result<int> create_service(Session& session) {
  TRYV(raise_api_version_for_swap(session));
  const Args& args = session.args;
  ServiceRequest request(JsonObject{{"Name", args.get("name")}, {"Labels", JsonObject{}}});
  ServiceSpec& spec = request.spec;
  request.spell_out("EndpointSpec.Mode");
  TRY(spec.mode, parse_mode(args.get("mode")));
  // By default, all tasks of a job may run at once.
  if (args.has("replicas")) spec.max_concurrent = args.get_int("replicas");
  spec.task.container.args.assign(args.positional.begin() + 1, args.positional.end());
  TRYV(apply_scalar_flags(session, request));
  if (is_job(spec.mode) && (spec.update || spec.rollback))
    return fail(Code::kInvalid, "update and rollback configuration is not supported for jobs");
  TRYV(apply_list_flags(session, spec));
  TRYV(set_image_from_flags(session, args.positional[0], spec));

  TRY(const client::WriteResult created,
      session.client.services().create(request.body(), registry_auth(session, spec)));
  for (const std::string& warning : created.warnings) print_error(warning);
  std::puts(created.id.c_str());
  std::fflush(stdout);
  return wait_unless_detached(session, created.id);
}

// Also implements `service rollback`.
Result<int> update_service(Session& session) {
  // A rollback restores the previous spec, so a change would be lost.
  if (is_rollback(session) &&
      has_other_flags(session, {"rollback", "detach", "quiet", "wait", "with-registry-auth",
                                "no-resolve-image", "rebalance"}))
    return fail(Code::kInvalid, "other flags may not be combined with --rollback");
  TRYV(raise_api_version_for_swap(session));
  const std::string name = session.args.positional[0];
  const auto edit = [&](ServiceRequest& request) -> Result<> {
    TRYV(apply_scalar_flags(session, request));
    TRYV(apply_list_flags(session, request.spec));
    if (session.args.has("image"))
      TRYV(set_image_from_flags(session, session.args.get("image"), request.spec));
    return {};
  };
  std::string id;
  // --rebalance on its own sends no update.
  if (!session.args.get_bool("rebalance") ||
      has_other_flags(session, {"detach", "quiet", "rebalance", "wait"})) {
    TRY(id, update_spec(session, name, edit));
  }
  if (session.args.get_bool("rebalance")) {
    TRY(id, session.client.services().rebalance(name));
  }
  std::puts(name.c_str());
  std::fflush(stdout);
  return wait_unless_detached(session, id);
}

Result<int> scale_services(Session& session) {
  std::vector<std::string> errors;
  std::vector<std::string> scaled_ids;
  for (const auto& argument : session.args.positional)
    if (!argument.contains('=') || argument.starts_with('='))
      return fail(Code::kInvalid, "invalid scale specifier '" + argument + "'.\nSee '" +
                                      session.command_path + " --help'.\n\n" +
                                      usage_line(session.command, session.command_path));
  for (const auto& argument : session.args.positional) {
    const size_t equals = argument.find('=');
    const std::string name = argument.substr(0, equals), text = argument.substr(equals + 1);
    const auto count = parse_int(text);
    if (!count || *count < 0) {
      errors.push_back(name + ": invalid replicas value " + text + ": strconv.ParseUint: parsing \"" + text +
                       "\": invalid syntax");
      continue;
    }
    const auto edit = [&](ServiceRequest& request) -> Result<> {
      if (set_replicas(request, *count)) return {};
      return fail(Code::kInvalid, "scale can only be used with replicated or replicated-job mode");
    };
    const auto id = update_spec(session, name, edit);
    if (!id) {
      errors.push_back(name + ": " + id.error().message);
      continue;
    }
    std::printf("%s scaled to %s\n", name.c_str(), text.c_str());
    std::fflush(stdout);
    scaled_ids.push_back(*id);
  }
  int status = errors.empty() ? 0 : 1;
  for (const auto& id : scaled_ids) {
    TRY(const int exit_code, wait_unless_detached(session, id));
    status = std::max(status, exit_code);
  }
  for (const auto& error : errors) print_error(error);
  return status;
}

Result<int> remove_services(Session& session) {
  return for_each_argument(session,
                           [&](const std::string& name) { return session.client.services().remove(name); });
}

}  // namespace panal::cli
