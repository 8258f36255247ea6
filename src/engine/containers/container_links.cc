#include "engine/containers/container_links.h"

#include "base/text.h"
#include "container/links.h"

namespace panal {

// Returns the name of the network on which the links in the HostConfig apply. That is the network mode, which
// may be a network ID.
std::string ContainerLinks::network_of_links(const Container& c) const {
  const auto network = networks_.find(c.host.network_mode);
  return network ? (*network)->name : c.host.network_mode;
}

Result<> ContainerLinks::resolve(Container& c) const {
  for (auto& text : c.host.links) {
    TRY(const Link link, parse_link(text));
    const auto target = records_.find(link.target);
    if (target)
      text = "/" + (*target)->record.name + ":/" + c.name + "/" + link.alias;
    else if (network_of_links(c) == "bridge")  // other networks resolve the name by DNS when it is used
      return fail(Code::kInvalid,
                  "could not get container for " + link.target + ": " + target.error().message);
  }
  return {};
}

Result<> ContainerLinks::check_targets_running(const Container& c) const {
  if (network_of_links(c) != "bridge") return {};
  for (const auto& text : c.host.links) {
    TRY(const Link link, parse_link(text));
    TRY(const LivePtr target, records_.find(link.target));
    if (!is_up(target->record.state.phase))
      return fail(Code::kConflict, "Cannot link to a non running container: /" + target->record.name +
                                       " AS /" + c.name + "/" + link.alias);
  }
  return {};
}

std::vector<ContainerLinks::Target> ContainerLinks::targets(const Container& c) const {
  std::vector<Target> out;
  const auto add = [&](const std::string& text, const std::string& network) {
    const auto link = parse_link(text);
    if (!link || !c.networks.contains(network)) return;  // it may have left the network
    const auto target = records_.find(link->target);
    if (!target || !is_up((*target)->record.state.phase)) return;
    const auto it = (*target)->record.networks.find(network);
    if (it == (*target)->record.networks.end()) return;
    const Endpoint& endpoint = it->second;
    const std::string& address = endpoint.ip_address.empty() ? endpoint.ip6_address : endpoint.ip_address;
    if (!address.empty()) out.push_back({*target, link->alias, address, endpoint.ip6_address});
  };
  // Links come from the HostConfig and from the endpoint on each network.
  for (const auto& text : c.host.links) add(text, network_of_links(c));
  for (const auto& [network, endpoint] : c.networks)
    for (const auto& text : endpoint.links) add(text, network);
  return out;
}

std::vector<std::string> ContainerLinks::environment(const Container& c) const {
  std::vector<std::string> env;
  if (network_of_links(c) != "bridge") return env;
  for (const auto& target : targets(c)) {
    const auto variables = link_variables(c.name, target.alias, target.address, target.live->record.config);
    env.insert(env.end(), variables.begin(), variables.end());
  }
  return env;
}

LinkNames ContainerLinks::names() const {
  LinkNames names;
  for (const auto& [id, live] : records_.all())
    for (const auto& text : live->record.host.links)
      if (const auto link = parse_link(text))
        names.emplace(link->target, "/" + live->record.name + "/" + link->alias);
  return names;
}

std::set<std::string> ContainerLinks::linked_addresses(const std::string& container_id,
                                                       const std::string& name) const {
  std::set<std::string> addresses;
  if (const LivePtr live = records_.get(container_id))
    for (const auto& target : targets(live->record))
      if (lower(target.alias) == name) addresses.insert({target.address, target.address6});
  return addresses;
}

}  // namespace panal
