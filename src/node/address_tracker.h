// Keeps this node's addresses valid while the host's addresses change. After a change, it moves the listeners
// and the Raft member, and closes the connections of the old addresses.
#pragma once
#include "node/address_options.h"
#include "node/peer_listener.h"

namespace panal {

class AddressTracker {
 public:
  struct Deps : MemberContext {
    ManagerHost& host;
    PeerListener& listener;
  };
  explicit AddressTracker(Deps deps) : deps_(deps) {}

  // Updates the membership from the host's current addresses. Call it before the node listens.
  void reconcile();
  // Follows the host from now on.
  void start();
  // Checks the addresses and resolves the advertised host name soon, because the node has lost its session.
  void recheck();
  // Applies the options that are not empty, as `panal swarm update` does.
  Task<Result<>> update(AddressOptions options);

  // Returns why other nodes cannot reach this one and what the user must do, or an empty string.
  const std::string& error() const { return error_; }
  const std::vector<InterfaceAddress>& host_addresses() const { return host_; }

  // These are emitted only after start().
  Signal<> changed;       // The node's addresses or error().
  Signal<> host_changed;  // host_addresses().

 private:
  bool is_running() const { return has_started_ && !deps_.stop.is_cancelled(); }
  Task<void> run();
  Task<void> resolve_name();
  std::optional<Duration> poll_interval() const;
  std::string route_destination() const;
  void update_host(std::vector<InterfaceAddress> host);
  void apply(const NodeAddresses& next);
  void update_error(std::string error);
  void extend_node_grace();
  void finish_changes();

  Deps deps_;
  std::vector<InterfaceAddress> host_;
  std::set<std::string> removed_;      // Former addresses of the host whose connections are still open.
  std::vector<std::string> resolved_;  // The addresses of the advertised host name.
  MonoTime last_host_change_;

  std::optional<MonoTime> missing_since_;  // When the host lost the advertised address.
  std::optional<MonoTime> error_since_;    // When the host's addresses first gave a reason for error_.
  std::string error_;
  bool needs_listen_ = false;

  bool has_started_ = false;
  bool needs_check_ = false;
  Event wake_;
};

}  // namespace panal
