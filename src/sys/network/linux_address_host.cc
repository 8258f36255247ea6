#include "sys/network/linux_address_host.h"

#include <fmt/format.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "network/lan_probe.h"
#include "network/subnet.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/host_addresses.h"
#include "sys/network/ruleset_watch.h"
#include "sys/nft/rule.h"
#include "sys/process/find_program.h"

namespace panal {

// Together, the rounds exceed VRRP's usual interval of one second.
static constexpr int kLanProbeRounds = 3;
static constexpr Duration kLanProbeRoundTime = 400ms;

static constexpr const char* kHandoverTable = "panal_handover";
// The element expires, in case the daemon crashes during the handover.
static constexpr const char* kHandoverRules = R"(table ip {} {{
  set deferred {{ type ipv4_addr; flags timeout; elements = {{ {} timeout 3s }} }}
  chain prerouting {{
    type filter hook prerouting priority raw;
    ip daddr @deferred tcp flags & (syn | ack) == syn drop
  }}
}}
)";

std::string LinuxAddressHost::find_keepalived() {
  std::string path = find_program("keepalived");
  if (path.empty()) path = find_program("/usr/sbin/keepalived");
  std::error_code error;
  return path.empty() ? "" : std::filesystem::canonical(path, error).string();
}

Result<std::optional<InterfaceAddress>> LinuxAddressHost::find_lan(const std::string& address) {
  const auto wanted = parse_ip(address);
  if (!wanted || wanted->ipv6) return fail(Code::kInvalid, "the floating address is not an IPv4 address");
  TRY(auto addresses, list_interface_addresses());
  for (InterfaceAddress& own : addresses) {
    const auto ip = parse_ip(own.address);
    if (!ip || own.is_point_to_point || !IpSubnet{*ip, own.prefix_length}.contains(*wanted)) continue;
    own.interface = own.interface.substr(0, own.interface.find(':'));
    return own;
  }
  return std::nullopt;
}

// The socket receives ARP and VRRP ahead of the firewall, including the packets that this host sends.
static Result<Fd> open_lan_probe_socket(int index) {
  std::array<sock_filter, 7> code = {{
      {BPF_LD | BPF_H | BPF_ABS, 0, 0, static_cast<uint32_t>(SKF_AD_OFF + SKF_AD_PROTOCOL)},
      {BPF_JMP | BPF_JEQ, 3, 0, ETHERTYPE_ARP},
      {BPF_JMP | BPF_JEQ, 0, 3, ETHERTYPE_IP},
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, 9},  // The protocol in the IP header.
      {BPF_JMP | BPF_JEQ, 0, 1, kVrrpProtocol},
      {BPF_RET, 0, 0, ETH_DATA_LEN},
      {BPF_RET, 0, 0, 0},
  }};
  const sock_fprog filter{static_cast<uint16_t>(code.size()), code.data()};
  const packet_mreq vrrp_group{index, PACKET_MR_MULTICAST, ETH_ALEN, {0x01, 0x00, 0x5e, 0x00, 0x00, 0x12}};
  const sockaddr_ll local{.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = index};
  Fd socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0 ||
      ::setsockopt(socket.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, &vrrp_group, sizeof vrrp_group) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&local), sizeof local) != 0)
    return fail(sys_error(errno, "open a packet socket"));
  return socket;
}

static void receive_lan_probe_round(int socket, LanProbe& probe) {
  const auto end = std::chrono::steady_clock::now() + kLanProbeRoundTime;
  for (Duration left = kLanProbeRoundTime; left >= 1ms; left = end - std::chrono::steady_clock::now()) {
    pollfd readable{socket, POLLIN, 0};
    if (::poll(&readable, 1, static_cast<int>(left / 1ms)) <= 0) continue;
    std::array<char, 128> buffer{};
    sockaddr_ll from{};
    socklen_t from_size = sizeof from;
    const ssize_t size =
        ::recvfrom(socket, buffer.data(), buffer.size(), 0, reinterpret_cast<sockaddr*>(&from), &from_size);
    if (size <= 0) continue;
    const std::string_view packet(buffer.data(), static_cast<size_t>(size));
    using enum LanProbe::Direction;
    if (from.sll_protocol == htons(ETHERTYPE_ARP))
      probe.on_arp_packet(packet);
    else
      probe.on_ip_packet(packet, from.sll_pkttype == PACKET_OUTGOING ? kSent : kReceived);
  }
}

