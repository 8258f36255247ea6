#include "sys/network/path_prober.h"

#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cstring>

#include "network/probe_packet.h"
#include "sys/loop/socket_address.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/host_addresses.h"
#include "sys/network/vxlan_device.h"
#include "sys/nft/elements.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {
namespace {

const nft::TableName kPathsTable{nft::Family::kInet, "paths"};
constexpr const char *kMeshDevice = "mesh0", *kSpareDevice = "probe0";
// Probes to a node that is off stay queued until its address resolution fails. They must not crowd out the
// others, and neither must the probes that arrive between two rounds.
constexpr int kSocketBufferBytes = 4 << 20;
constexpr size_t kMaxFramesPerRead = 65536;
// How often the device is looked up while no interface has the data address. The lookup never finds an
// address on the loopback interface.
constexpr Duration kDeviceLookupInterval = 10s;

// ---- Sockets

Result<> set_option(const Fd& socket, int level, int name, int value) {
  if (::setsockopt(socket.get(), level, name, &value, sizeof value) == 0) return {};
  return fail(sys_error(errno, "setsockopt"));
}

// Opens the UDP socket that sends probes from the data address. The socket forbids fragmentation and ignores
// the path MTUs that the kernel has learned. It may bind to an address that the host has lost; its probes
// then fail like the VXLAN packets.
Result<Fd> open_sender(const ProbePlan& plan) {
  TRY(const SocketAddress source, SocketAddress::parse({plan.data_address, 0}));
  Fd socket(::socket(source.family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return fail(sys_error(errno, "open a UDP socket"));
  // Without peers, the socket is used only to read the device's MTU.
  if (!plan.has_peers()) return socket;

  if (source.family() == AF_INET6) {
    TRYV(set_option(socket, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE));
    TRYV(set_option(socket, IPPROTO_IPV6, IPV6_DONTFRAG, 1));
  } else {
    TRYV(set_option(socket, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE));
  }
  TRYV(set_option(socket, IPPROTO_IP, IP_FREEBIND, 1));
  // If this fails, the default size is enough for a small swarm.
  (void)set_option(socket, SOL_SOCKET, SO_SNDBUFFORCE, kSocketBufferBytes);
  if (::bind(socket.get(), source.get(), source.size) != 0)
    return fail(sys_error(errno, "bind", plan.data_address));
  return socket;
}

// Opens a packet socket for the ARP frames on a VXLAN device, among which are the responses to probes.
Result<Fd> open_receiver(const std::string& sandbox, const char* device) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  Fd socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return fail(sys_error(errno, "open a packet socket"));
  const sockaddr_ll link{.sll_family = AF_PACKET,
                         .sll_protocol = htons(ETH_P_ARP),
                         .sll_ifindex = static_cast<int>(::if_nametoindex(device))};
  if (link.sll_ifindex == 0) return fail(sys_error(ENODEV, "find", device));
  TRYV(set_option(socket, SOL_SOCKET, SO_TIMESTAMPNS, 1));
  // If this fails, the default size is enough for a small swarm.
  (void)set_option(socket, SOL_SOCKET, SO_RCVBUFFORCE, kSocketBufferBytes);
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&link), sizeof link) != 0)
    return fail(sys_error(errno, "bind", device));
  return socket;
}

// Returns nullopt if no frame is waiting. The kernel's timestamp keeps the daemon's own delays out of the
// round-trip time.
Result<std::optional<PathProber::Frame>> read_frame(const Fd& socket) {
  std::string bytes(kProbeFrameBytes, '\0');
  iovec buffer{bytes.data(), bytes.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(timespec))> control{};
  msghdr message{
      .msg_iov = &buffer, .msg_iovlen = 1, .msg_control = control.data(), .msg_controllen = control.size()};
  const ssize_t size = ::recvmsg(socket.get(), &message, 0);
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  if (size < 0) return fail(sys_error(errno, "receive probes"));
  bytes.resize(static_cast<size_t>(size));

  Duration age{};
  if (const cmsghdr* header = CMSG_FIRSTHDR(&message); header && header->cmsg_type == SCM_TIMESTAMPNS) {
    timespec arrival{}, now{};
    std::memcpy(&arrival, CMSG_DATA(header), sizeof arrival);
    ::clock_gettime(CLOCK_REALTIME, &now);
    age = std::chrono::seconds(now.tv_sec - arrival.tv_sec) + Duration(now.tv_nsec - arrival.tv_nsec);
  }
  return PathProber::Frame{std::move(bytes), std::max<Duration>(age, 0s)};
}

// ---- The spare device

