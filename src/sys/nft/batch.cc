#include "sys/nft/batch.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <array>
#include <atomic>

namespace panal::nft {

static const sockaddr_nl kKernel{.nl_family = AF_NETLINK};

Result<Fd> netfilter_socket(uint32_t groups) {
  Fd fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  if (!fd) return fail(sys_error(errno, "netfilter socket"));
  const int size = 16 << 20;  // For tables with tens of thousands of elements.
  // In a user namespace, the size cannot be forced, and the kernel reduces it to the host's maximum.
  for (const auto& [forced, plain] : {std::pair{SO_SNDBUFFORCE, SO_SNDBUF}, {SO_RCVBUFFORCE, SO_RCVBUF}})
    if (::setsockopt(fd.get(), SOL_SOCKET, forced, &size, sizeof size) != 0)
      ::setsockopt(fd.get(), SOL_SOCKET, plain, &size, sizeof size);
  if (groups) {
    const sockaddr_nl self{.nl_family = AF_NETLINK, .nl_groups = groups};
    if (::bind(fd.get(), reinterpret_cast<const sockaddr*>(&self), sizeof self) != 0)
      return fail(sys_error(errno, "bind", "netfilter socket"));
  }
  return fd;
}

nlmsghdr* put_request_header(char* buffer, int type, int flags, uint32_t sequence, Family family,
                             uint16_t resource) {
  nlmsghdr* h = mnl_nlmsg_put_header(buffer);
  h->nlmsg_type = static_cast<uint16_t>(type);
  h->nlmsg_flags = static_cast<uint16_t>(NLM_F_REQUEST | flags);
  h->nlmsg_seq = sequence;
  *static_cast<nfgenmsg*>(mnl_nlmsg_put_extra_header(h, sizeof(nfgenmsg))) = {
      .nfgen_family = static_cast<uint8_t>(family), .version = NFNETLINK_V0, .res_id = htons(resource)};
  return h;
}

// Binds the socket to a netlink port in the range of kOwnPortBase, so that parse_changes() can ignore the
// resulting notifications. An unbound socket would get the PID as its port, or an arbitrary number if that is
// in use.
static void bind_own_port(int socket) {
  static std::atomic<uint32_t> next{0};
  for (int attempt = 0; attempt < 1024; ++attempt) {
    const sockaddr_nl self{.nl_family = AF_NETLINK, .nl_pid = kOwnPortBase | (next++ & ~kOwnPortMask)};
    if (::bind(socket, reinterpret_cast<const sockaddr*>(&self), sizeof self) == 0) return;
  }
}

Batch::Batch() { add_delimiter(NFNL_MSG_BATCH_BEGIN); }

nlmsghdr* Batch::begin(size_t offset, int type, int flags, Family family) {
  return put_request_header(out_.data() + offset, NFNL_SUBSYS_NFTABLES << 8 | type, flags,
                            static_cast<uint32_t>(++count_), family);
}

void Batch::add_delimiter(int type) {
  const size_t offset = out_.size();
  out_.resize(offset + MNL_NLMSG_HDRLEN + sizeof(nfgenmsg));
  put_request_header(out_.data() + offset, type, /*flags=*/0, /*sequence=*/0, Family::kAny,
                     NFNL_SUBSYS_NFTABLES);
}

std::expected<void, Batch::Failure> Batch::commit() {
  add_delimiter(NFNL_MSG_BATCH_END);
  auto socket = netfilter_socket();
  if (!socket) return std::unexpected(Failure{socket.error()});
  bind_own_port(socket->get());
  if (::sendto(socket->get(), out_.data(), out_.size(), 0, reinterpret_cast<const sockaddr*>(&kKernel),
               sizeof kKernel) < 0)
    return std::unexpected(Failure{sys_error(errno, "nftables")});
  // The kernel runs the whole batch inside sendto(), and queues only errors.
  alignas(8) std::array<char, 65536> response;
  for (;;) {
    const ssize_t n = ::recv(socket->get(), response.data(), response.size(), MSG_DONTWAIT);
    if (n <= 0) return {};
    int left = static_cast<int>(n);
    for (auto* h = reinterpret_cast<nlmsghdr*>(response.data()); mnl_nlmsg_ok(h, left);
         h = mnl_nlmsg_next(h, &left)) {
      if (h->nlmsg_type != NLMSG_ERROR) continue;
      const auto* error = static_cast<const nlmsgerr*>(mnl_nlmsg_get_payload(h));
      if (error->error == 0) continue;
      // Messages are numbered from 1, and the batch's delimiters have the number 0.
      const uint32_t sequence = error->msg.nlmsg_seq;
      return std::unexpected(Failure{sys_error(-error->error, "nftables"), sequence > 0 ? sequence - 1 : 0});
    }
  }
}

// Implements dump() and query(). It calls `visit` for each response until the dump ends or the kernel
// acknowledges the request.
static Result<> request(int subsystem, int type, uint16_t flags, Family family,
                        const std::function<void(const nlmsghdr*)>& visit,
                        const std::function<void(nlmsghdr*)>& fill = nullptr) {
  TRY(const Fd socket, netfilter_socket());
  alignas(8) std::array<char, 65536> buffer;
  nlmsghdr* message = put_request_header(buffer.data(), subsystem << 8 | type, flags, /*sequence=*/1, family);
  if (fill) fill(message);
  if (::sendto(socket.get(), message, message->nlmsg_len, 0, reinterpret_cast<const sockaddr*>(&kKernel),
               sizeof kKernel) < 0)
    return fail(sys_error(errno, "netfilter dump"));
  for (;;) {
    const ssize_t n = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (n < 0) return fail(sys_error(errno, "netfilter dump"));
    int left = static_cast<int>(n);
    for (auto* h = reinterpret_cast<nlmsghdr*>(buffer.data()); mnl_nlmsg_ok(h, left);
         h = mnl_nlmsg_next(h, &left)) {
      if (h->nlmsg_type == NLMSG_DONE) return {};
      if (h->nlmsg_type == NLMSG_ERROR) {
        const int error = -static_cast<const nlmsgerr*>(mnl_nlmsg_get_payload(h))->error;
        return error == 0 ? Result<>{} : fail(sys_error(error, "netfilter dump"));
      }
      visit(h);
    }
  }
}

Result<> dump(int subsystem, int type, Family family, const std::function<void(const nlmsghdr*)>& visit,
              const std::function<void(nlmsghdr*)>& fill) {
  return request(subsystem, type, NLM_F_DUMP, family, visit, fill);
}
Result<> query(int subsystem, int type, Family family, const std::function<void(const nlmsghdr*)>& visit) {
  return request(subsystem, type, NLM_F_ACK, family, visit);
}

}  // namespace panal::nft
