// Resolves DNS names in the endpoint table of one overlay network. This code does no I/O.
//
// A name can belong to several services (as a name or an alias) and to several containers (as a hostname).
// The response is the first of these groups that is not empty:
//   1. everything with the name that is available: a service's virtual IP, or else its tasks' addresses;
//   2. starting containers with that hostname, so that members whose health depends on each other can meet;
//   3. the virtual IPs of unavailable services, which refuse connections until a task serves;
//   4. stopping containers with that hostname.
//
// The table has one row for each task or standalone container on the network. A row is serving if its
// container is running, healthy and not draining.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "swarm/assignments.h"

namespace panal {

struct NameQuery {
  std::string name;   // In lowercase.
  std::string stack;  // If set, only this stack's names match.
  // On the queried network. It identifies a starting task, which also sees the starting tasks of its service.
  std::string client_address;
};

// Returns addresses of both families: nullopt if nothing has the name, and an empty list if the name exists
// without an address. Tasks on `silent_nodes`, which do not respond to this node's probes, are
// returned only if there are no others.
std::optional<std::vector<std::string>> resolve_name(const NetworkTable& table, const NameQuery& query,
                                                     const std::set<std::string>& silent_nodes);

// The name of the container with this address, without the network's suffix.
std::optional<std::string> resolve_address(const NetworkTable& table, const std::string& address);

}  // namespace panal
