// The in-memory index of this node's networks and of the containers that are connected to them. The other
// network components share it, and the records in the database are the source of its content. This code does
// no I/O.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "engine/networks/properties.h"

namespace panal {

// A running container's endpoint on one network.
struct NetworkMember {
  std::string container_id, container_name, endpoint_id, mac, address_cidr, address6_cidr;
  std::vector<std::string> names;  // The DNS names on this network.
  std::string stack;               // The container's DNS queries prefer the names in this stack.
  int gateway_priority = 0;
};

class NetworkRegistry {
 public:
  using Members = std::map<std::string, NetworkMember>;  // By container ID.

  const std::map<std::string, Network>& all() const { return networks_; }
  // Finds a network by ID, name or unique ID prefix.
  Result<const Network*> find(const std::string& name) const;
  const Network* find_by_id(const std::string& id) const;
  // Returns the network of an endpoint, or null. An endpoint stays on its network when another network takes
  // the name.
  const Network* network_of(const std::string& name, const Endpoint& endpoint) const;
  // Returns whether `name` is the default bridge and the daemon's settings disable it. Its containers have
  // only a loopback interface.
  bool is_disabled(const std::string& name) const { return name == "bridge" && !find(name); }
  void put(const Network& network) { networks_[network.id] = network; }
  // Keeps the members, so that a failed removal can put the network back.
  void erase(const std::string& id) { networks_.erase(id); }
  // Frees the name of an overlay network by renaming the network to its ID. Other networks are not changed.
  void retire(const std::string& id);

  const Members& members(const std::string& network_id) const;
  // Returns the IDs of the networks on which the container has an interface, in the order of connecting.
  const std::vector<std::string>& networks_of(const std::string& container_id) const;
  void add_member(const std::string& network_id, NetworkMember member);
  // Adds a member of the network host or none, which networks_of() does not list.
  void add_builtin_member(const std::string& network_id, const Container& container);
  // Returns false if the container was not a member.
  bool remove_member(const std::string& network_id, const std::string& container_id);
  void remove_members(const std::string& network_id) { members_.erase(network_id); }
  // Updates the container's name and DNS name on all of its networks.
  void rename_member(const Container& container, const std::string& old_name);

  // Returns a container's networks in the order in which they may provide the default route: the ingress
  // network, then by gateway priority, the primary network first, then by name. The egress bridge is last.
  // The primary network is the one that NetworkMode names.
  std::vector<std::string> gateway_order(const Container& container) const;

 private:
  std::map<std::string, Network> networks_;                      // By ID.
  std::map<std::string, Members> members_;                       // By network ID.
  std::map<std::string, std::vector<std::string>> networks_of_;  // By container ID.
};

}  // namespace panal
