#include "sys/network/host_rules.h"

#include <algorithm>

#include "base/log.h"
#include "model/private_swarm.h"
#include "sys/netlink/rtnl.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

using nft::Family;
using nft::Transaction;

static const nft::TableName kEngineTable{Family::kInet, "engine"};
static const nft::TableName kIsolationTable{Family::kBridge, "engine"};

static Result<> add_elements(const EngineElements& elements) {
  Transaction transaction;
  for (const auto& [name, data] : elements)
    transaction.add(Family::kInet, "engine", name.first, name.second, data);
  return transaction.commit();
}

// Removes those elements that exist. Removing a missing one would fail the whole transaction.
static Result<> remove_if_present(const std::vector<ElementName>& names) {
  std::map<std::string, std::set<std::string>> keys;  // By set.
  Transaction transaction;
  for (const auto& [set, key] : names) {
    if (!keys.contains(set)) {
      TRY(const auto found, nft::list_set_keys(Family::kInet, "engine", set));
      keys[set].insert(found.begin(), found.end());
    }
    if (keys[set].erase(key) > 0) transaction.remove(Family::kInet, "engine", set, key);
  }
  return transaction.commit();
}

static std::vector<ElementName> element_names(const EngineElements& elements) {
  std::vector<ElementName> out;
  for (const auto& [name, data] : elements) out.push_back(name);
  return out;
}

// Lists the VXLAN port and peers that the kernel's table has. Returns nothing if the table is missing, in
// which case its repair follows.
static std::vector<ElementName> installed_vxlan_elements() {
  std::vector<ElementName> out;
  for (const char* set : kVxlanSets)
    for (const auto& key :
         nft::list_set_keys(Family::kInet, "engine", set).value_or(std::vector<std::string>{}))
      out.emplace_back(set, key);
  return out;
}

// ---- Loading and repair

// Adds the isolated ports of earlier releases to the group that the rules match. Returns whether any port
// relies on the rules.
static Result<bool> adopt_isolated_ports() {
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  // Panal's own bridges are in the interface group kBridgeGroup.
  std::set<uint32_t> bridges;
  for (const auto& link : links)
    if (link.group == nft::kBridgeGroup) bridges.insert(link.index);
  bool needs_rules = false;
  for (const auto& link : links) {
    if (link.kind != "veth" || !bridges.contains(link.master)) continue;
    // A port in the group without the kernel's flag relies on the rules.
    needs_rules |= link.group == nft::kIsolatedGroup && !link.is_isolated;
    // A port with the flag but no group is from an earlier release. A failure to set its group is ignored if
    // the port has meanwhile been removed with its container.
    if (!link.is_isolated || link.group != 0) continue;
    if (auto set = rtnl.set_group(link.name, nft::kIsolatedGroup); !set && rtnl.index(link.name) != 0)
      return fail(set.error());
  }
  return needs_rules;
}

Task<Result<>> HostRules::start() {
  auto lock = co_await mutex_.lock(loop_);
  RulesetWatch::Options options{.tables = {kEngineTable},
                                .repair = [this] { return repair_tables(); },
                                .on_other_change = [this] { firewall_.recheck(); }};
  CO_TRY(watch_, co_await RulesetWatch::start(loop_, scope_, mutex_, std::move(options)));
  auto is_current = [] {
    return nft::table_comment(kEngineTable) == nft::version_comment_of(nft::engine_table());
  };
  if (!co_await blocking(loop_, is_current)) CO_TRYV(co_await load_engine_rules());
  lock.release();

  // Running containers on networks with icc=false may rely on the bridge table for their isolation.
  CO_TRY(const bool needs_isolation_rules, co_await blocking(loop_, adopt_isolated_ports));
  if (needs_isolation_rules) co_await ensure_isolation_rules();  // It logs a failure.
  co_return Result<>{};
}

void HostRules::stop() {
  if (watch_) watch_->close();
}

// Replaces the table "inet engine", and adds all remembered elements to it again.
Task<Result<>> HostRules::load_engine_rules() {
  CO_TRYV(co_await watch_->load(nft::engine_table()));
  auto work = [elements = elements_] { return add_elements(elements); };
  co_return co_await blocking(loop_, work);
}

// The table is loaded only once it is needed, because its hook sees the frames of all bridges on the host.
Task<bool> HostRules::ensure_isolation_rules() {
  auto lock = co_await mutex_.lock(loop_);
  if (watch_->has_table(kIsolationTable)) co_return true;
  const auto loaded = co_await load(nft::isolation_table());
  if (loaded)
    watch_->add_table(kIsolationTable);
  else
    log::warn("failed to load the bridge rules for networks with icc=false",
              {{"error", loaded.error().message}});
  co_return loaded.has_value();
}

// The watch misses a flush of the ruleset that coincides with a load. The load is then repeated, because the
// repair covers only the tables that are already watched.
Task<Result<>> HostRules::load(std::string ruleset) {
  for (;;) {
    auto loaded = co_await watch_->load(ruleset);
    if (co_await blocking(loop_, [] { return nft::table_exists(kEngineTable); })) co_return loaded;
    CO_TRYV(co_await repair_tables());
  }
}

void HostRules::watch_table(const nft::TableName& table, Repair repair) {
  watch_->add_table(table);
  other_tables_[table] = std::move(repair);
}

void HostRules::unwatch_table(const nft::TableName& table) {
  watch_->remove_table(table);
  other_tables_.erase(table);
}