static Result<std::string> read_interface_mac(int socket, const std::string& interface) {
  ifreq link{};
  interface.copy(link.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(socket, SIOCGIFHWADDR, &link) != 0)
    return fail(sys_error(errno, "read the MAC address of", interface));
  return std::string(link.ifr_hwaddr.sa_data, ETH_ALEN);
}

static Result<LanProbe> run_lan_probe(const std::string& interface, uint32_t address) {
  const int index = static_cast<int>(::if_nametoindex(interface.c_str()));
  TRY(const Fd socket, open_lan_probe_socket(index));
  TRY(const std::string mac, read_interface_mac(socket.get(), interface));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  LanProbe probe{address};
  for (const LinkInfo& link : links)
    if (const auto own = read_interface_mac(socket.get(), link.name)) probe.own_macs.insert(*own);

  const std::string request = probe.request(mac);
  sockaddr_ll to{.sll_family = AF_PACKET,
                 .sll_protocol = htons(ETHERTYPE_ARP),
                 .sll_ifindex = index,
                 .sll_halen = ETH_ALEN};
  std::ranges::fill(to.sll_addr, 0xff);
  for (int round = 0; round < kLanProbeRounds; ++round) {
    if (::sendto(socket.get(), request.data(), request.size(), 0, reinterpret_cast<const sockaddr*>(&to),
                 sizeof to) < 0)
      return fail(sys_error(errno, "send an ARP request on", interface));
    receive_lan_probe_round(socket.get(), probe);
  }
  return probe;
}

Task<Result<AddressSurvey>> LinuxAddressHost::survey(std::string address) {
  AddressSurvey result;
  result.has_keepalived = !find_keepalived().empty();
  CO_TRY(const auto lan, find_lan(address));
  const auto ip = parse_ip(address);
  if (!lan || !ip) co_return result;
  result.subnet = format_subnet({*ip, lan->prefix_length});

  const auto run = [name = lan->interface, value = static_cast<uint32_t>(ip->value)] {
    return run_lan_probe(name, value);
  };
  CO_TRY(const LanProbe probe, co_await blocking(loop_, run, Lane::kRemote));
  result.router_ids.assign(probe.router_ids.begin(), probe.router_ids.end());
  result.own_priority = probe.own_priority;
  if (!probe.owner_mac.empty()) result.owner = "the device " + probe.owner_mac;
  // A host does not respond to its own requests.
  CO_TRY(const std::string own, find_interface(address));
  if (!own.empty()) result.owner = "a node's interface " + own;
  co_return result;
}

Task<void> LinuxAddressHost::open_firewall() {
  firewall_.set_vrrp(true);
  return firewall_.sync();
}

Result<std::string> LinuxAddressHost::held_address() {
  TRY(const auto held, list_floating_addresses());
  return held.empty() ? "" : held.front().address;
}

Task<Result<>> LinuxAddressHost::defer_connections(std::string address) {
  return run_nft(loop_, "", fmt::format(kHandoverRules, kHandoverTable, address));
}

Task<Result<>> LinuxAddressHost::release() {
  firewall_.set_vrrp(false);
  co_return co_await blocking(loop_, remove_floating_addresses);
}

Result<> remove_floating_addresses() {
  TRY(const auto held, list_floating_addresses());
  TRY(auto rtnl, Rtnl::open());
  for (const InterfaceAddress& entry : held)
    TRYV(rtnl.remove_address(entry.interface, entry.address + "/32"));
  nft::Ipv4Table table(kHandoverTable);
  table.remove();
  (void)table.batch.commit();  // The table is usually missing, and has no effect once its element expires.
  return {};
}

}  // namespace panal
