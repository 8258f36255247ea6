#include "sys/tunnel/wireguard_go.h"

#include <sys/socket.h>

#include <array>
#include <csignal>
#include <filesystem>

#include "base/text.h"
#include "sys/loop/async_fd.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/process/find_program.h"
#include "sys/process/spawn.h"
#include "sys/tls/sha256_digest.h"
#include "sys/tunnel/uapi.h"

namespace panal {

static constexpr const char* kProgram = "wireguard-go";
static constexpr Duration kTimeout = 10s;
static constexpr Duration kExitTimeout = 2s;  // Before the process is killed.
static constexpr Duration kPollInterval = 10ms;
static constexpr size_t kMaxResponseBytes = 64 << 20;

// wireguard-go names its socket after the device, in a fixed directory that several daemons on one machine
// may share. The name is therefore derived from the sandbox's path. It has the maximum of 15 characters.
WireguardGo::WireguardGo(AsioLoop& loop, std::string sandbox)
    : loop_(loop),
      sandbox_(std::move(sandbox)),
      host_name_("panal-w" + sha256_hex(sandbox_).substr(0, 8)),
      socket_path_("/var/run/wireguard/" + host_name_ + ".sock") {}

bool WireguardGo::is_available() { return !find_program(kProgram).empty(); }

// ---- The process

// Starts wireguard-go in the host's namespace. The program returns once it has created the device and the
// socket, and leaves a child running. The environment is cleared, because the child would hold the output
// pipes open if LOG_LEVEL were set. PANAL_TUNNEL_SANDBOX distinguishes the processes of several nodes.
Task<Result<>> WireguardGo::start_process() {
  std::vector<std::string> argv = {"env",
                                   "--ignore-environment",
                                   "--chdir=/",
                                   "PANAL_TUNNEL_SANDBOX=" + sandbox_,
                                   find_program(kProgram),
                                   host_name_};
  CO_TRY(const auto output, co_await run_program(loop_, std::move(argv), /*input=*/"", kTimeout));
  if (output.status == 0) co_return Result<>{};
  // It logs its errors to standard output.
  const std::string_view message = trim(output.out.empty() ? output.err : output.out);
  co_return fail(Code::kInternal, "failed to start wireguard-go: " + std::string(message));
}

// The process binds a UDP port when it notices that its device is up.
Task<Result<>> WireguardGo::wait_until_up() {
  const MonoTime deadline = loop_.now() + kTimeout;
  while (loop_.now() < deadline) {
    CO_TRY(const WireguardState state, co_await read());
    if (state.port != 0) co_return Result<>{};
    co_await loop_.sleep(kPollInterval);
  }
  co_return fail(Code::kTimeout, "wireguard-go did not open its UDP socket");
}

// The process looks its device up by name at startup, so the device moves only after the first response. It
// is set up on the host, because the process polls a device in another namespace only once a second.
Task<Result<>> WireguardGo::create() {
  CO_TRYV(co_await start_process());
  CO_TRYV(co_await read());
  auto set_up = [name = host_name_]() -> Result<> {
    TRYV(ipv6_sysctl(name, "disable_ipv6", "1"));
    TRY(auto rtnl, Rtnl::open());
    return rtnl.set_up(name);
  };
  CO_TRYV(co_await blocking(loop_, set_up));
  CO_TRYV(co_await wait_until_up());
  auto move = [name = host_name_, sandbox = sandbox_] { return move_into_sandbox(name, sandbox); };
  co_return co_await blocking(loop_, move);
}

// Returns the PID of the wireguard-go process that was started for this device in this network namespace. The
// socket's peer credentials would name its parent, which has exited. It blocks.
static std::optional<int> find_process(const std::string& device) {
  const std::string command_line_end = std::string("/") + kProgram + '\0' + device + '\0';
  for (const std::string& name : list_dir_or_empty("/proc")) {
    const auto pid = parse_int(name);
    const std::string proc = "/proc/" + name;
    std::error_code ignored;
    if (pid && read_file(proc + "/cmdline").value_or("").ends_with(command_line_end) &&
        std::filesystem::equivalent(proc + "/ns/net", "/proc/thread-self/ns/net", ignored))
      return static_cast<int>(*pid);
  }
  return std::nullopt;
}

Task<Result<>> WireguardGo::remove() {
  // The watch connects to the socket, so it must be opened before the socket is unlinked. Removing the socket
  // and the device makes the process exit.
  Fd watch = watch_exit();
  auto work = [name = host_name_, sandbox = sandbox_, socket = socket_path_] {
    ::unlink(socket.c_str());
    return remove_tunnel_interface(name, sandbox);
  };
  CO_TRYV(co_await blocking(loop_, work));
  if (watch) {
    AsyncFd exit(loop_, std::move(watch));
    if (co_await exit.readable(kExitTimeout) == AsyncFd::Ready::kYes) co_return Result<>{};
  }

  // A hung process would keep the UDP port from every later one.
  auto find = [name = host_name_] { return find_process(name); };
  const std::optional<int> pid = co_await blocking(loop_, find);
  if (!pid) co_return Result<>{};
  ::kill(*pid, SIGKILL);
  co_return co_await wait_pid(loop_, *pid, kTimeout);
}

// The process never writes to a connection without a request, and closes it only by exiting.
Fd WireguardGo::watch_exit() {
  auto connection = connect_unix(socket_path_, SOCK_STREAM | SOCK_NONBLOCK);
  return connection ? std::move(*connection) : Fd();
}

// ---- Requests

static Task<Result<std::string>> send_and_receive(FdStream& stream, std::string request) {
  CO_TRYV(co_await stream.write(request));
  std::string response;
  std::array<char, 16 << 10> chunk{};
  while (!uapi::is_complete(response) && response.size() < kMaxResponseBytes) {
    CO_TRY(const size_t size, co_await stream.read(chunk));
    if (size == 0) break;
    response.append(chunk.data(), size);
  }
  co_return response;
}

// Sends one request on a new connection to the control socket, and returns the parsed response.
Task<Result<WireguardState>> WireguardGo::exchange(std::string request) {
  auto connection = connect_unix(socket_path_, SOCK_STREAM | SOCK_NONBLOCK);
  if (!connection) co_return fail(wrap(kProgram, connection.error()));
  FdStream stream(loop_, std::move(*connection));
  const TimerId timer = loop_.call_after(kTimeout, [&stream] { stream.close(); });
  const auto response = co_await send_and_receive(stream, std::move(request));
  // Only the timer closes the stream.
  if (stream.fd().is_closed()) co_return fail(Code::kTimeout, "wireguard-go does not respond");
  loop_.cancel(timer);

  if (!response) co_return fail(wrap(kProgram, response.error()));
  auto state = uapi::parse_response(*response, loop_.wall_now());
  if (!state) co_return fail(wrap(kProgram, state.error()));
  co_return state;
}

// Sends a request that changes the configuration. `request` holds an error if it could not be encoded.
Task<Result<>> WireguardGo::change(Result<std::string> request) {
  if (!request) co_return fail(request.error());
  CO_TRYV(co_await exchange(std::move(*request)));
  co_return Result<>{};
}

Task<Result<WireguardState>> WireguardGo::read() { return exchange(std::string(uapi::kGetRequest)); }

Task<Result<>> WireguardGo::set_private_key(std::string private_key) {
  return change(uapi::private_key_request(private_key));
}

Task<Result<>> WireguardGo::set_port(uint16_t port) { return change(uapi::port_request(port)); }

Task<Result<>> WireguardGo::edit_peers(TunnelPeerEdits edits) { return change(uapi::peers_request(edits)); }

}  // namespace panal
