// Translates bridges, published ports and VXLAN peers into elements of the sets and maps in the nftables
// table "inet engine" (see sys/nft/nat_and_filter_tables.cc). This code does no I/O.
#pragma once
#include <array>
#include <map>

#include "io/kernel_network.h"

namespace panal {

using ElementName = std::pair<std::string, std::string>;  // The set, and the key in register format.
using EngineElements =
    std::map<ElementName, std::string>;  // The value is empty in a set, and the data in a map.

constexpr std::array<const char*, 3> kVxlanSets = {"vxlan_port", "nodes4", "nodes6"};

EngineElements bridge_elements(const BridgePlan& plan);
// Returns the elements that a bridge could have with any options, except for its trusted interfaces. The
// removal of a bridge uses them, because it knows only the name.
EngineElements possible_bridge_elements(const std::string& name);
bool is_trusted_interface_element(const ElementName& element, const std::string& bridge);
EngineElements port_elements(const std::vector<PublishedPort>& ports);
// Skips invalid addresses.
EngineElements vxlan_elements(const VxlanPeers& peers);

}  // namespace panal