Task<Result<>> HostRules::repair_tables() {
  if (watch_->has_table(kIsolationTable)) CO_TRYV(co_await watch_->load(nft::isolation_table()));
  CO_TRYV(co_await load_engine_rules());
  for (const auto& [table, repair] : other_tables_) CO_TRYV(co_await repair());
  co_return Result<>{};
}

// ---- Elements

// Removes and adds elements of the table "inet engine", in elements_ and in the kernel. If the kernel rejects
// that, it reloads the whole table. Any removal makes the kernel wait for an RCU grace period of 10 to 20 ms.
// Removals therefore share one transaction, and an addition is not preceded by one.
Task<Result<>> HostRules::change_elements(EngineElements add, std::vector<ElementName> remove) {
  auto lock = co_await mutex_.lock(loop_);
  std::vector<ElementName> known, unknown;  // An earlier daemon may have added the unknown ones.
  for (auto& name : remove) (elements_.erase(name) ? known : unknown).push_back(std::move(name));
  for (const auto& [name, data] : add) elements_[name] = data;

  auto work = [add, known, unknown]() -> Result<> {
    Transaction removal;
    for (const auto& name : known) removal.remove(Family::kInet, "engine", name.first, name.second);
    // The transaction fails if another program has already removed one of the elements.
    if (!removal.commit()) TRYV(remove_if_present(known));
    TRYV(remove_if_present(unknown));
    if (add_elements(add)) return {};
    // The addition fails if an earlier daemon has left the same keys with other values.
    TRYV(remove_if_present(element_names(add)));
    return add_elements(add);
  };
  auto changed = co_await blocking(loop_, work);
  if (changed) co_return changed;

  // Another program may have deleted the table, and its repair would be waiting for this lock. The reload
  // applies the change too, because elements_ already has it. It covers all tables, because it hides a flush
  // from the watch.
  auto reloaded = co_await repair_tables();
  if (!reloaded)
    for (const auto& [name, data] : add) elements_.erase(name);
  co_return reloaded;
}

Task<Result<>> HostRules::add_bridge(BridgePlan plan) {
  EngineElements wanted = bridge_elements(plan);
  // An earlier daemon with other settings, such as allow-direct-routing, may have left more elements.
  std::vector<ElementName> stale = element_names(possible_bridge_elements(plan.name));
  std::erase_if(stale, [&wanted](const ElementName& element) { return wanted.contains(element); });
  return change_elements(std::move(wanted), std::move(stale));
}

Task<Result<>> HostRules::remove_bridge(std::string name) {
  // elements_ is complete, because every bridge is added again at startup.
  std::vector<ElementName> stale = element_names(possible_bridge_elements(name));
  std::erase_if(stale, [this](const ElementName& element) { return !elements_.contains(element); });
  for (const auto& [element, data] : elements_)
    if (is_trusted_interface_element(element, name)) stale.push_back(element);
  co_return co_await change_elements(/*add=*/{}, std::move(stale));
}

Task<Result<>> HostRules::publish(std::vector<PublishedPort> ports) {
  CO_TRYV(co_await change_elements(port_elements(ports), /*remove=*/{}));
  // A client that sent datagrams before the port was published has a conntrack entry that bypasses NAT.
  std::set<uint16_t> udp;
  for (const auto& port : ports)
    if (port.protocol == "udp" && !port.routed) udp.insert(port.host_port);
  auto purge = [udp] { return nft::purge_udp_ports(udp); };
  (void)co_await blocking(loop_, purge);  // Stale entries also expire by themselves.
  co_return Result<>{};
}

Task<Result<>> HostRules::unpublish(std::vector<PublishedPort> ports) {
  CO_TRYV(co_await change_elements(/*add=*/{}, element_names(port_elements(ports))));
  // conntrack would keep translating active UDP flows to the container's address.
  auto work = [ports]() -> Result<> {
    std::set<std::string> addresses;
    for (const auto& port : ports)
      if (port.protocol == "udp") addresses.insert(port.container_ip);
    return nft::purge_conntrack(addresses);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> HostRules::set_vxlan_peers(VxlanPeers peers) {
  if (vxlan_peers_ == peers) co_return Result<>{};
  // If the change fails, the kernel's state is unknown, so the next call must not return early.
  vxlan_peers_.reset();

  EngineElements wanted = vxlan_elements(peers);
  std::set<ElementName> stale;
  // A list that may be outdated only adds addresses. A current one also removes the others, including those
  // of an earlier daemon.
  if (peers.is_current) {
    for (auto& name : co_await blocking(loop_, installed_vxlan_elements)) stale.insert(std::move(name));
    for (const auto& [name, data] : elements_)
      if (std::ranges::count(kVxlanSets, name.first) > 0) stale.insert(name);
    std::erase_if(stale, [&wanted](const ElementName& name) { return wanted.contains(name); });
  }
  // Only the elements that are missing are added.
  std::erase_if(wanted, [this](const auto& element) { return elements_.contains(element.first); });
  CO_TRYV(co_await change_elements(std::move(wanted), std::vector(stale.begin(), stale.end())));

  const bool is_private =
      !peers.addresses.empty() && std::ranges::all_of(peers.addresses, is_private_swarm_address);
  firewall_.set_vxlan_port(is_private ? 0 : peers.port);
  vxlan_peers_ = std::move(peers);
  co_return Result<>{};
}

}  // namespace panal
