#include "doctor/ingress_subnet_fix.h"

#include <fmt/core.h>

#include "base/shell_words.h"
#include "network/ipv4.h"
#include "store/rules.h"
#include "swarm/allocator/allocator.h"

namespace panal {

// Returns an empty string if there is no free subnet of the same size.
static std::string command_to_create_ingress(const Store& store, const Network& old) {
  const auto subnet = old.pools.empty() ? std::nullopt : parse_cidr(old.pools[0].subnet);
  if (!subnet) return "";
  // The store may not have the node's new route yet. A route that causes the problem is at most a /16.
  const Cidr route{subnet->base, std::min(subnet->prefix, 16)};
  ClusterNetwork successor;
  if (!choose_overlay_subnet(store, successor, {format_cidr(route)}, subnet->prefix)) return "";

  std::string command =
      "panal network create --driver overlay --ingress --subnet " + successor.network.pools[0].subnet;
  for (const auto& [key, value] : old.options) command += " --opt " + shell_quote(key + "=" + value);
  for (const auto& [key, value] : old.labels) command += " --label " + shell_quote(key + "=" + value);
  return command + " " + shell_quote(old.name);
}

static std::vector<std::string> commands_to_move_ingress(const Store& store, const Network& ingress) {
  const std::string create = command_to_create_ingress(store, ingress);
  if (create.empty()) return {};
  std::vector<std::string> commands;
  std::vector<std::string> republishing;
  for (const auto& [id, service] : store.services) {
    std::string removals;
    std::string additions;
    // The service's own list has the numbers that the swarm has allocated.
    for (const PortConfig& port : service.ports.empty() ? service.spec.ports : service.ports) {
      if (port.mode != PublishMode::kIngress) continue;
      const std::string target = fmt::format("target={},protocol={}", port.target, port.protocol);
      removals += " --publish-rm " + shell_quote(target);
      additions += " --publish-add " + shell_quote(fmt::format("published={},{}", port.published, target));
    }
    if (removals.empty()) continue;
    const std::string name = shell_quote(service.spec.name);
    commands.push_back(fmt::format("panal service update --detach{} {}", removals, name));
    republishing.push_back(fmt::format("panal service update --detach{} {}", additions, name));
  }
  // The removal fails until the updates have replaced all tasks.
  commands.push_back(fmt::format("until panal network rm {}; do sleep 2; done", shell_quote(ingress.name)));
  commands.push_back(create);
  commands.insert(commands.end(), republishing.begin(), republishing.end());
  return commands;
}

void add_ingress_subnet_fix(const Store& store, std::vector<Problem>& problems) {
  const ClusterNetwork* ingress = find_ingress(store);
  if (!ingress) return;
  std::optional<std::vector<std::string>> commands;
  for (Problem& problem : problems) {
    if (problem.check != "subnets" || !problem.object.ends_with("/" + ingress->network.name)) continue;
    if (!commands) commands = commands_to_move_ingress(store, ingress->network);
    if (commands->empty()) return;
    problem.fix =
        "Move the ingress network to a free subnet. This restarts the tasks of all services with published "
        "ports twice, and closes those ports meanwhile.";
    problem.commands = *commands;
    problem.run_on.clear();
  }
}

}  // namespace panal
