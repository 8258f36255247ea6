// Implements the service commands create, update, rollback, scale and rm.
#include <algorithm>
#include <cstdio>

#include "cli/command/help.h"
#include "cli/options/key_values.h"
#include "cli/service/commands.h"
#include "cli/service/progress.h"
#include "cli/service/rebalance.h"
#include "cli/service/spec_from_flags.h"
#include "client/credentials.h"
#include "client/image_reference.h"

namespace panal::cli {

namespace {

// Returns the credentials header for the registry of the spec's image, or no header without
// --with-registry-auth.
client::Headers registry_auth(Session& session, const JsonObject& spec) {
  if (!session.args.get_bool("with-registry-auth")) return client::Headers{};
  const std::string image = string_at(spec, {"TaskTemplate", "ContainerSpec", "Image"});
  return client::auth_header_for_image(session.config, client::split_reference(image).repository);
}

// Applies --mode to a new spec. Replicated mode needs no entry, because it is the daemon's default.
Result<> set_initial_mode(const Args& args, JsonObject& spec) {
  const std::string mode = args.get("mode");
  for (const auto& [name, key] :
       {std::pair{"global", "Global"}, {"replicated-job", "ReplicatedJob"}, {"global-job", "GlobalJob"}})
    if (mode == name) ensure_object(spec, "Mode")[key] = JsonObject{};
  // By default, a job has one task, and all of its tasks may run at once.
  if (mode == "replicated-job" && !args.has("replicas"))
    ensure_object(ensure_object(spec, "Mode"), "ReplicatedJob")["TotalCompletions"] = 1;
  if (mode == "replicated-job" && !args.has("max-concurrent"))
    ensure_object(ensure_object(spec, "Mode"), "ReplicatedJob")["MaxConcurrent"] =
        args.has("replicas") ? args.get_int("replicas") : 1;
  // Every other valid mode has set "Mode" above.
  if (mode == "replicated" || spec.contains("Mode")) return {};
  return fail(Code::kInvalid, "Unknown mode: " + mode + ", only replicated and global supported");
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
                             .strict = session.args.get_bool("wait"),
                             .expects_rollback = is_rollback(session)};
  if (session.args.get_bool("rebalance")) options.extra_condition = describe_rebalance;
  return wait_for_service(session.client, id, options);
}

// Reads the service's spec, edits it and writes it back, and returns the service's ID. As in the Docker CLI,
// a concurrent update is an error. For `service rollback` and --rollback, it requests a rollback, and the
// daemon ignores the spec.
Result<std::string> update_spec(Session& session, const std::string& name,
                                const std::function<Result<>(JsonObject&)>& edit) {
  TRY(const client::ServiceInfo service, session.client.services().inspect(name));
  JsonObject spec = service.spec;
  TRYV(edit(spec));
  const client::ServiceUpdateOptions options{.auth = registry_auth(session, spec),
                                             .rollback = is_rollback(session)};
  TRY(const client::WriteResult result, session.client.services().update(service, spec, options));
  for (const std::string& warning : result.warnings) print_error(warning);
  return service.id;
}

}  // namespace

Result<int> create_service(Session& session) {
  TRYV(raise_api_version_for_swap(session));
  const Args& args = session.args;
  JsonObject spec{{"Name", args.get("name")}, {"Labels", JsonObject{}}};
  ensure_object(spec, "EndpointSpec")["Mode"] = args.get("endpoint-mode");
  TRYV(set_initial_mode(args, spec));
  JsonObject& container = ensure_object(ensure_object(spec, "TaskTemplate"), "ContainerSpec");
  if (args.positional.size() > 1)
    container["Args"] = to_json_array({args.positional.begin() + 1, args.positional.end()});
  TRYV(apply_scalar_flags(args, spec));
  if (args.get("mode").ends_with("-job") &&
      (spec.contains("UpdateConfig") || spec.contains("RollbackConfig")))
    return fail(Code::kInvalid, "update and rollback configuration is not supported for jobs");
  TRYV(apply_list_flags(session, spec));
  TRYV(apply_reference_flags(session, spec));
  TRYV(set_image(session, args.positional[0], spec));

  TRY(const client::WriteResult created,
      session.client.services().create(spec, registry_auth(session, spec)));
  for (const std::string& warning : created.warnings) print_error(warning);
  std::puts(created.id.c_str());
  std::fflush(stdout);
  return wait_unless_detached(session, created.id);
}

// Rejects --rollback together with a flag that changes the spec. A rollback restores the previous spec, so
// the change would be lost.
static Result<> check_rollback_flags(const Session& session) {
  constexpr std::string_view kAllowed[] = {"rollback",           "detach",           "quiet",    "wait",
                                           "with-registry-auth", "no-resolve-image", "rebalance"};
  for (const Flags& table : session.command.flags)
    for (const Flag& flag : table)
      if (session.args.has(flag.name) && std::ranges::find(kAllowed, flag.name) == std::end(kAllowed))
        return fail(Code::kInvalid, "other flags may not be combined with --rollback");
  return {};
}

Result<int> update_service(Session& session) {
  if (session.args.get_bool("rollback")) TRYV(check_rollback_flags(session));
  TRYV(raise_api_version_for_swap(session));
  const std::string name = session.args.positional[0];
  const auto edit = [&](JsonObject& spec) -> Result<> {
    // A rollback needs no edit, because the daemon restores the previous spec.
    if (session.args.get_bool("rollback")) return {};
    TRYV(apply_scalar_flags(session.args, spec));
    TRYV(apply_list_flags(session, spec));
    TRYV(apply_reference_flags(session, spec));
    return session.args.has("image") ? set_image(session, session.args.get("image"), spec) : Result<>{};
  };
  std::string id;
  // --rebalance on its own leaves the spec unchanged.
  if (!session.args.get_bool("rebalance") || has_spec_flags(session.args)) {
    TRY(id, update_spec(session, name, edit));
  }
  if (session.args.get_bool("rebalance")) {
    TRY(id, session.client.services().rebalance(name));
  }
  std::puts(name.c_str());
  std::fflush(stdout);
  return wait_unless_detached(session, id);
}

Result<int> roll_back_service(Session& session) {
  const std::string name = session.args.positional[0];
  // The spec needs no edit, because update_spec() requests a rollback for this command.
  TRY(const std::string id, update_spec(session, name, [](JsonObject&) { return Result<>{}; }));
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
    const auto edit = [&](JsonObject& spec) -> Result<> {
      JsonObject& mode = ensure_object(spec, "Mode");
      if (mode.contains("Global") || mode.contains("GlobalJob"))
        return fail(Code::kInvalid, "scale can only be used with replicated or replicated-job mode");
      if (mode.contains("ReplicatedJob"))
        ensure_object(mode, "ReplicatedJob")["TotalCompletions"] = *count;
      else
        ensure_object(mode, "Replicated")["Replicas"] = *count;
      return {};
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
