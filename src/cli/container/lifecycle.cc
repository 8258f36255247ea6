// Implements the commands that change the state of existing containers: stop, restart, pause, unpause, kill,
// rm, wait, rename and update.
#include "cli/container/commands.h"
#include "cli/options/resources.h"

namespace panal::cli {

std::string container_path(const std::string& name, std::string_view suffix) {
  return "/containers/" + url_encode(name) + std::string(suffix);
}

static Result<int> post_to_each(Session& session, const std::string& suffix) {
  return for_each_argument(session, [&](const std::string& name) -> Result<> {
    TRYV(session.client.call("POST", container_path(name, suffix)));
    return {};
  });
}

static Result<int> stop_or_restart_each(Session& session, const std::string& action) {
  std::string query = "?";
  if (session.args.has("signal")) query += "signal=" + url_encode(session.args.get("signal")) + "&";
  if (session.args.has("timeout")) query += "t=" + session.args.get("timeout") + "&";
  query.pop_back();
  return post_to_each(session, action + query);
}

Result<int> stop_containers(Session& session) { return stop_or_restart_each(session, "/stop"); }
Result<int> restart_containers(Session& session) { return stop_or_restart_each(session, "/restart"); }
Result<int> pause_containers(Session& session) { return post_to_each(session, "/pause"); }
Result<int> unpause_containers(Session& session) { return post_to_each(session, "/unpause"); }

Result<int> kill_containers(Session& session) {
  const std::string signal = session.args.get("signal");
  return post_to_each(session, "/kill" + (signal.empty() ? "" : "?signal=" + url_encode(signal)));
}

// With --force, a missing container is reported but does not fail the command.
Result<int> remove_containers(Session& session) {
  const bool force = session.args.get_bool("force");
  std::string query = "?";
  for (const auto& [flag, name] : {std::pair{"force", "force"}, {"volumes", "v"}, {"link", "link"}})
    if (session.args.get_bool(flag)) query += std::string(name) + "=1&";
  query.pop_back();
  std::vector<std::string> missing;
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    const std::string plain_name = name.starts_with('/') ? name.substr(1) : name;
    if (plain_name.empty()) return fail(Code::kInvalid, "Container name cannot be empty");
    const auto result = session.client.remove(container_path(plain_name, query));
    if (result)
      std::puts(name.c_str());
    else
      (force && result.error().code == Code::kNotFound ? missing : errors).push_back(result.error().message);
  }
  std::fflush(stdout);
  for (const auto* messages : {&missing, &errors})
    for (const auto& message : *messages) print_error(message);
  return errors.empty() ? 0 : 1;
}

Result<int> wait_containers(Session& session) {
  std::vector<std::string> errors;
  for (const auto& name : session.args.positional) {
    const auto response = session.client.post(container_path(name, "/wait"));
    if (response)
      std::printf("%lld\n", static_cast<long long>(int_at(*response, {"StatusCode"})));
    else
      errors.push_back(response.error().message);
    std::fflush(stdout);
  }
  for (const auto& error : errors) print_error(error);
  return errors.empty() ? 0 : 1;
}

Result<int> rename_container(Session& session) {
  const std::string from = session.args.positional[0], to = session.args.positional[1];
  if (from.empty() || to.empty())
    return fail(Code::kInvalid, "Error: Neither old nor new names may be empty");
  const auto result = session.client.call("POST", container_path(from, "/rename?name=" + url_encode(to)));
  if (!result)
    return fail(result.error().code,
                result.error().message + "\nError: failed to rename container named " + from);
  return 0;
}

Result<int> update_containers(Session& session) {
  JsonObject request;
  TRYV(add_resources(session.args, request));
  if (session.args.has("restart")) {
    TRY(request["RestartPolicy"], parse_restart_policy(session.args.get("restart")));
  }
  if (request.empty())
    return fail(Code::kInvalid, "you must provide one or more flags when using this command");
  std::vector<std::string> warnings;
  const auto result = for_each_argument(session, [&](const std::string& name) -> Result<> {
    TRY(const Json response, session.client.post(container_path(name, "/update"), request));
    for (const auto& warning : array_at(response, {"Warnings"})) warnings.push_back(str(warning));
    return {};
  });
  for (const auto& warning : warnings) print_error(warning);
  return result;
}

}  // namespace panal::cli
