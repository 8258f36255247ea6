#include "sys/network/linux_proxy_host.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <filesystem>

#include "sys/loop/async_fd.h"
#include "sys/netlink/namespaces.h"
#include "sys/network/ruleset_watch.h"
#include "sys/nft/elements.h"
#include "sys/process/find_program.h"
#include "sys/tls/tls_stream.h"

namespace panal {

static constexpr size_t kMaxProxyResponseBytes = 64 << 20;
static constexpr const char* kProxyTable = "proxy";
static constexpr const char* kProxyTargets = "targets";

// The proxy has no capabilities, so it can start a TCP connection only with a SYN, and the filter needs no
// connection tracking. Turning that off saves time for each packet. It also turns off the translation of
// virtual IPs, so the filter sees the final destination.
static constexpr const char* kProxyFilter = R"(table inet proxy {
  set targets { type ipv4_addr . inet_service; }
  chain prerouting { type filter hook prerouting priority raw; policy accept; }
  chain output { type filter hook output priority raw; policy drop; }
  chain forward { type filter hook forward priority raw; policy drop; }
}
flush chain inet proxy prerouting
flush chain inet proxy output
table inet proxy {
  chain prerouting {
    notrack
  }
  chain output {
    notrack
    tcp flags & (syn | ack) != syn accept
    ip daddr . tcp dport @targets accept
    meta l4proto tcp reject with tcp reset
    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, mld2-listener-report } accept
  }
}
)";

std::string LinuxProxyHost::find_haproxy() {
  const std::string path = find_program(required_program_path("haproxy"));
  std::error_code error;
  return path.empty() ? "" : std::filesystem::canonical(path, error).string();
}

// Connects to the Unix socket at `path`, and fails if that is a symlink, which the proxy could have created.
// Connecting through the descriptor also lifts the length limit of a socket's address.
static Result<Fd> connect_without_symlink(const std::string& path) {
  const Fd file(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (file.get() < 0) return fail(sys_error(errno, "open", path));
  auto socket = connect_unix("/proc/self/fd/" + std::to_string(file.get()), SOCK_STREAM | SOCK_NONBLOCK);
  if (!socket) return fail(wrap(path, socket.error()));
  return socket;
}

static Task<Result<std::string>> send_and_read_all(Stream& stream, std::string request) {
  CO_TRYV(co_await stream.write(request));
  stream.close_write();
  std::string response;
  std::vector<char> buffer(16 << 10);
  while (response.size() <= kMaxProxyResponseBytes) {
    CO_TRY(const size_t count, co_await stream.read(buffer));
    if (count == 0) co_return response;
    response.append(buffer.data(), count);
  }
  co_return fail(Code::kTooLarge, "the response of haproxy exceeds the size limit");
}

Task<Result<std::string>> LinuxProxyHost::exchange(std::string path, std::string request, Duration timeout) {
  CO_TRY(Fd socket, connect_without_symlink(path));
  FdStream stream(loop_, std::move(socket));
  bool timed_out = false;
  const TimerId timer = loop_.call_after(timeout, [&] {
    timed_out = true;
    stream.close();
  });
  auto response = co_await send_and_read_all(stream, std::move(request));
  loop_.cancel(timer);
  if (timed_out) co_return fail(Code::kTimeout, "haproxy does not respond on its control socket");
  co_return response;
}

Task<Result<>> LinuxProxyHost::install_filter(std::string ns_path) {
  co_return co_await run_nft(loop_, ns_path, kProxyFilter);
}

Task<Result<>> LinuxProxyHost::allow_targets(std::string ns_path, std::set<ProxyTarget> targets) {
  const auto replace = [&]() -> Result<> {
    TRY(const auto ns, NamespaceGuard::enter(ns_path));
    // The set is flushed and refilled in one transaction. Each field of an element's key must be padded.
    nft::Transaction transaction;
    transaction.flush(nft::Family::kInet, kProxyTable, kProxyTargets);
    for (const ProxyTarget& target : targets)
      transaction.add(nft::Family::kInet, kProxyTable, kProxyTargets,
                      nft::Bytes().ip4(target.address).pad().port(target.port).pad().data());
    return transaction.commit();
  };
  co_return co_await blocking(loop_, replace);
}

Task<Result<>> LinuxProxyHost::probe(std::string ns_path, ProxyTarget target, std::string tls_name,
                                     Duration timeout) {
  const auto open_socket = [&ns_path]() -> Result<Fd> {
    TRY(const auto ns, NamespaceGuard::enter(ns_path));
    Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket) return fail(sys_error(errno, "socket"));
    return socket;
  };
  CO_TRY(Fd socket, co_await blocking(loop_, open_socket));
  CO_TRY(Fd connection, co_await connect_tcp(loop_, target.address, target.port, timeout, std::move(socket)));
  if (tls_name.empty()) co_return Result<>{};

  const auto make_context = []() -> Result<TlsContext> { return make_probe_context(read_system_cas()); };
  CO_TRY(const TlsContext context, co_await blocking(loop_, make_context));
  TlsStream stream(loop_, std::move(connection), context, TlsStream::Side::kClient);
  stream.expect_host(tls_name);
  const auto verified = co_await stream.handshake(timeout);
  if (verified || verified.error().code == Code::kTimeout) co_return verified;
  co_return fail(with_reason(kServerHandshakeFailed, verified.error()));
}

Task<Result<std::vector<std::string>>> LinuxProxyHost::resolve(std::string name) {
  return blocking(loop_, [name = std::move(name)] { return resolve_host(name); }, Lane::kRemote);
}

}  // namespace panal
