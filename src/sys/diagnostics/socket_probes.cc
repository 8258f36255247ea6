#include "sys/diagnostics/socket_probes.h"

#include <linux/filter.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "sys/loop/async_fd.h"
#include "sys/loop/socket_address.h"

namespace panal {
namespace {

// A probe is a VXLAN header without the flag that makes it valid, a marker, a tag, and zeros as padding.
constexpr std::string_view kProbePrefix{"\0\0\0\0\0\0\0\0PNLD", 12};
// The bytes "PNLD" of kProbePrefix.
constexpr uint32_t kMarker = 0x504e4c44;
constexpr uint32_t kUdpHeaderBytes = 8;
constexpr int kMaxProbeMtu = 1500;

// Unlike inet_pton(), this accepts a zone such as "fe80::1%eth0". It never looks up a name.
Result<SocketAddress> numeric_address(const HostPort& address) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0)
    return fail(Code::kInvalid, "invalid IP address " + address.host);
  SocketAddress out{.size = found->ai_addrlen};
  std::memcpy(&out.storage, found->ai_addr, found->ai_addrlen);
  ::freeaddrinfo(found);
  return out;
}

Result<Fd> open_socket(const SocketAddress& address, int type) {
  Fd fd(::socket(address.family(), type | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_UDP));
  if (!fd) return fail(sys_error(errno, "socket"));
  return fd;
}

// The largest UDP payload that the route to the destination takes in one packet.
Result<size_t> full_payload_bytes(const SocketAddress& destination) {
  TRY(const Fd fd, open_socket(destination, SOCK_DGRAM));
  const bool ipv6 = destination.family() == AF_INET6;
  int mtu = 0;
  socklen_t size = sizeof mtu;
  if (::connect(fd.get(), destination.get(), destination.size) != 0 ||
      ::getsockopt(fd.get(), ipv6 ? IPPROTO_IPV6 : IPPROTO_IP, ipv6 ? IPV6_MTU : IP_MTU, &mtu, &size) != 0)
    return fail(sys_error(errno, "get the path MTU"));
  // An IPv6 header has 40 bytes, and an IPv4 header 20.
  return static_cast<size_t>(std::min(mtu, kMaxProbeMtu)) - (ipv6 ? 40 : 20) - kUdpHeaderBytes;
}

// Collects the tags of arriving probes on a raw socket, so it also works on a port that VXLAN has bound. The
// kernel copies a packet to raw sockets after the input hook and before it looks for a UDP socket.
class RawListener final : public ProbeListener {
 public:
  RawListener(Fd fd, bool ipv6) : fd_(std::move(fd)), ipv6_(ipv6) {}

  std::set<std::string> drain() override {
    constexpr int kMaxPackets = 4096;
    std::set<std::string> tags;
    for (int i = 0; i < kMaxPackets; ++i) {
      char buffer[256];
      const ssize_t size = ::recv(fd_.get(), buffer, sizeof buffer, 0);
      if (size <= 0) break;
      std::string_view packet(buffer, static_cast<size_t>(size));
      // The low four bits of an IPv4 packet are its header's length in 32-bit words.
      const size_t ip_header_bytes = ipv6_ ? 0 : 4 * (packet[0] & 0xf);
      packet.remove_prefix(std::min(packet.size(), ip_header_bytes + kUdpHeaderBytes));
      if (!packet.starts_with(kProbePrefix)) continue;
      packet.remove_prefix(kProbePrefix.size());
      // The tag ends where the padding of zeros begins.
      tags.emplace(packet.substr(0, packet.find('\0')));
    }
    return tags;
  }

 private:
  Fd fd_;
  bool ipv6_;  // raw IPv6 sockets receive no IP header
};

class SocketProbes final : public NetworkProbes {
 public:
  explicit SocketProbes(AsioLoop& loop) : loop_(loop) {}

  Task<Result<>> connect(HostPort address, Duration timeout) override {
    CO_TRYV(co_await connect_tcp(loop_, address.host, address.port, timeout));
    co_return Result<>{};
  }

  Result<std::unique_ptr<ProbeListener>> listen(const HostPort& address) override {
    TRY(const SocketAddress local, numeric_address(address));
    const bool ipv6 = local.family() == AF_INET6;
    TRY(Fd fd, open_socket(local, SOCK_RAW));
    // Without a filter, the socket would fill up with all of the host's UDP traffic. This one passes the
    // first 256 bytes of packets to the port that have the marker after their 8-byte VXLAN header.
    const sock_filter skip_nothing = BPF_STMT(BPF_LDX | BPF_IMM, 0);
    const sock_filter skip_ip_header = BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0);
    sock_filter filter[] = {
        ipv6 ? skip_nothing : skip_ip_header,
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),  // the destination port
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, address.port, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_IND, kUdpHeaderBytes + 8),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kMarker, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 256),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const sock_fprog program{std::size(filter), filter};
    const int buffer_bytes = 1 << 20;
    if (::setsockopt(fd.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0 ||
        ::setsockopt(fd.get(), SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof buffer_bytes) != 0)
      return fail(sys_error(errno, "setsockopt"));
    return std::make_unique<RawListener>(std::move(fd), ipv6);
  }

  Result<> send(const std::string& source, const HostPort& destination, const std::string& tag,
                ProbeSize size) override {
    TRY(const SocketAddress from, numeric_address({source, 0}));
    TRY(const SocketAddress to, numeric_address(destination));
    TRY(const Fd fd, open_socket(to, SOCK_DGRAM));
    if (::bind(fd.get(), from.get(), from.size) != 0) return fail(sys_error(errno, "bind", source));
    // VXLAN lets routers fragment its packets, too.
    const int fragment = IP_PMTUDISC_DONT;
    if (to.family() == AF_INET)
      ::setsockopt(fd.get(), IPPROTO_IP, IP_MTU_DISCOVER, &fragment, sizeof fragment);

    std::string payload = std::string(kProbePrefix) + tag;
    if (size == ProbeSize::kFullMtu) {
      TRY(const size_t bytes, full_payload_bytes(to));
      payload.resize(std::max(bytes, payload.size()));
    }
    if (::sendto(fd.get(), payload.data(), payload.size(), 0, to.get(), to.size) < 0)
      return fail(sys_error(errno, "send to", destination.text()));
    return {};
  }

 private:
  AsioLoop& loop_;
};

}  // namespace

std::unique_ptr<NetworkProbes> make_socket_probes(AsioLoop& loop) {
  return std::make_unique<SocketProbes>(loop);
}

Task<DnsProbe> probe_dns_server(AsioLoop& loop, std::string address) {
  constexpr int kAttempts = 2;
  // A DNS header with the ID "PD", recursion desired and one question, followed by the question ". IN NS".
  constexpr std::string_view kRootQuery{"PD\1\0\0\1\0\0\0\0\0\0\0\0\2\0\1", 17};
  const auto server = numeric_address({address, 53});
  if (!server) co_return DnsProbe::kSilent;
  auto fd = open_socket(*server, SOCK_DGRAM);
  if (!fd || ::connect(fd->get(), server->get(), server->size) != 0) co_return DnsProbe::kNoRoute;

  AsyncFd socket(loop, std::move(*fd));
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (::send(socket.get(), kRootQuery.data(), kRootQuery.size(), 0) < 0) continue;
    if (co_await socket.readable(1500ms) != AsyncFd::Ready::kYes) continue;
    char response[12];
    if (::recv(socket.get(), response, sizeof response, 0) > 0) co_return DnsProbe::kResponds;
  }
  co_return DnsProbe::kSilent;
}

}  // namespace panal
