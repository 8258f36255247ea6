// Turns the address flags of init, join and update into a node's addresses, and records how each was chosen.
// Only gather_network_facts() does I/O.
#pragma once
#include <set>

#include "base/host_port.h"
#include "node/address_policy.h"
#include "node/membership/state_machine.h"

namespace panal {

// The values of --listen-addr, --advertise-addr and --data-path-addr.
struct AddressOptions {
  std::string listen, advertise, data_path;
  // The bridges of this node's networks, which are skipped when the advertise address is detected.
  std::set<std::string> bridges;
};

// Returns the host's addresses, and those of the advertise option if it is a host name.
Task<Result<NetworkFacts>> gather_network_facts(HostNetwork& network, std::string advertise);

// Fails if an option is invalid. It accepts an empty advertise option even if no address can be detected.
Result<> check_address_options(const AddressOptions& options, const NetworkFacts& facts);
// Returns all addresses of a new member. `observed` is this node's address as a manager saw it, or empty.
Result<NodeAddresses> choose_addresses(const AddressOptions& options, const NetworkFacts& facts,
                                       const std::string& observed);
// Changes only the addresses whose option is not empty, and those that were equal to the advertised one.
Result<NodeAddresses> change_addresses(const AddressOptions& options, const NetworkFacts& facts,
                                       NodeAddresses addresses);
// Returns the host and port of a node's listen address.
HostPort listen_endpoint(const NodeAddresses& addresses);

// Returns the value of --manager-addr with a port.
Result<std::string> parse_manager_address(const std::string& option);

}  // namespace panal
