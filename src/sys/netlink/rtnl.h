// Configures links, addresses and routes through rtnetlink(7), in the calling thread's network namespace. The
// calls block, so they run on the thread pool. Adding an address, route or rule that exists succeeds, and so
// does removing a link, address or route that does not. move(), rename() and add_altname() are not
// idempotent: a repeated call fails.
#pragma once
#include <sys/socket.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sys/netlink/namespaces.h"

struct mnl_socket;
struct nlmsghdr;

namespace panal {

struct Route {
  std::string destination;  // CIDR; empty for the default route.
  std::string via, device;
  // 254 is the main routing table.
  uint32_t table = 254, metric = 0;
  bool onlink = false, blackhole = false, link_scope = false;
  std::string source = {};  // The source address of local packets; empty to let the kernel choose.
  uint32_t mtu = 0;         // 0 for the MTU of the device.
};

constexpr uint32_t kDefaultRulePriority = 100;  // Before the lookup in the main table, which has 32766.

// Routes packets from `source` (CIDR) that have `mark` by `table`. An empty source or a mark of 0 matches all
// packets.
struct PolicyRule {
  std::string source;
  uint32_t mark = 0, table = 0;
  bool is_exact_mark = false;  // Otherwise a packet's mark may have further bits.
  uint32_t priority = kDefaultRulePriority;
  uint8_t protocol = 0;  // 0 for any.
  // 0 for any. So is a range that ends at 65535, which the kernel does not support.
  uint16_t first_source_port = 0, last_source_port = 0;
  bool skips_default_route = false;  // The next rule applies if the table has no other route for the packet.
};

struct LinkInfo {
  std::string name;
  std::string kind;  // Such as "bridge" or "macvlan"; empty for hardware.
  uint32_t index = 0, master = 0, group = 0;
  bool is_isolated = false;  // As a bridge port.
  bool is_up = false;
  int mtu = 0;
  // Of a VXLAN device.
  std::string vxlan_local;
  uint16_t vxlan_port = 0;
};
// Reads an RTM_NEWLINK or RTM_DELLINK message.
LinkInfo parse_link(const nlmsghdr* message);

// Opens a socket that receives the notifications of the RTMGRP_* `groups`. `what` describes that in an error.
Result<Fd> subscribe_to_rtnetlink(uint32_t groups, std::string_view what);
// Reads all pending notifications. Returns true if one of them is relevant, or if the kernel has dropped any.
bool drain_notifications(int socket, const std::function<bool(const nlmsghdr*)>& is_relevant);

class Rtnl {
 public:
  static Result<Rtnl> open();
  // Also keeps the calling thread in a namespace for the object's lifetime, as NamespaceGuard does.
  static Result<Rtnl> enter(const std::string& ns_path);
  // Opens a generic netlink socket, which supports only request(), query() and dump().
  static Result<Rtnl> open_generic();
  Rtnl(Rtnl&& other) noexcept;
  ~Rtnl();

  // Returns 0 if there is no such interface.
  int index(const std::string& name);
  // Moves the interface into the namespace of the descriptor `ns`, and renames it.
  Result<> move(const std::string& name, int ns, const std::string& new_name);
  // The interface must be down.
  Result<> rename(const std::string& name, const std::string& new_name);
  Result<> remove(const std::string& name);
  // An alternative name works wherever the kernel looks an interface up by name.
  Result<> add_altname(const std::string& name, const std::string& altname);
  Result<> remove_altname(const std::string& name, const std::string& altname);
  Result<> set_up(const std::string& name);
  Result<> set_down(const std::string& name);
  Result<> set_master(const std::string& name, const std::string& master);
  Result<> set_mtu(const std::string& name, int mtu);
  // Makes the kernel segment offloaded batches of packets before it sends them through the interface. The
  // lab's routers need this, so that their rules see the real size of each packet.
  Result<> disable_gso(const std::string& name);
  Result<> set_mac(const std::string& name, const std::string& mac);
  // Keeps a bridge port from exchanging frames with other isolated ports.
  Result<> set_isolated(const std::string& name);
  // Lets frames leave through the bridge port on which they arrived.
  Result<> set_hairpin(const std::string& name);
  Result<> set_group(const std::string& name, uint32_t group);
  Result<> add_address(const std::string& name, const std::string& cidr);
  Result<> remove_address(const std::string& name, const std::string& cidr);
  // Replaces a route with the same destination, table and metric, even if it uses another device.
  Result<> add_route(const Route& route);
  Result<> remove_route(const Route& route);
  Result<> add_rule(const PolicyRule& rule);
  // Returns the destinations of the main table's IPv4 routes in CIDR form, without the default route.
  Result<std::vector<std::string>> routes();
  // Like routes(), for one interface and address family. If `name` is empty or no interface has it, the
  // routes of all interfaces match.
  Result<std::vector<std::string>> routes_through(const std::string& name, int family = AF_INET);
  Result<std::vector<LinkInfo>> list_links();
  Result<std::optional<LinkInfo>> find_link(const std::string& name);
  // Returns the interface's IPv4 and IPv6 addresses in CIDR form, without those of link or host scope.
  Result<std::vector<std::string>> addresses(const std::string& name);

  // Sends a request and waits for its acknowledgment. `what` and `object` describe it in an error.
  Result<> request(nlmsghdr* message, std::string_view what, const std::string& object,
                   std::initializer_list<int> ignored_errors = {});
  // Sends a request and calls `visit` for each response.
  Result<> query(nlmsghdr* message, std::string_view what, std::function<void(const nlmsghdr*)> visit);
  // Sends a dump request and calls `visit` for each response.
  Result<> dump(nlmsghdr* message, std::function<void(const nlmsghdr*)> visit);

 private:
  explicit Rtnl(mnl_socket* socket) : socket_(socket) {}
  static Result<Rtnl> open_protocol(int protocol);

  std::optional<NamespaceGuard> namespace_;
  mnl_socket* socket_ = nullptr;
  uint32_t sequence_ = 0;
};

}  // namespace panal
