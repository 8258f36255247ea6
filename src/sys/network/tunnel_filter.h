// Owns the nftables table in the tunnel's sandbox, which replaces IPsec for encrypted overlay networks. It
// passes a network's packets only to and from its own nodes, and only while no relay outside the network
// would decrypt them. The caller serializes the calls.
//
// The table has two sets: `encrypted` holds the VXLAN ports of the networks, and `permitted` the pairs of a
// port and a node's tunnel address that may pass.
#pragma once
#include "network/tunnel_peers.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class TunnelFilter {
 public:
  TunnelFilter(AsioLoop& loop, std::string sandbox) : loop_(loop), sandbox_(std::move(sandbox)) {}

  // Loads the table unless the kernel has this version of it. Returns true if it did so, in which case all
  // networks are blocked until apply().
  Task<Result<bool>> ensure_table();
  // Filters the network with this VXLAN port from now on. `members` has the tunnel addresses of its other
  // nodes, and takes effect with apply().
  Task<Result<>> set_network(uint16_t port, std::set<std::string> members);
  // Takes effect with apply().
  void remove_network(uint16_t port);
  // Call it when the sandbox was removed.
  void reset();

  // restrict_to() only blocks the nodes that `peers` does not permit, and apply() also admits those that it
  // does. Call restrict_to() before the device's peers change, and apply() afterwards. Networks that only an
  // earlier daemon process knew are not affected.
  Task<Result<>> restrict_to(const TunnelPeerTable& peers);
  Task<Result<>> apply(const TunnelPeerTable& peers);

 private:
  using Keys = std::set<std::string>;  // Elements of the set `permitted`.
  enum class Additions { kNo, kYes };
  static Result<Keys> edit_permitted(const std::string& sandbox, const Keys& port_keys, const Keys& wanted,
                                     Additions additions);
  Keys permitted_keys(const TunnelPeerTable& peers) const;
  Task<Result<>> program(Keys wanted, Additions additions);

  AsioLoop& loop_;
  const std::string sandbox_;
  std::map<uint16_t, std::set<std::string>> networks_;  // The members by port.
  std::optional<Keys> installed_;                       // Unknown at first and after a failure.
};

}  // namespace panal
