// Resolves legacy links (--link), which make another container known by an alias in /etc/hosts, DNS and
// environment variables. This class only reads the records.
#pragma once
#include "engine/containers/records.h"
#include "engine/networks/networks.h"

namespace panal {

// Maps a container's name to its link names, such as "db" to "/web/alias".
using LinkNames = std::multimap<std::string, std::string>;

class ContainerLinks final : public LinkResolver {
 public:
  struct Target {
    LivePtr live;
    std::string alias;
    std::string address, address6;  // `address` is IPv6 only if there is no IPv4 address
  };

  ContainerLinks(const Records& records, const Networks& networks) : records_(records), networks_(networks) {}

  // Rewrites the links of a new container in the form that inspect shows: "/db:/web/alias". A missing target
  // is an error on the default bridge. On other networks, its link stays as written.
  Result<> resolve(Container& c) const;
  // As in Docker, a container starts only if its link targets on the default bridge are running. Other
  // networks do not require that.
  Result<> check_targets_running(const Container& c) const;
  // Returns the linked containers that are running and share a network with `c`.
  std::vector<Target> targets(const Container& c) const;
  // Returns the variables that describe the targets. Only links on the default bridge have any.
  std::vector<std::string> environment(const Container& c) const;
  LinkNames names() const;

  std::set<std::string> linked_addresses(const std::string& container_id,
                                         const std::string& name) const override;

 private:
  std::string network_of_links(const Container& c) const;

  const Records& records_;
  const Networks& networks_;
};

}  // namespace panal
