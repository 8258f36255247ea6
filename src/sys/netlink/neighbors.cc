#include "sys/netlink/neighbors.h"

#include <linux/neighbour.h>
#include <linux/rtnetlink.h>

#include <optional>

#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"

namespace panal::netlink {

// Sets (RTM_NEWNEIGH) or removes (RTM_DELNEIGH) a permanent entry of the interface `name`. With `is_fdb`, the
// entry is in the device's FDB, and `address` is the remote node. Otherwise it is in the neighbor table.
static Result<> change_neighbor(Rtnl& rtnl, int type, const std::string& name, const std::string& address,
                                const std::string& mac, bool is_fdb) {
  Message message(type, type == RTM_NEWNEIGH ? NLM_F_CREATE | NLM_F_REPLACE : 0);
  auto* body = message.body<ndmsg>();
  *body = {.ndm_ifindex = rtnl.index(name),
           .ndm_state = NUD_PERMANENT,
           .ndm_flags = static_cast<uint8_t>(is_fdb ? NTF_SELF : 0)};
  std::optional<Address> parsed;
  if (!address.empty()) {
    TRY(parsed, parse_address(address));
  }
  body->ndm_family = static_cast<uint8_t>(is_fdb ? AF_BRIDGE : parsed ? parsed->family : AF_INET);
  if (parsed) mnl_attr_put(message.header, NDA_DST, parsed->size(), parsed->bytes.data());
  if (!mac.empty()) mnl_attr_put(message.header, NDA_LLADDR, 6, parse_mac(mac).bytes.data());
  if (type == RTM_NEWNEIGH) return rtnl.request(message.header, "set neighbour " + address + " on", name);
  return rtnl.request(message.header, "remove neighbour " + address + " on", name, {ENOENT});
}

Result<> set_neighbor(Rtnl& rtnl, const std::string& name, const std::string& address,
                      const std::string& mac) {
  return change_neighbor(rtnl, RTM_NEWNEIGH, name, address, mac, /*is_fdb=*/false);
}

Result<> remove_neighbor(Rtnl& rtnl, const std::string& name, const std::string& address) {
  return change_neighbor(rtnl, RTM_DELNEIGH, name, address, /*mac=*/"", /*is_fdb=*/false);
}

Result<> set_fdb(Rtnl& rtnl, const std::string& name, const std::string& mac,
                 const std::string& destination) {
  return change_neighbor(rtnl, RTM_NEWNEIGH, name, destination, mac, /*is_fdb=*/true);
}

// NUD_NOARP makes the entry static. The kernel removes it with the port.
Result<> set_bridge_fdb(Rtnl& rtnl, const std::string& port, const std::string& mac) {
  Message message(RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE);
  *message.body<ndmsg>() = {.ndm_family = AF_BRIDGE,
                            .ndm_ifindex = rtnl.index(port),
                            .ndm_state = NUD_NOARP,
                            .ndm_flags = NTF_MASTER};
  mnl_attr_put(message.header, NDA_LLADDR, 6, parse_mac(mac).bytes.data());
  return rtnl.request(message.header, "set the bridge port of " + mac + " to", port);
}

Result<> remove_fdb(Rtnl& rtnl, const std::string& name, const std::string& mac,
                    const std::string& destination) {
  return change_neighbor(rtnl, RTM_DELNEIGH, name, destination, mac, /*is_fdb=*/true);
}

// Calls `visit` for each entry of the interface `name`: in the FDB with AF_BRIDGE, or else in the neighbor
// table.
static Result<> for_each_neighbor(Rtnl& rtnl, const std::string& name, uint8_t family,
                                  const std::function<void(const ndmsg&, const FdbEntry&)>& visit) {
  Message message(RTM_GETNEIGH);
  message.body<ndmsg>()->ndm_family = family;
  const int wanted = rtnl.index(name);
  return rtnl.dump(message.header, [&](const nlmsghdr* h) {
    const auto* body = static_cast<const ndmsg*>(mnl_nlmsg_get_payload(h));
    if (body->ndm_ifindex != wanted) return;
    FdbEntry entry;
    each_attribute(h, sizeof(ndmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == NDA_LLADDR)
        entry.mac = format_mac(static_cast<const uint8_t*>(mnl_attr_get_payload(a)));
      if (mnl_attr_get_type(a) == NDA_DST)
        entry.destination = address_text(a, mnl_attr_get_payload_len(a) == 4 ? AF_INET : AF_INET6);
    });
    visit(*body, entry);
  });
}

Result<std::set<FdbEntry>> list_fdb(Rtnl& rtnl, const std::string& name) {
  std::set<FdbEntry> out;
  TRYV(for_each_neighbor(rtnl, name, AF_BRIDGE, [&](const ndmsg& header, const FdbEntry& entry) {
    // NTF_SELF marks the entries of the device itself, as opposed to those of its bridge.
    if ((header.ndm_flags & NTF_SELF) && !entry.destination.empty()) out.insert(entry);
  }));
  return out;
}

Result<std::map<std::string, std::string>> list_neighbors(Rtnl& rtnl, const std::string& name) {
  std::map<std::string, std::string> out;
  TRYV(for_each_neighbor(rtnl, name, AF_UNSPEC, [&](const ndmsg& header, const FdbEntry& entry) {
    if (header.ndm_state & NUD_PERMANENT) out[entry.destination] = entry.mac;
  }));
  return out;
}

}  // namespace panal::netlink
