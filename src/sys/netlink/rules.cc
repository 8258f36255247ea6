// The node's rules: bridges and published ports in the table inet engine, a guard that puts back what others
// take from our tables, and a look at what others' firewalls do to containers. Nobody else's table is ever
// changed.
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "sys/netlink/mesh/ipv6.h"
#include "sys/netlink/message.h"
#include "sys/netlink/rtnl.h"
#include "sys/netlink/rules_watch.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/elements.h"
#include "sys/nft/tables.h"
#include "sys/process/spawn.h"

namespace panal {

using nft::Bytes;
using nft::Family;
using nft::Transaction;

static const nft::TableName kEngineTable{Family::kInet, "engine"}, kMeshTable{Family::kInet, "mesh"};
static constexpr Duration kBetweenRepairs =
    200ms;  // who fights over our tables does not get all of a processor

static bool is_six(const std::string& address) { return address.find(':') != std::string::npos; }

LinuxNetwork::LinuxNetwork(AsioLoop& loop, std::string namespaces_dir, FirewallOptions)
    : loop_(loop), dir_(std::move(namespaces_dir)) {}
LinuxNetwork::~LinuxNetwork() = default;

bool LinuxNetwork::has_ipv6() { return exists("/proc/net/if_inet6"); }

FirewallStatus LinuxNetwork::firewall_status() { return {}; }
Task<void> LinuxNetwork::sync_firewall() { co_return; }
void LinuxNetwork::set_swarm_ports(std::set<uint16_t>) {}
Task<Result<>> LinuxNetwork::set_vxlan_peers(VxlanPeers) { co_return Result<>{}; }
Result<> remove_firewall_rules(const std::string&) { return {}; }

// ---- loading and guarding

Task<Result<>> LinuxNetwork::run_nft(std::string ns_path, std::string text) {
  std::shared_ptr<RulesWatch> watch;
  for (const auto& w : {node_watch_, mesh_watch_})
    if (w && w->ns_path == ns_path) watch = w;
  std::vector<std::string> argv = {"nft", "-f", "-"};
  if (!ns_path.empty()) argv.insert(argv.begin(), {"nsenter", "--net=" + ns_path});
  if (watch) ++watch->loading;
  auto output = co_await run_program(loop_, argv, std::move(text), 60s);
  if (watch) {
    --watch->loading;
    if (!watch->fd.closed()) (void)nft::read_changes(watch->fd.get(), watch->tables);  // our own
  }
  if (!output) co_return std::unexpected(output.error());
  if (output->status != 0) co_return fail(Code::kInternal, "nft: " + std::string(trim(output->err)));
  co_return Result<>{};
}

Task<Result<std::shared_ptr<LinuxNetwork::RulesWatch>>> LinuxNetwork::watch_rules(
    std::string ns_path, std::set<nft::TableName> tables, Repair repair) {
  auto open = [ns_path]() -> Result<Fd> {
    TRY(auto inside, InNamespace::enter(ns_path));
    return nft::hear_changes();
  };
  CO_TRY(Fd socket, co_await blocking(loop_, open));
  auto watch =
      std::make_shared<RulesWatch>(loop_, std::move(socket), ns_path, std::move(tables), std::move(repair));
  scope_.spawn(guard_rules(watch));
  co_return watch;
}

Task<void> LinuxNetwork::guard_rules(std::shared_ptr<RulesWatch> watch) {
  bool damage = false;
  MonoTime silent_until{};  // who fights over our tables does not fill the log
  while (!watch->fd.closed()) {
    if (!damage && co_await watch->fd.readable() == AsyncFd::Ready::kClosed) co_return;
    nft::News news = nft::read_changes(watch->fd.get(), watch->tables);
    damage |= (news.damage || news.lost) && watch->loading == 0;
    Duration pause = kBetweenRepairs;
    if (damage) {
      auto held = co_await rules_mutex_.lock(loop_);
      if (watch->fd.closed()) co_return;
      auto done = co_await watch->repair();
      const std::string where = watch->ns_path.empty() ? "host" : watch->ns_path;
      if (!done)
        log::error(
            "msg=\"another program changed our firewall rules and they cannot be loaded\" namespace={} "
            "error=\"{}\"",
            where, done.error().message),
            pause = 1s;
      else if (loop_.now() >= silent_until)
        log::warn("msg=\"another program changed our firewall rules: they are loaded again\" namespace={}",
                  where),
            silent_until = loop_.now() + 10s;
      // What is lost here was told of our own loading. Taken for damage, it would make us load for ever.
      const nft::News meanwhile = nft::read_changes(watch->fd.get(), watch->tables);
      damage = !done || meanwhile.damage;
      news.chains |= meanwhile.chains;
      // Taken away once more while we loaded, where its notification counted as ours?
      auto look = [watch]() -> bool {
        auto inside = InNamespace::enter(watch->ns_path);
        return !inside ||
               std::ranges::all_of(watch->tables, [](const auto& t) { return nft::table_exists(t); });
      };
      damage |= !co_await blocking(loop_, look);
    }
    if (news.chains && watch->ns_path.empty()) co_await look_for_firewalls();
    co_await loop_.sleep(pause);
  }
}

// An accept of ours does not outweigh a drop in somebody else's chain at the same hook, and rules put into
// others' tables vanish when their owners load them again, or outlive us. So all that is left is to say so.
Task<void> LinuxNetwork::look_for_firewalls() {
  auto look = [] { return nft::closed_forward_chains({kEngineTable, kMeshTable}); };
  auto found = co_await blocking(loop_, look);
  if (!found) co_return;
  std::vector<std::string> now;
  for (const auto& chain : *found)
    now.push_back("WARNING: chain " + chain.description +
                  " may drop what goes to and from containers. To let it pass: " + chain.remedy);
  for (const auto& w : now)
    if (std::ranges::find(warnings_, w) == warnings_.end())
      log::warn("msg=\"a firewall may drop containers' traffic\" chain=\"{}\"", w);
  warnings_ = std::move(now);
}

Task<Result<>> LinuxNetwork::load_engine_rules() {
  CO_TRYV(co_await run_nft("", nft::engine_table()));
  auto work = [elements = elements_]() -> Result<> {
    Transaction t;
    for (const auto& [name, data] : elements) t.add(Family::kInet, "engine", name.first, name.second, data);
    return t.commit();
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::repair_node() {
  CO_TRYV(co_await load_engine_rules());
  co_return co_await repair_mesh();
}

Task<Result<>> LinuxNetwork::setup() {
  CO_TRYV(make_dirs(dir_, 0700));
  if (::chmod(dir_.c_str(), 0700) != 0) co_return fail(sys_error(errno, "chmod", dir_));
  (void)sysctl("net/ipv4/ip_forward", "1");
  for (const char* table : {"iptables", "ip6tables", "arptables"})
    (void)sysctl(std::string("net/bridge/bridge-nf-call-") + table, "0");
  auto held = co_await rules_mutex_.lock(loop_);
  CO_TRY(node_watch_, co_await watch_rules("", {kEngineTable}, [this] { return repair_node(); }));
  auto present = [] { return nft::table_comment(kEngineTable) == nft::comment_in(nft::engine_table()); };
  const bool there = co_await blocking(loop_, present);
  if (!there) CO_TRYV(co_await load_engine_rules());
  co_await look_for_firewalls();
  scope_.spawn(guard_links());
  co_return Result<>{};
}

// ---- elements

/// Those of {set, key} that the table inet engine has. Removing any other would fail the whole transaction.
static std::vector<std::pair<std::string, std::string>> present_among(
    std::vector<std::pair<std::string, std::string>> names) {
  std::map<std::string, std::set<std::string>> keys;  // by set
  std::erase_if(names, [&](const auto& name) {
    const auto [set, is_new] = keys.try_emplace(name.first);
    if (is_new)
      if (const auto found = nft::keys_in(Family::kInet, "engine", name.first))
        set->second.insert(found->begin(), found->end());
    return !set->second.contains(name.second);
  });
  return names;
}

// A removal, of what is there or not, makes the kernel wait for all processors (10 to 20 ms): one transaction
// for all of them, none before an addition.
Task<Result<>> LinuxNetwork::change_elements(Elements add, std::vector<ElementName> remove) {
  auto held = co_await rules_mutex_.lock(loop_);
  std::vector<ElementName> known, unknown;  // unknown: of an earlier life, perhaps
  for (auto& name : remove) (elements_.erase(name) ? known : unknown).push_back(std::move(name));
  for (const auto& [name, data] : add) elements_[name] = data;
  auto work = [add, known, unknown]() -> Result<> {
    const auto take_out = [](const std::vector<ElementName>& names) {
      Transaction t;
      for (const auto& name : names) t.remove(Family::kInet, "engine", name.first, name.second);
      return t.commit();
    };
    if (!take_out(known)) (void)take_out(present_among(known));
    (void)take_out(present_among(unknown));
    const auto put_in = [&add] {
      Transaction t;
      for (const auto& [name, data] : add) t.add(Family::kInet, "engine", name.first, name.second, data);
      return t.commit();
    };
    if (put_in()) return {};
    std::vector<ElementName> names;  // an earlier daemon may have left them with other values
    for (const auto& [name, data] : add) names.push_back(name);
    (void)take_out(present_among(names));
    return put_in();
  };
  auto done = co_await blocking(loop_, work);
  if (done) co_return done;
  auto again = co_await load_engine_rules();  // the table may be gone, and its guard be waiting for us
  if (!again)
    for (const auto& [name, data] : add) elements_.erase(name);
  co_return again;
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
  for (const auto& p : ports) {
    const bool six = is_six(p.to);
    const char* family = six ? "6" : "4";
    if (p.routed) {
      out[{std::string("open") + family,
           Bytes().ip(p.to).protocol(p.protocol).pad().port(p.port).pad().data()}] = "";
      continue;
    }
    if (is_six(p.host_ip) != six) continue;  // relayed
    const bool any = p.host_ip == "0.0.0.0" || p.host_ip == "::";
    Bytes key;
    if (!any) key.ip(p.host_ip);
    out[{std::string(any ? "pub_any" : "pub_ip") + family,
         key.protocol(p.protocol).pad().port(p.host_port).pad().data()}] =
        Bytes().ip(p.to).port(p.port).pad().data();
  }
  return out;
}

// ---- bridges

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
  if (mac.bytes == netlink::Mac{}.bytes) {  // its last port was removed
    if (::getrandom(mac.bytes.data(), mac.bytes.size(), 0) < 0) return fail(sys_error(errno, "getrandom"));
    mac.bytes[0] = 0x02;  // unicast, locally administered
  }
  return rtnl.set_mac(bridge, netlink::mac_text(mac.bytes.data()));
}

Task<Result<>> LinuxNetwork::ensure_bridge(BridgePlan plan) {
  auto work = [plan]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    const bool lent = plan.borrowed && rtnl.index(plan.name) != 0;
    TRYV(lent ? rtnl.set_group(plan.name, nft::kBridgeGroup)
              : rtnl.add_bridge(plan.name, nft::kBridgeGroup, plan.mtu));
    if (!lent) TRYV(pin_mac_address(rtnl, plan.name));
    const bool six = std::ranges::any_of(plan.gateways, is_six);
    if (six) {
      mesh6::forward_ipv6();
      if (!lent) (void)sysctl("net/ipv6/conf/" + plan.name + "/accept_ra", "0");
      (void)sysctl("net/ipv6/conf/" + plan.name + "/disable_ipv6", "0");
    }
    for (const auto& gateway : plan.gateways) TRYV(rtnl.add_address(plan.name, gateway));
    TRYV(rtnl.set_up(plan.name));
    (void)sysctl("net/ipv4/conf/" + plan.name + "/route_localnet", "1");
    return {};
  };
  CO_TRYV(co_await blocking(loop_, work));
  co_return co_await change_elements(elements_of(plan), {});
}

Result<std::vector<std::string>> LinuxNetwork::interfaces(const std::string& prefix) {
  TRY(auto rtnl, Rtnl::open());
  return rtnl.links(prefix);
}

Task<Result<>> LinuxNetwork::remove_interface(std::string name) {
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    return rtnl.remove(name);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::forget_bridge(std::string name) {
  std::vector<ElementName> gone;  // setup has seen to all bridges: what is not known is not there
  const BridgePlan everything{.name = name,
                              .internal = true,
                              .masquerade4 = false,
                              .masquerade6 = false,
                              .unprotected4 = true,
                              .unprotected6 = true,
                              .snat4 = "0.0.0.0",
                              .snat6 = "::"};
  for (const auto& [element, data] : elements_of(everything))
    if (elements_.contains(element)) gone.push_back(element);
  co_return co_await change_elements({}, std::move(gone));
}

Task<Result<>> LinuxNetwork::remove_bridge(std::string name) {
  CO_TRYV(co_await forget_bridge(name));
  co_return co_await remove_interface(name);
}

Task<Result<>> LinuxNetwork::leave_bridge(std::string name) {
  CO_TRYV(co_await forget_bridge(name));
  auto work = [name]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    if (rtnl.index(name) == 0) return {};
    (void)sysctl("net/ipv4/conf/" + name + "/route_localnet", "0");
    return rtnl.set_group(name, 0);
  };
  co_return co_await blocking(loop_, work);
}

Result<std::vector<std::string>> LinuxNetwork::bridge_addresses(const std::string& name) {
  TRY(auto rtnl, Rtnl::open());
  if (rtnl.index(name) == 0) return std::vector<std::string>{};
  TRY(const auto kinds, rtnl.kinds());
  if (const auto it = kinds.find(name); it == kinds.end() || it->second != "bridge")
    return fail(Code::kInvalid, "existing interface " + name + " is not a bridge");
  return rtnl.addresses(name);
}

// ---- published ports

Task<Result<>> LinuxNetwork::publish(std::vector<PublishedPort> ports) {
  CO_TRYV(co_await change_elements(elements_of(ports), {}));
  std::set<uint16_t> udp;
  for (const auto& p : ports)
    if (p.protocol == "udp" && !p.routed) udp.insert(p.host_port);
  auto work = [udp]() -> Result<> {
    (void)nft::purge_udp_ports(udp);  // stale entries expire by themselves
    return {};
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::unpublish(std::vector<PublishedPort> ports) {
  std::vector<ElementName> gone;
  for (const auto& [element, data] : elements_of(ports)) gone.push_back(element);
  CO_TRYV(co_await change_elements({}, std::move(gone)));
  auto work = [ports]() -> Result<> {
    std::set<std::string> addresses;
    for (const auto& p : ports)
      if (p.protocol == "udp") addresses.insert(p.to);
    return nft::purge_conntrack(addresses);
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
