#include "sys/network/lan_socket.h"

#include <net/if.h>
#include <netinet/in.h>

#include <array>
#include <cstring>
#include <map>

#include "base/log.h"
#include "network/subnet.h"
#include "sys/firewall/filter_plan.h"
#include "sys/loop/socket_address.h"
#include "sys/network/host_addresses.h"

namespace panal {

namespace {

// One interface in one IP version.
struct LanLink {
  unsigned index = 0;
  SocketAddress source, group;
};

bool is_container_bridge(const std::string& name) {
  // The bridge of a user-defined network is named "br-" plus 12 digits of its ID.
  const bool is_named_by_id = name.starts_with("br-") && name.size() == IFNAMSIZ - 1;
  return is_named_by_id || name.starts_with("panal") || name.starts_with("docker") ||
         firewall::is_managed_bridge(name);
}

// Returns the links on which to multicast, which excludes point-to-point tunnels and the bridges of
// containers. Each has its interface's first address as the source. The result is empty if the addresses
// cannot be listed.
std::vector<LanLink> list_lan_links(uint16_t port) {
  std::map<std::pair<unsigned, bool>, LanLink> links;  // By interface and IP version.
  for (const auto& entry : list_interface_addresses().value_or(std::vector<InterfaceAddress>{})) {
    const unsigned index = ::if_nametoindex(entry.interface.c_str());
    const bool is_ipv6 = is_ipv6_address(entry.address);
    const auto source = SocketAddress::parse({entry.address, 0});
    // These are Panal's multicast groups for the discovery of managers; see docs/internals/addresses.md.
    const auto group = SocketAddress::parse({is_ipv6 ? "ff02::7946" : "239.255.79.46", port});
    if (index != 0 && source && group && !entry.is_point_to_point && !is_container_bridge(entry.interface))
      links.try_emplace({index, is_ipv6}, LanLink{index, *source, *group});
  }

  std::vector<LanLink> out;
  out.reserve(links.size());
  for (const auto& [key, link] : links) out.push_back(link);
  return out;
}

// Sends a datagram to `group` with `info` as a control message. The packet information selects the interface
// and the source address. Without it, IPv6 would send from a link-local address, which is of no use to the
// receiver.
template <class PacketInfo>
ssize_t send_with_info(int socket, SocketAddress group, std::string payload, int level, int type,
                       const PacketInfo& info) {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof info)> control{};
  iovec data{payload.data(), payload.size()};
  msghdr message{};
  message.msg_name = group.get();
  message.msg_namelen = group.size;
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();

  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = level;
  header->cmsg_type = type;
  header->cmsg_len = CMSG_LEN(sizeof info);
  std::memcpy(CMSG_DATA(header), &info, sizeof info);
  return ::sendmsg(socket, &message, MSG_DONTWAIT);
}

ssize_t send_on_link(int socket, const LanLink& link, std::string_view payload) {
  if (link.source.family() == AF_INET) {
    in_pktinfo info{};
    info.ipi_ifindex = static_cast<int>(link.index);
    info.ipi_spec_dst = reinterpret_cast<const sockaddr_in*>(link.source.get())->sin_addr;
    return send_with_info(socket, link.group, std::string(payload), IPPROTO_IP, IP_PKTINFO, info);
  }
  in6_pktinfo info{};
  info.ipi6_ifindex = link.index;
  info.ipi6_addr = reinterpret_cast<const sockaddr_in6*>(link.source.get())->sin6_addr;
  return send_with_info(socket, link.group, std::string(payload), IPPROTO_IPV6, IPV6_PKTINFO, info);
}

}  // namespace

Result<std::unique_ptr<LanSocket>> LanSocket::open(AsioLoop& loop, uint16_t port,
                                                   std::function<void()> on_close) {
  Fd fd(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool has_ipv6 = static_cast<bool>(fd);
  if (!has_ipv6) fd = Fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!fd) return fail(sys_error(errno, "socket"));

  // The default hop limit for multicast is 1. The IPv6 options fail harmlessly on an IPv4 socket.
  const int off = 0;
  ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &off, sizeof off);
  ::setsockopt(fd.get(), IPPROTO_IP, IP_MULTICAST_LOOP, &off, sizeof off);
  TRY(const SocketAddress any, SocketAddress::parse({has_ipv6 ? "::" : "0.0.0.0", port}));
  if (::bind(fd.get(), any.get(), any.size) != 0)
    return fail(sys_error(errno, "bind udp", std::to_string(port)));
  return std::make_unique<LanSocket>(loop, std::move(fd), port, std::move(on_close));
}

void LanSocket::close() {
  socket_.close();
  if (const auto on_close = std::exchange(on_close_, nullptr)) on_close();
}

void LanSocket::multicast(std::string_view payload) {
  if (socket_.fd().is_closed()) return;
  for (const LanLink& link : list_lan_links(port_))
    if (send_on_link(socket_.fd().get(), link, payload) < 0)
      log::debug("failed to send a multicast datagram",
                 {{"error", sys_error(errno, "send from", link.source.host_port().host).message}});
}

void LanSocket::join_group() {
  if (!std::exchange(is_member_, true)) on_addresses_changed();
}

void LanSocket::on_addresses_changed() {
  if (!is_member_ || socket_.fd().is_closed()) return;
  for (const LanLink& link : list_lan_links(port_)) {
    group_req request{};
    request.gr_interface = link.index;
    request.gr_group = link.group.storage;
    const int level = link.group.family() == AF_INET ? IPPROTO_IP : IPPROTO_IPV6;
    // EADDRINUSE means that the socket has already joined on this interface.
    if (::setsockopt(socket_.fd().get(), level, MCAST_JOIN_GROUP, &request, sizeof request) != 0 &&
        errno != EADDRINUSE)
      log::debug("failed to join a multicast group",
                 {{"error", sys_error(errno, "join on", link.source.host_port().host).message}});
  }
}

}  // namespace panal
