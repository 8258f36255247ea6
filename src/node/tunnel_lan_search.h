// Finds the managers on the LAN when none of them responds in the tunnel, as after a router has changed every
// address. Each response becomes a hint for the tunnel, and only a WireGuard handshake confirms it. The
// search uses the VXLAN port, which is free while overlay traffic is in the tunnel.
#pragma once
#include "node/lan_discovery.h"
#include "node/transport/reconciler.h"

namespace panal {

class TunnelLanSearch {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Crypto& crypto;
    HostNetwork& network;
    const NodeIdentity& identity;
    const TransportReconciler& transport;
    Scope& background;
  };
  explicit TunnelLanSearch(Deps deps);

  // It runs from start() until stop(). The pair may be repeated.
  void start();
  void stop();
  // Opens or releases the port. Call it when the transport or the node's role has changed.
  void reconcile();
  // Queries the LAN for as long as no manager responds.
  void on_session_lost();

 private:
  bool is_wanted() const;
  Task<void> search();

  Deps deps_;
  LanDiscovery lan_;
  bool is_running_ = false, is_searching_ = false;
  Event stopping_;
};

}  // namespace panal
