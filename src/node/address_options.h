// Turns the address flags of init, join and update into a node's addresses, and records how each was chosen.
// Only gather_network_facts() does I/O.
#pragma once
#include <set>

#include "ca/identity.h"
#include "node/address_policy.h"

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
// Sets all addresses of a new membership. `observed` is this node's address as a manager saw it, or empty.
Result<> choose_addresses(const AddressOptions& options, const NetworkFacts& facts,
                          const std::string& observed, Membership& membership);
// Changes only the addresses whose option is not empty, and those that were equal to the advertised one.
// After an error, `membership` may be partly changed.
Result<> change_addresses(const AddressOptions& options, const NetworkFacts& facts, Membership& membership);

// Puts the value of --manager-addr first among the join hosts, of which it keeps the newest few. Returns it
// with a port.
Result<std::string> add_join_host(const std::string& option, Membership& membership);

}  // namespace panal
