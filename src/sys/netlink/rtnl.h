// Configures links, addresses, routes and neighbors through rtnetlink(7), in the calling thread's network
// namespace. The calls block, so they run on the thread pool. They are idempotent: adding what exists and
// removing what does not are successes.
#pragma once
#include <sys/socket.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"

struct mnl_socket;
struct nlmsghdr;

namespace panal {

// Moves the calling thread into a network namespace until the guard is destroyed. Use it only on pool
// threads.
class NamespaceGuard {
 public:
  static Result<NamespaceGuard> enter(const std::string& path);
  NamespaceGuard(NamespaceGuard&& other) noexcept : original_(std::move(other.original_)) {}
  ~NamespaceGuard();

 private:
  explicit NamespaceGuard(Fd original) : original_(std::move(original)) {}
  Fd original_;  // Invalid if there is nothing to restore.
};

// Returns whether a namespace is mounted on the file. After a reboot, only a plain file remains.
bool is_namespace(const std::string& path);
// Sets a key such as "net/ipv4/ip_forward" in the calling thread's namespace.
Result<> sysctl(const std::string& key, const std::string& value);
/// Sets net.ipv6.conf.INTERFACE.KEY. Does nothing if the kernel or the interface has no IPv6.
Result<> ipv6_sysctl(const std::string& interface, const std::string& key, const std::string& value);
Result<> create_net_namespace(const std::string& path);
Result<> remove_net_namespace(const std::string& path);

struct Route {
  std::string destination;  // CIDR; empty for the default route.
  std::string via, device;
  uint32_t table = 254, metric = 0;
  bool onlink = false, unreachable = false, link_scope = false;
};

// Routes packets from `source` (CIDR) that have `mark` by `table`. An empty source or a mark of 0 matches all
// packets.
struct PolicyRule {
  std::string source;
  uint32_t mark = 0, table = 0;
};

struct FdbEntry {
  std::string mac, destination;
  auto operator<=>(const FdbEntry&) const = default;
};

struct LinkInfo {
  std::string name;
  std::string kind;  // Such as "bridge" or "macvlan"; empty for hardware.
  uint32_t index = 0, master = 0, group = 0;
  bool is_isolated = false;  // As a bridge port.
};
/// Reads an RTM_NEWLINK or RTM_DELLINK message.
LinkInfo parse_link(const nlmsghdr* message);

class Rtnl {
 public:
  static Result<Rtnl> open();
  Rtnl(Rtnl&& other) noexcept;
  ~Rtnl();

  // Returns 0 if there is no such interface.
  int index(const std::string& name);
  Result<> add_bridge(const std::string& name, uint32_t group, int mtu);
  // Creates a veth pair, with `name` in this namespace and `peer` in the namespace of the descriptor
  // `peer_ns`.
  Result<> add_veth(const std::string& name, const std::string& peer, int peer_ns,
                    const std::string& peer_mac, int mtu, const std::string& master);
  // Creates a VXLAN device. Its socket stays in this namespace even if the device is moved.
  Result<> add_vxlan(const std::string& name, uint32_t vni, uint16_t port, const std::string& local,
                     bool proxy, const std::string& mac);
  Result<> add_dummy(const std::string& name);
  Result<> add_vlan(const std::string& name, const std::string& parent, int id);
  // These create a subinterface of `parent` in the namespace of the descriptor `ns`. An `mtu` of 0 means the
  // parent's. Linux 6.1 rejects a name that also exists in this namespace.
  Result<> add_macvlan(const std::string& name, const std::string& parent, int ns, uint32_t mode,
                       const std::string& mac, int mtu);
  Result<> add_ipvlan(const std::string& name, const std::string& parent, int ns, uint16_t mode,
                      uint16_t flags, int mtu);
  Result<> move(const std::string& name, int ns, const std::string& new_name);
  // The interface must be down.
  Result<> rename(const std::string& name, const std::string& new_name);
  Result<> remove(const std::string& name);
  /// An alternative name works wherever the kernel looks an interface up by name.
  Result<> add_altname(const std::string& name, const std::string& altname);
  Result<> remove_altname(const std::string& name, const std::string& altname);
  Result<> set_up(const std::string& name);
  Result<> set_down(const std::string& name);
  Result<> set_master(const std::string& name, const std::string& master);
  Result<> set_mtu(const std::string& name, int mtu);
  Result<> set_mac(const std::string& name, const std::string& mac);
  Result<> set_isolated(const std::string& name);
  /// Lets frames leave through the bridge port on which they arrived.
  Result<> set_hairpin(const std::string& name);
  Result<> set_group(const std::string& name, uint32_t group);
  Result<> add_address(const std::string& name, const std::string& cidr);
  Result<> add_route(const Route& route);
  Result<> remove_route(const Route& route);
  Result<> add_rule(const PolicyRule& rule);
  Result<> set_neighbor(const std::string& name, const std::string& address, const std::string& mac);
  Result<> remove_neighbor(const std::string& name, const std::string& address);
  Result<> set_fdb(const std::string& name, const std::string& mac, const std::string& destination);
  Result<> remove_fdb(const std::string& name, const std::string& mac, const std::string& destination);
  Result<std::set<FdbEntry>> fdb(const std::string& name);
  // Returns the MAC addresses of the permanent neighbors, by IP address.
  Result<std::map<std::string, std::string>> neighbors(const std::string& name);
  // Returns the destinations of the main table's IPv4 routes in CIDR form, without the default route.
  Result<std::vector<std::string>> routes();
  Result<std::vector<std::string>> routes_through(const std::string& name, int family = AF_INET);
  Result<std::vector<std::string>> link_names(const std::string& prefix);
  Result<std::vector<LinkInfo>> list_links();
  // Returns the kind of each link by name, as in LinkInfo::kind.
  Result<std::map<std::string, std::string>> link_kinds();
  // Returns the IPv4 and IPv6 addresses in CIDR form, without link-local ones.
  Result<std::vector<std::string>> addresses(const std::string& name);

 private:
  explicit Rtnl(mnl_socket* socket) : socket_(socket) {}
  Result<> request(nlmsghdr* message, std::string_view what, const std::string& object,
                   std::initializer_list<int> ignored_errors = {});
  template <class F>
  Result<> dump(nlmsghdr* message, F visit);
  Result<> set_port_flag(const std::string& name, uint16_t flag, std::string_view what);
  Result<> change_neighbor(int type, int family, const std::string& name, const std::string& address,
                           const std::string& mac, bool fdb);

  mnl_socket* socket_ = nullptr;
  uint32_t sequence_ = 0;
};

}  // namespace panal
