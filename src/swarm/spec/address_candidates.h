// Decides which nodes may hold the swarm's floating address.
#pragma once
#include "store/store.h"

namespace panal {

// On a node. "no" excludes it, and "yes" admits it although it has a battery.
constexpr const char* kFloatingAddressLabel = "panal.floating-address";
// Fails if `labels` add or change the label of `node`, and its value is invalid.
Result<> check_floating_address_label(const Node& node, const Labels& labels);

// A test restore has none, because the setting in its backup belongs to a swarm that still runs.
std::optional<FloatingAddress> active_floating_address(const Store& store);
// Fails if `address`, which a node wants to advertise, is the floating address.
Result<> check_is_not_floating(const std::optional<FloatingAddress>& floating, const std::string& address);

// The node's state does not count, because a node that is down may only be restarting its daemon. While the
// subnet is still empty, any route to the address qualifies.
bool may_hold_address(const Node& node, const FloatingAddress& floating);
// Returns why no node may hold the address, and names a few that are on its subnet.
std::string explain_missing_candidates(const Store& store, const FloatingAddress& floating);

bool is_better_candidate(const Node& a, const Node& b);
// Returns the IDs of the best nodes that may hold the address, by rank.
std::vector<std::string> choose_address_candidates(const Store& store, const FloatingAddress& floating);

}  // namespace panal
