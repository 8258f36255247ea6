// Owns Panal's nftables tables in the host's namespace. It remembers every element that it has added, so it
// can restore the tables after another program has changed them. HostFirewall handles the tables of other
// programs.
//
// The table "inet engine" has fixed rules, which look up bridges, published ports and VXLAN peers in sets.
#pragma once
#include "sys/firewall/host_firewall.h"
#include "sys/network/nat_and_filter_elements.h"
#include "sys/network/ruleset_watch.h"

namespace panal {

class HostRules {
 public:
  HostRules(AsioLoop& loop, Scope& scope, firewall::HostFirewall& firewall)
      : loop_(loop), scope_(scope), firewall_(firewall) {}

  // Loads the table "inet engine" unless the kernel has this version of it, and starts to watch it.
  Task<Result<>> start();
  void stop();

  Task<Result<>> add_bridge(BridgePlan plan);
  Task<Result<>> remove_bridge(std::string name);
  Task<Result<>> publish(std::vector<PublishedPort> ports);
  Task<Result<>> unpublish(std::vector<PublishedPort> ports);
  // Opens the VXLAN port in the host's firewall, and lets only the listed nodes send to it. Nodes of an
  // earlier list lose their access only if `peers.is_current` is set.
  Task<Result<>> set_vxlan_peers(VxlanPeers peers);
  // Loads the rules for networks with icc=false. Returns false if the kernel cannot filter in bridges.
  Task<bool> ensure_isolation_rules();

  // ---- For a component that has its own table on the host. It must hold mutex() during these calls.

  using Repair = std::function<Task<Result<>>()>;
  AsyncMutex& mutex() { return mutex_; }
  Task<Result<>> load(std::string ruleset);
  // `repair` runs with the mutex held, after any of the host's tables was changed.
  void watch_table(const nft::TableName& table, Repair repair);
  void unwatch_table(const nft::TableName& table);

 private:
  Task<Result<>> change_elements(EngineElements add, std::vector<ElementName> remove);
  Task<Result<>> load_engine_rules();
  Task<Result<>> repair_tables();

  AsioLoop& loop_;
  Scope& scope_;
  firewall::HostFirewall& firewall_;
  AsyncMutex mutex_;                     // Guards the tables and elements_.
  std::shared_ptr<RulesetWatch> watch_;  // Null before start().
  EngineElements elements_;              // The desired elements of the table "inet engine".
  std::map<nft::TableName, Repair> other_tables_;
  std::optional<VxlanPeers> vxlan_peers_;  // As programmed.
};

}  // namespace panal
