// Keeps a node connected while it or the managers change their addresses, and on either swarm transport.
#pragma once
#include "node/address_tracker.h"
#include "node/manager_announcer.h"
#include "node/tunnel_lan_search.h"

namespace panal {

class Roaming {
 public:
  struct Deps : MemberContext {
    Tunnel* tunnel;
    Executor& executor;
    PeerDirectory& directory;
    ManagerHost& host;
    ManagerClient& client;
    AgentHost& agent;
    PeerListener& listener;
  };
  explicit Roaming(Deps deps);

  // Call it once the agent exists.
  void start();
  Task<void> stop_serving() { return locator_.stop_serving(); }
  // Call it when the identity has been saved, because the node's role or the vault's key may have changed.
  void on_identity_saved();
  // Saves another address at which this node looks for a manager, and tries it. Returns a warning if no
  // manager responds there, or else an empty string. That is no error, because a router may forward its
  // public address only for other networks.
  Task<Result<std::string>> add_manager_address(std::string option);

  AddressTracker& addresses() { return addresses_; }
  TransportReconciler& transport() { return transport_; }

 private:
  void on_addresses_changed();
  void on_transport_changed();

  Deps deps_;
  TransportReconciler transport_;
  AddressTracker addresses_;
  ManagerLocator locator_;
  ManagerAnnouncer announcer_;
  TunnelLanSearch lan_search_;
  bool agent_uses_tunnel_ = false;
};

}  // namespace panal
