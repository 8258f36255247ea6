// Maintains the rules for bridges and published ports in the table "inet engine", and repairs them after
// another program has changed them. HostFirewall handles the tables of other programs.
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/log.h"
#include "base/text.h"
#include "sys/firewall/host_firewall.h"
#include "sys/netlink/message.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/bridge_ports.h"
#include "sys/network/rules_watch.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/elements.h"
#include "sys/nft/tables.h"
#include "sys/process/spawn.h"

namespace panal {

using firewall::HostFirewall;
using nft::Bytes;
using nft::Family;
using nft::Transaction;

static const nft::TableName kEngineTable{Family::kInet, "engine"}, kIsolationTable{Family::kBridge, "engine"};
static constexpr Duration kRepairInterval =
    200ms;  // Bounds the CPU use if another program keeps interfering.

static bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }

LinuxNetwork::LinuxNetwork(AsioLoop& loop, std::string namespaces_dir, FirewallOptions firewall)
    : loop_(loop),
      dir_(std::move(namespaces_dir)),
      firewall_(std::make_unique<HostFirewall>(loop, scope_, std::filesystem::path(dir_).parent_path(),
                                               firewall)) {}
LinuxNetwork::~LinuxNetwork() = default;

bool LinuxNetwork::has_ipv6() { return exists("/proc/net/if_inet6"); }

FirewallStatus LinuxNetwork::firewall_status() { return firewall_->status(); }
Task<void> LinuxNetwork::sync_firewall() { return firewall_->sync(); }
void LinuxNetwork::set_swarm_ports(std::set<uint16_t> ports) { firewall_->set_tcp_ports(std::move(ports)); }

std::vector<std::string> LinuxNetwork::warnings() {
  std::vector<std::string> out;
  for (const auto& [description, fix] : firewall_->status().problems)
    out.push_back("WARNING: " + description + (fix.empty() ? "" : ". To let it pass: " + fix));
  return out;
}

// ---- Loading and repair

Task<Result<>> LinuxNetwork::run_nft(std::string ns_path, std::string text) {
  std::shared_ptr<RulesWatch> watch;
  for (const auto& w : {node_watch_, mesh_watch_})
    if (w && w->ns_path == ns_path) watch = w;
  std::vector<std::string> argv = {"nft", "-f", "-"};
  if (!ns_path.empty()) argv.insert(argv.begin(), {"nsenter", "--net=" + ns_path});
  if (watch) ++watch->pending_loads;
  auto output = co_await run_program(loop_, argv, std::move(text), 60s);
  if (watch) {
    --watch->pending_loads;
    // The changes to Panal's tables came from this load.
    if (!watch->fd.is_closed() && nft::read_changes(watch->fd.get(), watch->tables).other_chains_changed &&
        watch == node_watch_)
      firewall_->recheck();
  }
  if (!output) co_return std::unexpected(output.error());
  if (output->status != 0) co_return fail(Code::kInternal, "nft: " + std::string(trim(output->err)));
  co_return Result<>{};
}

Task<Result<std::shared_ptr<LinuxNetwork::RulesWatch>>> LinuxNetwork::watch_rules(
    std::string ns_path, std::set<nft::TableName> tables, Repair repair) {
  auto open = [ns_path]() -> Result<Fd> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    return nft::subscribe_to_changes();
  };
  CO_TRY(Fd socket, co_await blocking(loop_, open));
  auto watch =
      std::make_shared<RulesWatch>(loop_, std::move(socket), ns_path, std::move(tables), std::move(repair));
  scope_.spawn(watch_loop(watch));
  co_return watch;
}

Task<void> LinuxNetwork::watch_loop(std::shared_ptr<RulesWatch> watch) {
  bool needs_repair = false;
  MonoTime next_log_at{};  // Limits the log rate if another program keeps interfering.
  while (!watch->fd.is_closed()) {
    if (!needs_repair && co_await watch->fd.readable() == AsyncFd::Ready::kClosed) co_return;
    const nft::RulesetChanges changes = nft::read_changes(watch->fd.get(), watch->tables);
    needs_repair |= (changes.own_tables_changed || changes.overflowed) && watch->pending_loads == 0;
    if (changes.other_chains_changed && watch == node_watch_) firewall_->recheck();
    Duration delay = kRepairInterval;
    if (needs_repair) {
      auto lock = co_await rules_mutex_.lock(loop_);
      if (watch->fd.is_closed()) co_return;
      auto done = co_await watch->repair();
      const std::string where = watch->ns_path.empty() ? "host" : watch->ns_path;
      if (!done) {
        log::error(
            "msg=\"failed to restore firewall rules that another program changed\" namespace={} error=\"{}\"",
            where, done.error().message);
        delay = 1s;
      } else if (loop_.now() >= next_log_at) {
        log::warn("msg=\"restored firewall rules that another program changed\" namespace={}", where);
        next_log_at = loop_.now() + 10s;
      }
      // An overflow here is caused by the reload itself. Treating it as damage would reload forever.
      const nft::RulesetChanges new_changes = nft::read_changes(watch->fd.get(), watch->tables);
      needs_repair = !done || new_changes.own_tables_changed;
      if (new_changes.other_chains_changed && watch == node_watch_) firewall_->recheck();
      // A table that was deleted again during the reload went unnoticed, because the reload discards its
      // notifications.
      auto tables_exist = [watch]() -> bool {
        auto ns = NamespaceGuard::enter(watch->ns_path);
        return !ns || std::ranges::all_of(watch->tables, [](const auto& transaction) {
          return nft::table_exists(transaction);
        });
      };
      needs_repair |= !co_await blocking(loop_, tables_exist);
    }
    co_await loop_.sleep(delay);
  }
}

