// Builds the network of a lab: the switch with one bridge for each site, the routers, and the link of each
// node. All of it lives in the lab's own namespaces, and nothing has a default route, so a connection to an
// address outside the lab fails at once.
#pragma once
#include "lab/lab_state.h"

namespace panal {

enum class LinkState { kDown, kUp };

class LabNetwork {
 public:
  explicit LabNetwork(const LabState& state) : state_(state) {}

  // Creates the switch with the site "lan".
  Result<> create_switch() const;
  // Creates the site "public" and connects it to "lan", unless it exists. A lab gets it on first use.
  Result<> ensure_public_site() const;
  // Creates the site's bridge and its NAT router, and replaces what an interrupted call has left. The public
  // site must exist.
  Result<> create_router(const LabSite& site) const;
  Result<> remove_router(const LabSite& site) const;

  // Creates the node's network namespace, and attaches it to its site.
  Result<> create_link(const LabNode& node) const;
  // Connects the node's link to `node.site`, and replaces its address and routes.
  Result<> attach(const LabNode& node) const;
  // Takes the link down if the node is disconnected or powered off, and brings it up otherwise.
  Result<> reconcile_link(const LabNode& node) const;
  Result<> remove_link(const LabNode& node) const;

 private:
  Result<> set_link(const LabNode& node, LinkState link) const;
  // Creates the router's namespace and the site's bridge, and links the router to that bridge and to the
  // public one.
  Result<> create_router_links(const LabSite& site) const;
  // Sets the router's addresses, routes and nftables rules, and enables forwarding.
  Result<> configure_router(const LabSite& site) const;
  // Brings up the node's interface with the address and routes of its site.
  Result<> configure_interface(const LabNode& node) const;

  const LabState& state_;
};

// The interface of every node.
inline const std::string kNodeInterface = "eth0";

// Returns false if the switch does not exist, as after a reboot of the host.
bool has_switch(const LabState& state);
Result<> check_has_switch(const LabState& state);

}  // namespace panal
