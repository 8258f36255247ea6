// Decides which addresses a node uses after the host's addresses have changed. The way in which an address
// was first chosen determines whether it may be replaced, and by which one. An address never changes its IP
// version, because all nodes must use the same one. These functions do no I/O.
#pragma once
#include "io/host_network.h"
#include "model/address_source.h"

namespace panal {

// The IP addresses of a node, without ports.
struct LocalAddresses {
  std::string advertise;
  std::string data_path;  // Empty if it is the same as `advertise`.
  std::string listen;
  AddressSources sources;
  bool operator==(const LocalAddresses&) const = default;
};

struct NetworkFacts {
  std::vector<InterfaceAddress> host;
  std::string route_source = {};           // The source address of the host's route to the other nodes.
  std::vector<std::string> resolved = {};  // The addresses of the advertised host name, if they are known.
  // The source address of the default route, if an IP address of that version is to be advertised.
  std::string default_source = {};
};

struct AddressPlan {
  LocalAddresses addresses;
  bool lacks_advertise_address = false;  // The host had it, and has no replacement that the node may use.
  bool lacks_listen_address = false;
  // Set if the host has lost an address that the user gave, and has another one. It names the remedy.
  std::string error = {};
};

// Returns the addresses that the node should use from now on, and which of them the host lacks.
AddressPlan reconcile_addresses(const LocalAddresses& current, const NetworkFacts& facts);

// Returns null if the host does not have this IP address.
const InterfaceAddress* find_address(const std::vector<InterfaceAddress>& host, const std::string& ip);
// Returns the address to advertise for a host name, or an empty string. It prefers one that the host has,
// then IPv4, then one on a LAN, and then `current`. With a `current` address, it considers only that IP
// version.
std::string pick_resolved_address(const NetworkFacts& facts, const std::string& current);

}  // namespace panal