Task<Result<>> LinuxNetwork::load_engine_rules() {
  CO_TRYV(co_await run_nft("", nft::engine_table()));
  auto work = [elements = elements_]() -> Result<> {
    Transaction transaction;
    for (const auto& [name, data] : elements)
      transaction.add(Family::kInet, "engine", name.first, name.second, data);
    return transaction.commit();
  };
  co_return co_await blocking(loop_, work);
}

// The table is loaded only once it is needed, because its hook sees the frames of all bridges on the host.
Task<bool> LinuxNetwork::ensure_isolation_rules() {
  auto lock = co_await rules_mutex_.lock(loop_);
  if (node_watch_->tables.contains(kIsolationTable)) co_return true;
  const auto loaded = co_await run_nft("", nft::isolation_table());
  if (loaded)
    node_watch_->tables.insert(kIsolationTable);
  else
    log::warn("msg=\"failed to load the bridge rules for networks with icc=false\" error=\"{}\"",
              loaded.error().message);
  co_return loaded.has_value();
}

Task<Result<>> LinuxNetwork::repair_node() {
  if (node_watch_->tables.contains(kIsolationTable)) CO_TRYV(co_await run_nft("", nft::isolation_table()));
  CO_TRYV(co_await load_engine_rules());
  co_return co_await repair_mesh_rules();
}

Task<Result<>> LinuxNetwork::setup() {
  CO_TRYV(make_dirs(dir_, 0700));
  if (::chmod(dir_.c_str(), 0700) != 0) co_return fail(sys_error(errno, "chmod", dir_));
  auto lock = co_await rules_mutex_.lock(loop_);
  CO_TRY(node_watch_, co_await watch_rules("", {kEngineTable}, [this] { return repair_node(); }));
  auto present = [] {
    return nft::table_comment(kEngineTable) == nft::version_comment_of(nft::engine_table());
  };
  const bool is_loaded = co_await blocking(loop_, present);
  if (!is_loaded) CO_TRYV(co_await load_engine_rules());
  lock.release();
  CO_TRY(const bool needs_isolation_rules, co_await blocking(loop_, adopt_isolated_ports));
  if (needs_isolation_rules) co_await ensure_isolation_rules();  // It logs a failure.
  CO_TRYV(firewall_->start());
  co_await firewall_->sync();
  scope_.spawn(check_loop());
  co_return Result<>{};
}

// ---- Elements

