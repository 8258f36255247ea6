#include "sys/tunnel/echo_prober.h"

#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "network/tunnel_address.h"
#include "sys/loop/udp_socket.h"
#include "sys/netlink/namespaces.h"

namespace panal {

// The start of a request and of its reply. The kernel fills in the identifier and the checksum.
struct EchoMessage {
  icmphdr header{.type = ICMP_ECHO};
  uint64_t token = 0;
};

// A manager probes thousands of nodes at once.
static constexpr int kSocketBufferBytes = 4 << 20;

// Opens a ping socket; see icmp(7). Call it in the sandbox.
static Result<Fd> open_ping_socket() {
  // Only the groups in this range may open ping sockets, even if the process is root.
  const std::string group = std::to_string(::getegid());
  TRYV(sysctl("net/ipv4/ping_group_range", group + " " + group));
  Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, IPPROTO_ICMP));
  if (!socket) return fail(sys_error(errno, "open an ICMP socket"));
  const int ignore_route_mtu = IP_PMTUDISC_PROBE;
  ::setsockopt(socket.get(), IPPROTO_IP, IP_MTU_DISCOVER, &ignore_route_mtu, sizeof ignore_route_mtu);
  for (const int option : {SO_RCVBUFFORCE, SO_SNDBUFFORCE})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &kSocketBufferBytes, sizeof kSocketBufferBytes);
  return socket;
}

// Returns an echo request that is padded so that its IP packet has `packet_bytes`, up to the tunnel's MTU.
static std::string make_request(uint64_t token, int packet_bytes) {
  const EchoMessage message{.token = token};
  const int icmp_bytes = std::min(packet_bytes, kTunnelMtu) - int{sizeof(iphdr)};
  std::string request(static_cast<size_t>(std::max(icmp_bytes, int{sizeof message})), '\0');
  std::memcpy(request.data(), &message, sizeof message);
  return request;
}

Result<> EchoProber::open() {
  TRY(Fd socket, open_in_namespace(sandbox_, open_ping_socket));
  socket_ = std::make_shared<UdpSocket>(loop_, std::move(socket));
  scope_.spawn(receive_replies(socket_));
  return {};
}

void EchoProber::close() {
  if (const auto socket = std::exchange(socket_, nullptr)) socket->close();
}

Task<Result<EchoProber::RoundTrips>> EchoProber::echo(std::vector<EchoRequest> requests, Duration timeout) {
  if (!socket_) CO_TRYV(open());
  Call call;
  call.round_trips.resize(requests.size());
  call.unanswered = requests.size();
  const uint64_t first_token = next_token_;
  for (size_t index = 0; index < requests.size(); ++index) {
    const EchoRequest& request = requests[index];
    const uint64_t token = next_token_++;
    pending_.emplace(token, Pending{&call, index, request.address, loop_.now()});
    // A request that has no route or no peer counts as lost.
    (void)socket_->send({request.address}, make_request(token, request.packet_bytes));
  }

  if (call.unanswered > 0) (void)co_await call.answered.wait(loop_, timeout);
  // Remove the unanswered requests, which point to the local `call`. Their tokens are consecutive.
  pending_.erase(pending_.lower_bound(first_token), pending_.lower_bound(first_token + requests.size()));
  co_return std::move(call.round_trips);
}

// Matches replies to pending requests until the socket closes. It ignores a reply that is late or comes from
// another address than the request was sent to.
Task<void> EchoProber::receive_replies(std::shared_ptr<DatagramSocket> socket) {
  while (const auto reply = co_await socket->receive()) {
    EchoMessage message;
    if (reply->payload.size() < sizeof message) continue;
    std::memcpy(&message, reply->payload.data(), sizeof message);
    const auto found = pending_.find(message.token);
    if (found == pending_.end() || found->second.address != reply->source.host) continue;

    Call& call = *found->second.call;
    call.round_trips[found->second.index] = loop_.now() - found->second.sent_at;
    pending_.erase(found);
    if (--call.unanswered == 0) call.answered.notify(loop_);
  }
  if (socket_ == socket) close();  // The next call opens a new socket.
}

}  // namespace panal
