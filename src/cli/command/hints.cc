#include "cli/command/hints.h"

#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "cli/command/help.h"
#include "cli/command/suggestions.h"
#include "client/containers.h"
#include "client/networks.h"
#include "client/swarm.h"

namespace panal::cli {

// Something other than the container may be what was not found, so this looks for it again.
static std::string missing_container_hint(const client::Client& client, const std::string& name) {
  const auto services = client.services().list();
  const std::string hint = services ? suggest_task(name, *services) : "";
  return hint.empty() || client.containers().inspect(name).has_value() ? "" : hint;
}

// The daemon's error does not list the valid values.
static std::string node_flag_hint(const Session& session) {
  const std::string availability = lower(session.args.get("availability"));
  if (Availability parsed{}; !availability.empty() && !from_name(availability, parsed))
    return "\n--availability must be active, pause or drain.";
  if (session.command.name != "node update" || !session.args.has("role")) return "";
  NodeRole role{};
  return from_name(lower(session.args.get("role")), role) ? "" : "\n--role must be worker or manager.";
}

// The daemon's error says that the node is part of a swarm, or that the attempt continues.
static std::string pending_join_hint(const client::Client& client) {
  const auto local = client.swarm().local_node();
  if (!local || local->state != "pending") return "";
  return "\nThis node is still trying to join a swarm. 'panal doctor' shows the address and the last error, "
         "and "
         "'panal swarm leave' ends the attempt.";
}

std::string failed_command_hint(const Session& session, const Error& error) {
  if (session.client.address().docker_wording) return "";
  if (std::string hint = node_flag_hint(session); !hint.empty()) return hint;
  const std::string_view command = session.command.name;
  if (error.code == Code::kUnavailable &&
      (command == "swarm join" || command == "swarm init" || command == "swarm restore"))
    return pending_join_hint(session.client);
  if (session.args.positional.empty()) return "";

  const std::string& name = session.args.positional[0];
  // No stack's name has a dot.
  if (command == "stack deploy" && (name.ends_with(".yaml") || name.ends_with(".yml")))
    return "\nThe argument is the stack's name. To deploy a file, run 'panal stack deploy -c " + name +
           " NAME'.";
  if (error.code != Code::kNotFound) return "";
  const std::string placeholder = find_placeholder(session.command, 0);
  if (placeholder == "CONTAINER") return missing_container_hint(session.client, name);
  if (placeholder == "SERVICE" || placeholder == "SERVICE|TASK")
    return missing_service_hint(session.client, name);
  return "";
}

std::string missing_service_hint(const client::Client& client, const std::string& name) {
  if (client.address().docker_wording) return "";
  const auto services = client.services().list();
  return services ? suggest_service(name, *services) : "";
}

std::string missing_network_hint(const client::Client& client, const std::string& name) {
  if (client.address().docker_wording) return "";
  const auto local = client.networks().inspect(name);
  if (!local || local->name != name || local->scope != "local") return "";
  return "\n" + name +
         " exists only on this node. Services need a network that is created with --driver overlay.";
}

std::string missing_image_hint(const client::Client& client, const std::string& image) {
  constexpr std::string_view kScheme = "unix://";
  const std::string& host = client.address().host;
  if (client.address().docker_wording || !host.starts_with(kScheme)) return "";
  // The socket of a lab's node is LAB/NODE/docker.sock, and the lab's state is in LAB/lab.json.
  const std::filesystem::path dir =
      std::filesystem::path(host.substr(kScheme.size())).parent_path().parent_path();
  if (!exists(dir.string() + "/lab.json")) return "";
  const std::string name = dir.filename().string();
  return "\nA lab cannot reach other networks. On the host, run 'panal lab " +
         (name == "lab" ? "" : "--name " + name + " ") + "load " + image + "'.";
}

}  // namespace panal::cli