// Removes those elements that exist. Removing a missing one would fail the whole transaction.
static Result<> remove_if_present(const std::vector<std::pair<std::string, std::string>>& names) {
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

// Any removal makes the kernel wait for an RCU grace period of 10 to 20 ms. Removals therefore share one
// transaction, and an addition is not preceded by one.
Task<Result<>> LinuxNetwork::change_elements(Elements add, std::vector<ElementName> remove) {
  auto lock = co_await rules_mutex_.lock(loop_);
  std::vector<ElementName> known, unknown;  // An earlier daemon may have added the unknown ones.
  for (auto& name : remove) (elements_.erase(name) ? known : unknown).push_back(std::move(name));
  for (const auto& [name, data] : add) elements_[name] = data;
  auto work = [add, known, unknown]() -> Result<> {
    Transaction removal;
    for (const auto& name : known) removal.remove(Family::kInet, "engine", name.first, name.second);
    if (!removal.commit()) TRYV(remove_if_present(known));
    TRYV(remove_if_present(unknown));
    const auto add_elements = [&add] {
      Transaction transaction;
      for (const auto& [name, data] : add)
        transaction.add(Family::kInet, "engine", name.first, name.second, data);
      return transaction.commit();
    };
    if (add_elements()) return {};
    std::vector<ElementName> names;  // An earlier daemon may have left them with other values.
    for (const auto& [name, data] : add) names.push_back(name);
    TRYV(remove_if_present(names));
    return add_elements();
  };
  auto done = co_await blocking(loop_, work);
  if (done) co_return done;
  // The table may be gone, with its repair waiting for this lock.
  auto reloaded = co_await load_engine_rules();
  if (!reloaded)
    for (const auto& [name, data] : add) elements_.erase(name);
  co_return reloaded;
}

LinuxNetwork::Elements LinuxNetwork::elements_of(const BridgePlan& plan) {
  Elements out;
  const std::string name = Bytes().ifname(plan.name).data();
  out[{"hairpin", name + name}] = "";
  if (plan.internal) out[{"internal", name}] = "";
  if (!plan.masquerade4) out[{"nonat4", name}] = "";
  if (!plan.masquerade6) out[{"nonat6", name}] = "";
  if (plan.unprotected4) out[{"unprotected4", name}] = "";
  if (plan.unprotected6) out[{"unprotected6", name}] = "";
  if (!plan.snat4.empty()) out[{"snat4", name}] = Bytes().ip(plan.snat4).data();
  if (!plan.snat6.empty()) out[{"snat6", name}] = Bytes().ip(plan.snat6).data();
  return out;
}

LinuxNetwork::Elements LinuxNetwork::elements_of(const std::vector<PublishedPort>& ports) {
  Elements out;
  for (const auto& port : ports) {
    const bool ipv6 = is_ipv6(port.container_ip);
    const char* family = ipv6 ? "6" : "4";
    if (port.routed) {
      out[{std::string("open") + family,
           Bytes().ip(port.container_ip).protocol(port.protocol).pad().port(port.port).pad().data()}] = "";
      continue;
    }
    if (is_ipv6(port.host_ip) != ipv6) continue;  // HostPorts relays these.
    const bool any = port.host_ip == "0.0.0.0" || port.host_ip == "::";
    Bytes key;
    if (!any) key.ip(port.host_ip);
    out[{std::string(any ? "pub_any" : "pub_ip") + family,
         key.protocol(port.protocol).pad().port(port.host_port).pad().data()}] =
        Bytes().ip(port.container_ip).port(port.port).pad().data();
  }
  return out;
}

// ---- Bridges

// Until its address is set explicitly, a bridge takes the lowest address among its ports, which changes as
// containers come and go. The other containers would keep a stale ARP entry for their gateway.
static Result<> pin_mac_address(Rtnl& rtnl, const std::string& bridge) {
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  bridge.copy(request.ifr_name, IFNAMSIZ - 1);
  if (!socket || ::ioctl(socket.get(), SIOCGIFHWADDR, &request) != 0)
    return fail(sys_error(errno, "read the MAC address of", bridge));
  netlink::Mac mac;
  std::copy_n(request.ifr_hwaddr.sa_data, mac.bytes.size(), mac.bytes.begin());
  if (mac.bytes == netlink::Mac{}.bytes) {  // Its last port was removed.
    if (::getrandom(mac.bytes.data(), mac.bytes.size(), 0) < 0) return fail(sys_error(errno, "getrandom"));
    mac.bytes[0] = 0x02;  // Unicast and locally administered.
  }
  return rtnl.set_mac(bridge, netlink::format_mac(mac.bytes.data()));
}

Task<Result<>> LinuxNetwork::ensure_bridge(BridgePlan plan) {
  const bool has_ipv6_gateway = std::ranges::any_of(plan.gateways, is_ipv6);
  auto work = [plan, has_ipv6_gateway]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    const bool is_external = plan.is_external && rtnl.index(plan.name) != 0;
    TRYV(is_external ? rtnl.set_group(plan.name, nft::kBridgeGroup)
                     : rtnl.add_bridge(plan.name, nft::kBridgeGroup, plan.mtu));
    if (!is_external) TRYV(pin_mac_address(rtnl, plan.name));
    // Otherwise a container could become the host's IPv6 router.
    if (!is_external) TRYV(ipv6_sysctl(plan.name, "accept_ra", "0"));
    if (has_ipv6_gateway) TRYV(ipv6_sysctl(plan.name, "disable_ipv6", "0"));
    for (const auto& gateway : plan.gateways) TRYV(rtnl.add_address(plan.name, gateway));
    TRYV(rtnl.set_up(plan.name));
    return sysctl("net/ipv4/conf/" + plan.name + "/route_localnet", "1");
  };
  CO_TRYV(co_await blocking(loop_, work));
  CO_TRYV(co_await change_elements(elements_of(plan), {}));
  // attach() waits for the firewall, so that a daemon with many networks opens them all at once.
  firewall_->add_interface(
      plan.name, plan.is_external ? HostFirewall::Ownership::kShared : HostFirewall::Ownership::kOwn);
  if (has_ipv6_gateway) firewall_->require_forwarding(firewall::IpVersion::k6);
  co_return Result<>{};
}

