#include "sys/network/neighbor_prober.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <sys/socket.h>

#include <array>

#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"
#include "sys/nft/elements.h"
#include "sys/nft/tables.h"

namespace panal {

namespace {

constexpr uint16_t kEthernet = 1;
constexpr uint16_t kRequest = 1;
constexpr uint16_t kReply = 2;

// RFC 826, for Ethernet and IPv4.
struct [[gnu::packed]] ArpFrame {
  netlink::Mac to, from;
  uint16_t ether_type = htons(ETH_P_ARP);
  uint16_t hardware = htons(kEthernet), protocol = htons(ETH_P_IP);
  uint8_t hardware_bytes = 6, protocol_bytes = 4;
  uint16_t operation = htons(kRequest);
  netlink::Mac sender_mac;
  in_addr sender{};
  netlink::Mac target_mac;
  in_addr target{};
};
static_assert(sizeof(ArpFrame) == 42);

in_addr address_of(const std::string& text) {
  in_addr out{};
  ::inet_pton(AF_INET, text.c_str(), &out);
  return out;
}

Result<Fd> open_probe_socket(const std::string& sandbox) {
  TRY(auto ns, NamespaceGuard::enter(sandbox));
  Fd socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(ETH_P_ARP)));
  if (!socket) return fail(sys_error(errno, "open a packet socket"));
  const sockaddr_ll device{.sll_family = AF_PACKET,
                           .sll_protocol = htons(ETH_P_ARP),
                           .sll_ifindex = static_cast<int>(::if_nametoindex("mesh0"))};
  if (device.sll_ifindex == 0) return fail(Code::kNotFound, "the routing mesh is not set up on this node");
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&device), sizeof device) != 0)
    return fail(sys_error(errno, "bind", "mesh0"));
  return socket;
}

Result<> send_probes(const Fd& socket, const std::string& self, const std::vector<std::string>& nodes) {
  ArpFrame frame;
  frame.from = frame.sender_mac = netlink::parse_mac(netlink::mesh_mac(self));
  frame.sender = address_of(self);
  for (const auto& node : nodes) {
    frame.to = netlink::parse_mac(netlink::mesh_mac(node));
    frame.target = address_of(node);
    if (::send(socket.get(), &frame, sizeof frame, 0) < 0 && errno != ENOBUFS && errno != EAGAIN)
      return fail(sys_error(errno, "send ARP probes to other nodes"));
  }
  return {};
}

Result<std::set<std::string>> read_probe_responses(const Fd& socket) {
  std::set<std::string> out;
  for (;;) {
    ArpFrame frame;
    const ssize_t size = ::recv(socket.get(), &frame, sizeof frame, 0);
    if (size < 0 && errno == EAGAIN) return out;
    if (size < 0) return fail(sys_error(errno, "receive ARP replies from other nodes"));
    if (size < static_cast<ssize_t>(sizeof frame) || frame.operation != htons(kReply)) continue;
    const in_addr sender = frame.sender;
    std::array<char, INET_ADDRSTRLEN> text;
    if (::inet_ntop(AF_INET, &sender, text.data(), text.size())) out.insert(text.data());
  }
}

}  // namespace

Task<Result<std::set<std::string>>> NeighborProber::probe(std::string self, std::vector<std::string> nodes,
                                                          Duration timeout) {
  if (self.empty()) co_return fail(Code::kNotFound, "this node has not joined the routing mesh yet");
  if (!socket_) {
    CO_TRY(Fd socket, co_await blocking(loop_, [sandbox = sandbox_] { return open_probe_socket(sandbox); }));
    socket_ = std::make_shared<Fd>(std::move(socket));
  }
  const auto socket = socket_;
  auto sent = co_await blocking(loop_, [=] { return send_probes(*socket, self, nodes); });
  co_await loop_.sleep(timeout);
  auto responses = read_probe_responses(*socket);
  if (sent && responses) co_return responses;
  if (socket_ == socket) socket_.reset();  // The mesh may have been recreated.
  co_return std::unexpected(sent ? responses.error() : sent.error());
}

Task<Result<std::set<std::string>>> NeighborProber::recent_destinations() {
  auto work = []() -> Result<std::set<std::string>> {
    std::set<std::string> out;
    for (const auto& [set, family] : {std::pair{nft::kSent4, AF_INET}, std::pair{nft::kSent6, AF_INET6}}) {
      TRY(const auto keys, nft::list_set_keys(nft::Family::kInet, "mesh", set));
      for (const auto& key : keys) {
        std::array<char, INET6_ADDRSTRLEN> text;
        if (::inet_ntop(family, key.data(), text.data(), text.size())) out.insert(text.data());
      }
    }
    return out;
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> NeighborProber::stop_answering() {
  if (!exists(sandbox_)) co_return Result<>{};
  auto work = [sandbox = sandbox_]() -> Result<> {
    TRY(auto ns, NamespaceGuard::enter(sandbox));
    return sysctl("net/ipv4/conf/mesh0/arp_ignore", "8");  // Ignore ARP requests for all addresses.
  };
  co_return co_await blocking(loop_, work);
}

}  // namespace panal
