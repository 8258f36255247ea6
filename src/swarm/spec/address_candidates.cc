#include "swarm/spec/address_candidates.h"

#include <algorithm>
#include <tuple>

#include "model/cluster_state.h"
#include "network/subnet.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/spec/rehearsal.h"
#include "swarm/spec/roaming_label.h"

namespace panal {

static std::optional<std::string> candidate_label(const Labels& labels, const char* name) {
  const auto label = labels.find(name);
  return label == labels.end() ? std::nullopt : std::optional(label->second);
}

Result<> check_floating_address_label(const Node& node, const Labels& labels) {
  const auto value = candidate_label(labels, kFloatingAddressLabel);
  if (!value || value == "yes" || value == "no" ||
      value == candidate_label(node.spec.labels, kFloatingAddressLabel))
    return {};
  return fail(Code::kInvalid, std::string("the node label ") + kFloatingAddressLabel + " must be yes or no");
}

std::optional<FloatingAddress> active_floating_address(const Store& store) {
  return is_rehearsal(store) ? std::nullopt : store.cluster.floating_address;
}

Result<> check_is_not_floating(const std::optional<FloatingAddress>& floating, const std::string& address) {
  if (!floating || floating->address != address) return {};
  return fail(Code::kInvalid, address + " is the swarm's floating address: advertise the node's own address");
}

static bool is_on_floating_subnet(const Node& node, const FloatingAddress& floating) {
  const auto contains = [](const std::string& cidr, const std::string& address) {
    const auto subnet = parse_subnet(cidr);
    const auto ip = parse_ip(address);
    return subnet && ip && subnet->contains(*ip);
  };
  // The node may advertise its address on another network, such as a VPN.
  return contains(floating.subnet, node.address) ||
         std::ranges::any_of(node.description.routes, [&](const std::string& route) {
           return floating.subnet.empty() ? contains(route, floating.address) : route == floating.subnet;
         });
}

// Returns what keeps the node from holding an address on its subnet, or null.
static const char* find_candidate_obstacle(const Node& node) {
  const auto label = candidate_label(node.spec.labels, kFloatingAddressLabel);
  if (node.state == NodeState::kDown && node.down_cause == DownCause::kLeftSwarm) return "has left the swarm";
  if (node.spec.availability == Availability::kDrain) return "is drained";
  if (label && label != "yes") return "has the label panal.floating-address=no";
  if (wants_closed_ports(node)) return "has the label panal.publish=no";
  if (has_roaming_label(node)) return "has the label panal.roaming";
  if (node.description.has_battery && !label)
    return "has a battery and lacks the label panal.floating-address=yes";
  return nullptr;
}

bool may_hold_address(const Node& node, const FloatingAddress& floating) {
  return is_on_floating_subnet(node, floating) && !find_candidate_obstacle(node);
}

std::string explain_missing_candidates(const Store& store, const FloatingAddress& floating) {
  std::vector<std::string> reasons;
  for (const auto& [id, node] : store.nodes) {
    if (reasons.size() == kMaxAddressCandidates || !is_on_floating_subnet(node, floating)) continue;
    if (const char* obstacle = find_candidate_obstacle(node))
      reasons.push_back(display_name(node) + " " + obstacle);
    else if (node.state == NodeState::kDown)
      reasons.push_back(display_name(node) + " is down");
  }
  std::ranges::sort(reasons);
  return reasons.empty() ? "no node is on its subnet" : join(reasons, ", ");
}

bool is_better_candidate(const Node& a, const Node& b) {
  const auto key = [](const Node& node) {
    return std::tuple(node.state == NodeState::kDown,
                      candidate_label(node.spec.labels, "panal.ingress") == "no", node.meta.create_index,
                      std::string_view(node.meta.id));
  };
  return key(a) < key(b);
}

std::vector<std::string> choose_address_candidates(const Store& store, const FloatingAddress& floating) {
  std::vector<std::string> ids;
  for (const auto& [id, node] : store.nodes) {
    if (!may_hold_address(node, floating)) continue;
    auto place = ids.end();
    while (place != ids.begin() && is_better_candidate(node, *store.node(*(place - 1)))) --place;
    ids.insert(place, id);
    if (ids.size() > kMaxAddressCandidates) ids.pop_back();
  }
  return ids;
}

}  // namespace panal