Result<std::vector<std::string>> LinuxNetwork::list_interfaces(const std::string& prefix) {
  TRY(auto rtnl, Rtnl::open());
  return rtnl.link_names(prefix);
}

Task<Result<>> LinuxNetwork::remove_interface(std::string name) {
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    return rtnl.remove(name);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::remove_bridge_rules(std::string name) {
  std::vector<ElementName> stale;  // elements_ is complete, because every bridge is ensured at startup.
  const BridgePlan all_options{.name = name,
                               .internal = true,
                               .masquerade4 = false,
                               .masquerade6 = false,
                               .unprotected4 = true,
                               .unprotected6 = true,
                               .snat4 = "0.0.0.0",
                               .snat6 = "::"};
  for (const auto& [element, data] : elements_of(all_options))
    if (elements_.contains(element)) stale.push_back(element);
  firewall_->remove_interface(name);
  auto removed = co_await change_elements({}, std::move(stale));
  co_await firewall_->sync();
  co_return removed;
}

Task<Result<>> LinuxNetwork::remove_bridge(std::string name) {
  CO_TRYV(co_await remove_bridge_rules(name));
  co_return co_await remove_interface(name);
}

Task<Result<>> LinuxNetwork::release_bridge(std::string name) {
  CO_TRYV(co_await remove_bridge_rules(name));
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    if (rtnl.index(name) == 0) return {};
    TRYV(sysctl("net/ipv4/conf/" + name + "/route_localnet", "0"));
    return rtnl.set_group(name, 0);
  };
  co_return co_await blocking(loop_, work);
}

Result<std::vector<std::string>> LinuxNetwork::bridge_addresses(const std::string& name) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) == 0) return std::vector<std::string>{};
  TRY(const auto kinds, rtnl.link_kinds());
  if (const auto it = kinds.find(name); it == kinds.end() || it->second != "bridge")
    return fail(Code::kInvalid, "existing interface " + name + " is not a bridge");
  return rtnl.addresses(name);
}

// ---- VXLAN

Task<Result<>> LinuxNetwork::set_vxlan_peers(VxlanPeers peers) {
  if (vxlan_peers_ == peers) co_return Result<>{};
  vxlan_peers_.reset();
  Elements wanted;
  if (peers.port != 0) wanted[{"vxlan_port", Bytes().port(peers.port).data()}] = "";
  for (const auto& address : peers.addresses)
    if (netlink::parse_address(address))
      wanted[{is_ipv6(address) ? "nodes6" : "nodes4", Bytes().ip(address).data()}] = "";
  auto list = [] {
    std::vector<ElementName> out;
    // If the table is missing, its repair follows.
    for (const char* set : {"vxlan_port", "nodes4", "nodes6"})
      for (const auto& key :
           nft::list_set_keys(Family::kInet, "engine", set).value_or(std::vector<std::string>{}))
        out.emplace_back(set, key);
    return out;
  };
  std::set<ElementName> stale;
  if (peers.is_current) {
    for (auto& name : co_await blocking(loop_, list)) stale.insert(std::move(name));
    for (const auto& [name, data] : elements_)
      if (name.first == "vxlan_port" || name.first.starts_with("nodes")) stale.insert(name);
    std::erase_if(stale, [&wanted](const ElementName& name) { return wanted.contains(name); });
  }
  std::erase_if(wanted, [this](const auto& element) { return elements_.contains(element.first); });
  CO_TRYV(co_await change_elements(std::move(wanted), std::vector(stale.begin(), stale.end())));
  firewall_->set_vxlan_port(peers.port);
  vxlan_peers_ = std::move(peers);
  co_return Result<>{};
}

// ---- Published ports

Task<Result<>> LinuxNetwork::publish(std::vector<PublishedPort> ports) {
  CO_TRYV(co_await change_elements(elements_of(ports), {}));
  std::set<uint16_t> udp;
  for (const auto& port : ports)
    if (port.protocol == "udp" && !port.routed) udp.insert(port.host_port);
  auto work = [udp]() -> Result<> {
    (void)nft::purge_udp_ports(udp);  // Stale entries also expire by themselves.
    return {};
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::unpublish(std::vector<PublishedPort> ports) {
  std::vector<ElementName> stale;
  for (const auto& [element, data] : elements_of(ports)) stale.push_back(element);
  CO_TRYV(co_await change_elements({}, std::move(stale)));
  auto work = [ports]() -> Result<> {
    std::set<std::string> addresses;
    for (const auto& port : ports)
      if (port.protocol == "udp") addresses.insert(port.container_ip);
    return nft::purge_conntrack(addresses);
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
