// Finds the managers on the LAN when none of them responds in the tunnel, as after a router has changed every
// address. Each response becomes a hint for the tunnel, and only a WireGuard handshake confirms it. The
// search uses the VXLAN port, which is free while overlay traffic is in the tunnel.
#pragma once
#include "node/lan_discovery.h"
#include "node/transport/reconciler.h"

namespace panal {

class TunnelLanSearch {
 public:
  TunnelLanSearch(const MemberContext& context, const TransportReconciler& transport);

  void start();
  // Opens or releases the port. Call it when the transport or the node's role has changed.
  void reconcile();
  // Queries the LAN for as long as no manager responds.
  void on_session_lost();

 private:
  bool is_wanted() const;
  Task<void> search();

  MemberContext deps_;
  const TransportReconciler& transport_;
  LanDiscovery lan_;
  bool has_started_ = false, is_searching_ = false;
};

}  // namespace panal
