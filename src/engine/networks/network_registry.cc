#include "engine/networks/network_registry.h"

#include <algorithm>
#include <limits>

namespace panal {

Result<const Network*> NetworkRegistry::find(const std::string& name) const {
  if (const Network* network = find_by_id(name)) return network;
  for (const auto& [id, network] : networks_)
    if (network.name == name) return &network;

  std::vector<const Network*> matches;
  for (const auto& [id, network] : networks_)
    if (!name.empty() && id.starts_with(name)) matches.push_back(&network);
  if (matches.empty()) return fail(Code::kNotFound, "network " + name + " not found");
  if (matches.size() > 1)
    return fail(Code::kInvalid, "network " + name + " is ambiguous (" + std::to_string(matches.size()) +
                                    " matches found on ID prefix)");
  return matches.front();
}

const Network* NetworkRegistry::find_by_id(const std::string& id) const {
  const auto it = networks_.find(id);
  return it == networks_.end() ? nullptr : &it->second;
}

const Network* NetworkRegistry::network_of(const std::string& name, const Endpoint& endpoint) const {
  if (const Network* network = find_by_id(endpoint.network_id)) return network;
  return find(name).value_or(nullptr);
}

void NetworkRegistry::retire(const std::string& id) {
  if (const auto it = networks_.find(id); it != networks_.end() && it->second.driver == "overlay")
    it->second.name = id;
}

const NetworkRegistry::Members& NetworkRegistry::members(const std::string& network_id) const {
  static const Members kNoMembers;
  const auto it = members_.find(network_id);
  return it == members_.end() ? kNoMembers : it->second;
}

const std::vector<std::string>& NetworkRegistry::networks_of(const std::string& container_id) const {
  static const std::vector<std::string> kNoNetworks;
  const auto it = networks_of_.find(container_id);
  return it == networks_of_.end() ? kNoNetworks : it->second;
}

void NetworkRegistry::add_member(const std::string& network_id, NetworkMember member) {
  const std::string container_id = member.container_id;
  members_[network_id][container_id] = std::move(member);
  networks_of_[container_id].push_back(network_id);
}

void NetworkRegistry::add_builtin_member(const std::string& network_id, const Container& container) {
  members_[network_id][container.id] = {
      .container_id = container.id, .container_name = container.name, .endpoint_id = container.id};
}

bool NetworkRegistry::remove_member(const std::string& network_id, const std::string& container_id) {
  if (const auto networks = networks_of_.find(container_id); networks != networks_of_.end()) {
    std::erase(networks->second, network_id);
    if (networks->second.empty()) networks_of_.erase(networks);
  }
  const auto members = members_.find(network_id);
  return members != members_.end() && members->second.erase(container_id) > 0;
}

void NetworkRegistry::rename_member(const Container& container, const std::string& old_name) {
  for (const auto& [name, endpoint] : container.networks) {
    const auto members = members_.find(endpoint.network_id);
    if (members == members_.end()) continue;
    if (const auto member = members->second.find(container.id); member != members->second.end()) {
      member->second.container_name = container.name;
      std::ranges::replace(member->second.names, old_name, container.name);
    }
  }
}

std::vector<std::string> NetworkRegistry::gateway_order(const Container& container) const {
  enum class Rank { kIngress, kPrimary, kOther, kMissing };
  const auto sort_key = [&](const std::string& name) -> std::pair<int64_t, Rank> {
    if (is_egress_endpoint(container, name)) return {INT64_MAX, Rank::kOther};
    const Network* network = find(name).value_or(nullptr);
    if (network && network->ingress) return {INT64_MIN, Rank::kIngress};
    // The sort is ascending, so the negation puts the highest priority first.
    const int64_t priority = -int64_t{container.networks.at(name).gateway_priority};
    if (!network) return {priority, Rank::kMissing};
    return {priority, name == container.host.network_mode ? Rank::kPrimary : Rank::kOther};
  };

  std::vector<std::string> order;
  order.reserve(container.networks.size());
  for (const auto& [name, endpoint] : container.networks) order.push_back(name);
  std::ranges::stable_sort(order, {}, sort_key);
  return order;
}

}  // namespace panal
