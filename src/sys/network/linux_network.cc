#include "sys/network/linux_network.h"

#include <net/if.h>
#include <sys/stat.h>

#include <filesystem>

#include "sys/netlink/rtnl.h"
#include "sys/network/address_announcer.h"
#include "sys/network/dns_forwarder.h"
#include "sys/network/host_addresses.h"
#include "sys/network/interface_removal.h"
#include "sys/network/interfaces.h"
#include "sys/network/mesh_task_link.h"
#include "sys/network/ruleset_watch.h"

namespace panal {

LinuxNetwork::LinuxNetwork(AsioLoop& loop, std::string namespaces_dir, FirewallOptions firewall_options)
    : loop_(loop),
      namespaces_dir_(std::move(namespaces_dir)),
      firewall_(loop, scope_, std::filesystem::path(namespaces_dir_).parent_path(), firewall_options) {
  tunnel_.on_open = [this] { drift_monitor_.wake(); };
}

Task<Result<>> LinuxNetwork::setup() {
  CO_TRYV(make_dirs(namespaces_dir_, 0700));
  if (::chmod(namespaces_dir_.c_str(), 0700) != 0) co_return fail(sys_error(errno, "chmod", namespaces_dir_));
  CO_TRYV(co_await host_rules_.start());
  CO_TRYV(bridge_address_watch_.start());
  CO_TRYV(firewall_.start());
  co_await firewall_.sync();
  scope_.spawn(drift_monitor_.run(stop_));
  co_return Result<>{};
}

void LinuxNetwork::stop() {
  stop_.cancel();
  dns_servers_.stop_all();
  host_ports_.stop();
  firewall_.stop();
  // The name docker0 is released, because a dockerd that starts later would adopt the bridge.
  docker0_.assign("");
  bridge_address_watch_.stop();
  host_rules_.stop();
  mesh_.stop();
  tunnel_.stop();
}

// ---- Namespaces and interfaces

Task<Result<>> LinuxNetwork::create_namespace(std::string path, std::optional<NamespaceOwner> owner) {
  // A new namespace starts without rules, even if an earlier one had the same path.
  container_rules_.forget(path);
  auto work = [=] { return create_container_namespace(path, owner); };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::remove_namespace(std::string path) {
  dns_servers_.stop(path);
  container_rules_.forget(path);
  if (!exists(path) && !exists(user_namespace_of(path))) co_return Result<>{};
  auto work = [=] { return remove_container_namespace(path); };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> LinuxNetwork::attach(AttachPlan plan) {
  // ensure_bridge() does not wait for the host's firewall, which must pass the bridge before a container uses
  // it.
  co_await firewall_.sync();
  // With br_netfilter, the kernel's isolation flag would also block connections to a container's published
  // ports from the same bridge. Such a container is isolated by nftables rules instead, if they can be
  // loaded.
  PortIsolation isolation = PortIsolation::kFlag;
  if (plan.isolated && plan.publishes_ports && co_await host_rules_.ensure_isolation_rules())
    isolation = PortIsolation::kRules;
  auto work = [=] { return attach_interface(plan, isolation); };
  CO_TRYV(co_await blocking(loop_, work));
  scope_.spawn(announce_addresses(loop_, std::move(plan), stop_));
  co_return Result<>{};
}

Task<Result<>> LinuxNetwork::detach(std::string ns_path, std::string name) {
  return blocking(loop_, [=] { return delete_interface(ns_path, name); });
}

Task<Result<>> LinuxNetwork::detach_all(std::string ns_path) {
  return remove_attached_interfaces(loop_, scope_, std::move(ns_path));
}

Task<Result<>> LinuxNetwork::set_gateways(std::string ns_path, std::string name,
                                          std::vector<std::string> gateways) {
  return blocking(loop_, [=] { return set_default_routes(ns_path, name, gateways); });
}

Task<Result<>> LinuxNetwork::ensure_vlan(std::string name, std::string parent, int id) {
  return blocking(loop_, [=] { return create_vlan_parent(name, parent, id); });
}

Task<Result<>> LinuxNetwork::ensure_dummy(std::string name) {
  return blocking(loop_, [=] { return create_dummy_parent(name); });
}

Task<Result<std::vector<std::string>>> LinuxNetwork::list_subinterfaces(std::string ns_path) {
  return blocking(loop_, [=] { return subinterfaces_in(ns_path); });
}

// ---- The host

bool LinuxNetwork::interface_exists(const std::string& name) { return ::if_nametoindex(name.c_str()) != 0; }

Result<std::vector<std::string>> LinuxNetwork::list_interfaces(const std::string& prefix) {
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  std::vector<std::string> out;
  for (const LinkInfo& link : links)
    if (link.name.starts_with(prefix)) out.push_back(link.name);
  return out;
}

Result<std::vector<std::string>> LinuxNetwork::host_routes() {
  TRY(auto rtnl, Rtnl::open());
  return rtnl.routes();
}

Result<std::vector<std::pair<std::string, std::string>>> LinuxNetwork::host_addresses() {
  TRY(const auto addresses, list_interface_addresses());
  std::vector<std::pair<std::string, std::string>> out;
  out.reserve(addresses.size());
  for (const InterfaceAddress& entry : addresses) out.emplace_back(entry.interface, entry.address);
  return out;
}

bool LinuxNetwork::has_ipv6() { return exists("/proc/net/if_inet6"); }

std::vector<std::string> LinuxNetwork::warnings() {
  std::vector<std::string> out;
  for (const auto& [description, fix] : firewall_.status().problems)
    out.push_back("WARNING: " + description + (fix.empty() ? "" : ". To let it pass: " + fix));
  return out;
}

// ---- Overlay networks, the routing mesh and DNS

// In these functions, prepare() readies the namespace of the VXLAN socket, which is the host's or the
// WireGuard tunnel's. The drift monitor sleeps while it has nothing to check, so new state must wake it.
Task<Result<bool>> LinuxNetwork::ensure_overlay(OverlayPlan plan) {
  CO_TRYV(co_await underlays_.prepare(plan.underlay_address));
  auto existed = co_await overlays_.ensure(std::move(plan));
  drift_monitor_.wake();
  co_return existed;
}

Task<Result<bool>> LinuxNetwork::ensure_mesh(MeshTable table) {
  CO_TRYV(co_await underlays_.prepare(table.self.node_address));
  co_return co_await mesh_.ensure(std::move(table));
}

Task<Result<>> LinuxNetwork::set_mesh(MeshTable table) {
  CO_TRYV(co_await underlays_.prepare(table.self.node_address));
  auto programmed = co_await mesh_.set_table(std::move(table));
  drift_monitor_.wake();
  co_return programmed;
}

Task<Result<>> LinuxNetwork::serve_dns(std::string ns_path, DnsHandler handler, DnsIptables iptables) {
  auto started = co_await dns_servers_.start(std::move(ns_path), std::move(handler), iptables);
  drift_monitor_.wake();
  co_return started;
}

Task<Result<std::string>> LinuxNetwork::forward_dns(std::string query, std::vector<DnsUpstream> servers,
                                                    DnsTransport transport) {
  return forward_dns_query(loop_, std::move(query), std::move(servers), transport);
}

Task<Result<>> LinuxNetwork::attach_mesh(MeshAttachPlan plan) {
  if (const std::string rules = shared_port_ruleset(plan); !rules.empty())
    CO_TRYV(co_await run_nft(loop_, plan.ns_path, rules));
  co_return co_await mesh_.attach(std::move(plan));
}

}  // namespace panal
