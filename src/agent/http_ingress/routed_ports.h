// The TCP ports inside tasks and standalone containers to which this node's routes send requests. This code
// does no I/O.
#pragma once
#include <set>
#include <span>

#include "base/signal.h"
#include "swarm/http_ingress/route.h"

namespace panal {

class RoutedPorts {
 public:
  // `container_sources` has the source of each standalone container with routes, by the container's ID.
  void update(std::span<const HttpRoute> backends,
              const std::map<std::string, std::string>& container_sources);
  // `id` is that of a task's service, or of a standalone container.
  std::set<uint16_t> of(const std::string& id, const ContainerConfig& config) const;
  // Returns the sites of a standalone container, with the port that each uses.
  std::map<std::string, uint16_t> sites_of(const std::string& container_id,
                                           const ContainerConfig& config) const;
  // This is also true if of() is empty, because neither the route nor the image determines the port.
  bool has_route(const std::string& id) const { return ports_.contains(id); }
  bool has_external_route(const std::string& container_id) const { return external_.contains(container_id); }

  Signal<> changed;

 private:
  std::map<std::string, std::set<uint16_t>> ports_;  // As in HttpRoute::port, 0 is the only exposed one.
  std::map<std::string, std::map<std::string, uint16_t>> sites_;  // By container ID.
  std::set<std::string> external_;  // The containers with a route to the host or the LAN.
};

}  // namespace panal
