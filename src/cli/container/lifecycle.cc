// Implements the commands that change the state of existing containers: stop, restart, pause, unpause, kill,
// rm, wait, rename and update.
#include <cstdio>

#include "cli/container/commands.h"
#include "cli/options/runtime.h"
#include "client/containers.h"

namespace panal::cli {

static client::StopOptions parse_stop_flags(const Args& args) {
  client::StopOptions options{.timeout_seconds = args.get_optional_int("timeout")};
  if (args.has("signal")) options.signal = args.get("signal");
  return options;
}

Result<int> stop_containers(Session& session) {
  const client::StopOptions options = parse_stop_flags(session.args);
  return for_each_argument(
      session, [&](const std::string& name) { return session.client.containers().stop(name, options); });
}

Result<int> restart_containers(Session& session) {
  const client::StopOptions options = parse_stop_flags(session.args);
  return for_each_argument(
      session, [&](const std::string& name) { return session.client.containers().restart(name, options); });
}

Result<int> pause_containers(Session& session) {
  return for_each_argument(session,
                           [&](const std::string& name) { return session.client.containers().pause(name); });
}

Result<int> unpause_containers(Session& session) {
  return for_each_argument(
      session, [&](const std::string& name) { return session.client.containers().unpause(name); });
}

Result<int> kill_containers(Session& session) {
  const std::string signal = session.args.get("signal");
  return for_each_argument(
      session, [&](const std::string& name) { return session.client.containers().kill(name, signal); });
}

// With --force, a missing container is reported but does not fail the command.
Result<int> remove_containers(Session& session) {
  const client::ContainerRemoveOptions options{.force = session.args.get_bool("force"),
                                               .volumes = session.args.get_bool("volumes"),
                                               .link = session.args.get_bool("link")};
  std::vector<std::string> missing;
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    // `inspect` prints container names with a leading slash, so that form is accepted too.
    const std::string plain_name = name.starts_with('/') ? name.substr(1) : name;
    if (plain_name.empty()) return fail(Code::kInvalid, "Container name cannot be empty");
    const auto result = session.client.containers().remove(plain_name, options);
    if (result)
      std::puts(name.c_str());
    else if (options.force && result.error().code == Code::kNotFound)
      missing.push_back(result.error().message);
    else
      errors.push_back(result.error().message);
  }
  print_errors(missing);
  return print_errors(errors);
}

Result<int> wait_containers(Session& session) {
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    if (const auto result = session.client.containers().wait(name))
      std::printf("%d\n", result->exit_code);
    else
      errors.push_back(result.error().message);
    std::fflush(stdout);
  }
  return print_errors(errors);
}

Result<int> rename_container(Session& session) {
  const std::string& old_name = session.args.positional[0];
  const std::string& new_name = session.args.positional[1];
  if (old_name.empty() || new_name.empty())
    return fail(Code::kInvalid, "Error: Neither old nor new names may be empty");
  const auto result = session.client.containers().rename(old_name, new_name);
  if (!result)
    return fail(result.error().code,
                result.error().message + "\nError: failed to rename container named " + old_name);
  return 0;
}

Result<int> update_containers(Session& session) {
  JsonObject changes;
  TRYV(add_resources(session.args, changes));
  if (session.args.has("restart")) {
    TRY(changes["RestartPolicy"], parse_restart_policy(session.args.get("restart")));
  }
  if (changes.empty())
    return fail(Code::kInvalid, "you must provide one or more flags when using this command");

  std::vector<std::string> warnings;
  const auto exit_code = for_each_argument(session, [&](const std::string& name) -> Result<> {
    TRY(const client::WriteResult result, session.client.containers().update(name, changes));
    warnings.insert(warnings.end(), result.warnings.begin(), result.warnings.end());
    return {};
  });
  for (const auto& warning : warnings) print_error(warning);
  return exit_code;
}

}  // namespace panal::cli