// Makes the spare device learn the nodes' addresses from incoming packets. It then responds to the source of
// each probe, so it needs no list of nodes.
Result<> enable_learning(Rtnl& rtnl) {
  netlink::Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = rtnl.index(kSpareDevice);
  nlattr* info = mnl_attr_nest_start(message.header, IFLA_LINKINFO);
  mnl_attr_put_strz(message.header, IFLA_INFO_KIND, "vxlan");
  nlattr* data = mnl_attr_nest_start(message.header, IFLA_INFO_DATA);
  mnl_attr_put_u8(message.header, IFLA_VXLAN_LEARNING, 1);
  mnl_attr_nest_end(message.header, data);
  mnl_attr_nest_end(message.header, info);
  return rtnl.request(message.header, "enable learning on", kSpareDevice);
}

// The VXLAN socket is in the underlay's namespace, so the device is removed before its sandbox.
Result<> remove_spare_device(const std::string& sandbox) {
  if (!exists(sandbox)) return {};
  if (is_namespace(sandbox)) {
    TRY(auto rtnl, Rtnl::enter(sandbox));
    TRYV(rtnl.remove(kSpareDevice));
  }
  return unpin_namespace(sandbox);
}

// Creates the spare VXLAN device in its own sandbox, with the address for which it responds to probes.
Result<> ensure_spare_device(const std::string& sandbox, const ProbePlan& plan) {
  if (!is_namespace(sandbox)) TRYV(create_net_namespace(sandbox));
  const VxlanDevice device{.sandbox = sandbox,
                           .name = kSpareDevice,
                           .vni = kSpareProbeVni,
                           .port = plan.port,
                           .local_address = plan.data_address,
                           .mac = netlink::mesh_mac(plan.spare_address)};
  TRYV(ensure_vxlan(device));
  TRY(auto rtnl, Rtnl::enter(sandbox));
  // A probe's ARP sender address holds a tag instead of a routable address, so the reverse path filter would
  // drop it.
  for (const char* name : {"all", kSpareDevice})
    TRYV(sysctl(std::string("net/ipv4/conf/") + name + "/rp_filter", "0"));
  TRYV(ipv6_sysctl(kSpareDevice, "disable_ipv6", "1"));
  TRYV(enable_learning(rtnl));
  TRYV(rtnl.set_up("lo"));
  TRYV(rtnl.add_address(kSpareDevice, plan.spare_address + "/32"));
  return rtnl.set_up(kSpareDevice);
}

}  // namespace

// ---- Configuring

Task<Result<>> LinuxPathProber::configure(ProbePlan plan) {
  const auto lock = co_await mutex_.lock(loop_);
  if (is_current_ && plan == plan_) co_return Result<>{};
  is_current_ = false;
  receivers_.clear();

  const std::string ns_path = underlay_namespace(namespaces_dir_, plan.data_address);
  // Switching to or from the tunnel changes the namespace, so the table is removed from the previous one.
  if (const std::string old_ns = underlay_namespace(namespaces_dir_, plan_.data_address); old_ns != ns_path)
    CO_TRYV(co_await set_rules(old_ns, /*ruleset=*/""));
  plan_ = plan;
  CO_TRYV(co_await open_underlay(plan));
  // The table records which nodes receive traffic. On a VPN, it also drops VXLAN packets from other devices.
  const std::string vpn_device = device_.is_vpn ? device_.name : "";
  CO_TRYV(
      co_await set_rules(ns_path, plan.has_peers() ? nft::peer_traffic_table(plan.port, vpn_device) : ""));
  CO_TRYV(co_await open_receivers(plan));
  is_current_ = true;
  co_return Result<>{};
}

// Looks up the interface with the data address, and opens the socket that sends the probes.
Task<Result<>> LinuxPathProber::open_underlay(ProbePlan plan) {
  sender_ = Fd();
  if (plan.data_address.empty()) {
    device_ = {};
    co_return Result<>{};
  }
  auto work = [plan, ns_path = underlay_namespace(namespaces_dir_,
                                                  plan.data_address)]() -> Result<std::pair<DataDevice, Fd>> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    TRY(DataDevice device, find_data_device(plan.data_address));
    TRY(Fd sender, open_sender(plan));
    return std::pair(std::move(device), std::move(sender));
  };
  CO_TRY(auto opened, co_await blocking(loop_, work));
  // While the address is missing, the last MTU is still the best guess.
  if (opened.first.name.empty()) opened.first.mtu = device_.mtu;
  device_ = std::move(opened.first);
  device_lookup_at_ = loop_.now();
  sender_ = std::move(opened.second);
  co_return Result<>{};
}

// Creates or removes the spare device as the plan requires, and opens a receiver on each device in use.
Task<Result<>> LinuxPathProber::open_receivers(ProbePlan plan) {
  auto work = [plan, mesh = mesh_sandbox(), spare = spare_sandbox()]() -> Result<std::vector<Fd>> {
    std::vector<Fd> receivers;
    if (plan.spare_address.empty()) {
      TRYV(remove_spare_device(spare));
    } else {
      TRYV(ensure_spare_device(spare, plan));
      TRY(Fd receiver, open_receiver(spare, kSpareDevice));
      receivers.push_back(std::move(receiver));
    }
    if (plan.uses_mesh) {
      TRY(Fd receiver, open_receiver(mesh, kMeshDevice));
      receivers.push_back(std::move(receiver));
    }
    return receivers;
  };
  CO_TRY(receivers_, co_await blocking(loop_, work));
  co_return Result<>{};
}

