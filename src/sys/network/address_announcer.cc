#include "sys/network/address_announcer.h"

#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <thread>

#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"

namespace panal {

using namespace std::string_literals;

namespace {

struct Announcement {
  uint16_t ether_type = 0;
  std::string destination_mac, packet;
};

}  // namespace

// The arguments are in binary form.
static Announcement gratuitous_arp(const std::string& ip, const std::string& mac) {
  const std::string request_header = "\x00\x01\x08\x00\x06\x04\x00\x01"s;  // For Ethernet and IPv4.
  return {ETHERTYPE_ARP, std::string(ETH_ALEN, '\xff'),
          request_header + mac + ip + std::string(ETH_ALEN, '\0') + ip};
}

// RFC 1071. The size of `bytes` must be even.
static uint16_t ones_complement_checksum(const std::string& bytes) {
  uint32_t sum = 0;
  for (size_t i = 0; i < bytes.size(); i += 2)
    sum += static_cast<uint32_t>(static_cast<uint8_t>(bytes[i]) << 8 | static_cast<uint8_t>(bytes[i + 1]));
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<uint16_t>(~sum);
}

// The arguments are in binary form.
static Announcement neighbor_advertisement(const std::string& ip, const std::string& mac) {
  const std::string all_nodes = "\xff\x02"s + std::string(13, '\0') + '\x01';
  // Type 136 with the Override flag, the target, and the option for the target's link-layer address.
  std::string message = "\x88\x00\x00\x00\x20\x00\x00\x00"s + ip + "\x02\x01"s + mac;
  const std::string length_and_protocol = "\x00\x20\x00\x3a"s;
  const uint16_t checksum = ones_complement_checksum(ip + all_nodes + length_and_protocol + message);
  message[2] = static_cast<char>(checksum >> 8);
  message[3] = static_cast<char>(checksum);
  const std::string header =
      "\x60\x00\x00\x00\x00\x20\x3a\xff"s;  // 32 bytes of ICMPv6, with a hop limit of 255.
  return {ETHERTYPE_IPV6, "\x33\x33\x00\x00\x00\x01"s, header + ip + all_nodes + message};
}

static Result<> send_announcement(int socket, int index, const std::string& mac, const std::string& cidr) {
  TRY(const netlink::Address address, netlink::parse_address(cidr));
  const std::string ip(reinterpret_cast<const char*>(address.bytes.data()), address.size());
  const Announcement announcement =
      address.family == AF_INET ? gratuitous_arp(ip, mac) : neighbor_advertisement(ip, mac);
  sockaddr_ll to{.sll_family = AF_PACKET,
                 .sll_protocol = htons(announcement.ether_type),
                 .sll_ifindex = index,
                 .sll_halen = ETH_ALEN};
  std::ranges::copy(announcement.destination_mac, to.sll_addr);
  if (::sendto(socket, announcement.packet.data(), announcement.packet.size(), MSG_DONTWAIT,
               reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0)
    return fail(sys_error(errno, "announce", cidr));
  return {};
}

// Announces the planned addresses that the interface still has, with its current MAC address. It opens
// `socket` in the container's namespace.
static Result<> send_announcements(const AttachPlan& plan, Fd& socket) {
  TRY(auto rtnl, Rtnl::enter(plan.ns_path));
  TRY(const auto assigned, rtnl.addresses(plan.name));
  if (assigned.empty()) return fail(Code::kNotFound, "interface " + plan.name + " has no address");
  socket = Fd(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  plan.name.copy(request.ifr_name, IFNAMSIZ - 1);
  if (!socket || ::ioctl(socket.get(), SIOCGIFHWADDR, &request) != 0)
    return fail(sys_error(errno, "read the MAC address of", plan.name));
  const std::string mac(request.ifr_hwaddr.sa_data, ETH_ALEN);
  for (const auto& address : plan.addresses)
    if (std::ranges::find(assigned, address) != assigned.end())
      TRYV(send_announcement(socket.get(), rtnl.index(plan.name), mac, address));
  return {};
}

// A bridge drops the frames of a new port until the kernel has processed its carrier, which it does
// asynchronously. A request for the link makes Linux 6.8 and later do that at once.
static void settle_bridge_port(const std::string& name) {
  if (auto rtnl = Rtnl::open())
    (void)rtnl->find_link(name);  // The next announcement makes up for a lost one.
}

// Closing a packet socket waits for an RCU grace period of 10 to 20 ms. On the thread pool, these waits would
// delay the start of other containers.
static void close_without_waiting(Fd socket) {
  try {
    std::thread([socket = std::move(socket)] {}).detach();
  } catch (const std::system_error&) {
    return;  // The socket was closed in this thread instead.
  }
}

// Each round has its own socket, because an open one would keep the namespace of a stopped container alive.
Task<void> announce_addresses(Loop& loop, AttachPlan plan, CancelToken& stop) {
  for (int round = 0; round < plan.announcement_count && !stop.is_cancelled(); ++round) {
    if (round > 0 && !co_await sleep_unless_cancelled(loop, plan.announcement_interval, stop)) break;
    auto work = [plan, round] {
      if (round == 0 && !plan.bridge.empty()) settle_bridge_port(plan.host_interface);
      Fd socket;
      auto sent = send_announcements(plan, socket);
      if (socket) close_without_waiting(std::move(socket));
      return sent;
    };
    // A failure usually means that the container has stopped. Neighbors also recover by themselves.
    if (!co_await blocking(loop, work)) break;
  }
}

}  // namespace panal