// An empty `ns_path` is the host's namespace. There, the table is also watched, so that it is reloaded if
// another program changes it. No other program has a reason to enter the tunnel's namespace.
Task<Result<>> LinuxPathProber::set_rules(std::string ns_path, std::string ruleset) {
  const auto lock = co_await host_rules_.mutex().lock(loop_);
  const bool is_host = ns_path.empty();
  if (is_host && ruleset.empty()) host_rules_.unwatch_table(kPathsTable);

  // The table's comment is a hash of its rules, so an equal comment means that nothing has to be loaded.
  auto read_version = [ns_path]() -> std::string {
    const auto ns = NamespaceGuard::enter(ns_path);
    return ns ? nft::table_comment(kPathsTable).value_or("") : "";
  };
  const std::string loaded_version = co_await blocking(loop_, read_version);
  if (loaded_version != (ruleset.empty() ? "" : nft::version_comment_of(ruleset))) {
    // Declaring the table first lets the deletion succeed if it does not exist.
    const std::string input = ruleset.empty() ? "table inet paths { }\ndelete table inet paths\n" : ruleset;
    auto load = is_host ? host_rules_.load(input) : run_nft(loop_, ns_path, input);
    CO_TRYV(co_await std::move(load));
  }
  if (is_host && !ruleset.empty())
    host_rules_.watch_table(kPathsTable, [this, ruleset] { return host_rules_.load(ruleset); });
  co_return Result<>{};
}

// Refreshes the MTU. If the device has disappeared, the next configure() looks it up again. If none was
// found, the lookup is repeated only at an interval.
DataDevice LinuxPathProber::device() {
  if (!sender_) return device_;
  ifreq request{};
  device_.name.copy(request.ifr_name, sizeof request.ifr_name - 1);
  if (::ioctl(sender_.get(), SIOCGIFMTU, &request) == 0)
    device_.mtu = request.ifr_mtu;
  else if (!device_.name.empty() || loop_.now() - device_lookup_at_ >= kDeviceLookupInterval)
    is_current_ = false;  // The next configure() looks for the device again.
  return device_;
}

// ---- Probing

void LinuxPathProber::send(const std::string& address, std::string_view payload) {
  const auto destination = SocketAddress::parse({address, plan_.port});
  if (!destination || !sender_) return;
  ::sendto(sender_.get(), payload.data(), payload.size(), 0, destination->get(), destination->size);
}

std::vector<PathProber::Frame> LinuxPathProber::receive() {
  std::vector<Frame> frames;
  for (const Fd& receiver : receivers_) {
    while (frames.size() < kMaxFramesPerRead) {
      auto frame = read_frame(receiver);
      if (!frame) is_current_ = false;  // The device was removed, and may have been recreated.
      if (!frame || !*frame) break;
      frames.push_back(std::move(**frame));
    }
  }
  return frames;
}

Task<Result<std::set<std::string>>> LinuxPathProber::recent_destinations() {
  auto work =
      [ns_path = underlay_namespace(namespaces_dir_, plan_.data_address)]() -> Result<std::set<std::string>> {
    TRY(auto ns, NamespaceGuard::enter(ns_path));
    std::set<std::string> out;
    for (const auto& [set, family] : {std::pair{nft::kSent4, AF_INET}, std::pair{nft::kSent6, AF_INET6}}) {
      TRY(const auto keys, nft::list_set_keys(kPathsTable.first, kPathsTable.second, set));
      for (const auto& key : keys) {
        std::array<char, INET6_ADDRSTRLEN> text;
        if (::inet_ntop(family, key.data(), text.data(), text.size())) out.insert(text.data());
      }
    }
    return out;
  };
  auto destinations = co_await blocking(loop_, work);
  // The table is probably gone, and the next configure() loads it again.
  if (!destinations) is_current_ = false;
  co_return destinations;
}

Task<Result<>> LinuxPathProber::stop_answering() {
  auto work = [devices = std::array{std::pair(mesh_sandbox(), kMeshDevice),
                                    std::pair(spare_sandbox(), kSpareDevice)}]() -> Result<> {
    for (const auto& [sandbox, device] : devices) {
      if (!is_namespace(sandbox)) continue;
      TRY(auto ns, NamespaceGuard::enter(sandbox));
      // Ignore ARP requests for all addresses.
      TRYV(sysctl(std::string("net/ipv4/conf/") + device + "/arp_ignore", "8"));
    }
    return {};
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
