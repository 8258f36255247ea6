// Runs three tunnels on the loopback address, with the kernel module if there is one and otherwise with
// wireguard-go. They change the namespaces that they run in, so test/tunnel-device starts them in
// a test host.
#include "sys/network/linux_tunnel.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>

#include "network/tunnel_address.h"
#include "sys/loop/loop_context.h"

namespace panal {
namespace {

constexpr Duration kPatience = 30s;
// How long a packet that must be dropped gets to arrive.
constexpr Duration kDropWait = 200ms;

struct TunnelNode {
  TunnelNode(AsioLoop& loop, Scope& scope, uint32_t node_index)
      : index(node_index),
        firewall(loop, scope, dir, {}),
        sandbox(loop, dir),
        tunnel(loop, scope, firewall, sandbox) {
    CHECK(make_dirs(dir).has_value());
    firewall.stop();
  }
  TunnelOptions options() const { return {keys.private_key, address, port}; }
  // This node as a peer that is allowed its link address and `allowed`.
  TunnelPeer peer(std::vector<std::string> allowed) const {
    allowed.push_back(link_address(index) + "/32");
    return {keys.public_key, address, HostPort{"127.0.0.1", port}.text(), allowed};
  }

  const uint32_t index;
  const std::string dir = "/run/tunnel-test/" + std::to_string(index), address = tunnel_address(index);
  const uint16_t port = static_cast<uint16_t>(10000 + index % 1000);
  TunnelKeys keys = generate_tunnel_keys().value();
  firewall::HostFirewall firewall;
  TunnelSandbox sandbox;
  LinuxTunnel tunnel;
};

// `a` and `b` reach each other through `relay`.
class TunnelTrio {
 public:
  TunnelTrio() {
    for (TunnelNode* node : {&relay, &a, &b}) must(node->tunnel.open(node->options()));
    must(relay.tunnel.set_forwarding(TunnelForwarding::kOn));
    must(relay.tunnel.update_peers({a.peer({a.address + "/32"}), b.peer({b.address + "/32"})}, {}));
    for (TunnelNode* node : {&a, &b}) {
      must(node->tunnel.update_peers({relay.peer({kTunnelSubnet})}, {}));
      CHECK(reaches(*node, relay.address));
    }
  }
  ~TunnelTrio() {  // NOLINT(bugprone-exception-escape): a failed cleanup should end the test program.
    for (TunnelNode* node : {&relay, &a, &b}) must(node->tunnel.close());
    run(join());
  }

  // Runs the loop until the task has finished.
  template <class T>
  T run(Task<T> task) {
    std::optional<T> result;
    Scope own;
    own.spawn(finish(std::move(task), result));
    loop.run();
    context_of(loop).io.restart();
    return std::move(result).value();
  }
  template <class T>
  void must(Task<Result<T>> task) {
    const Result<T> result = run(std::move(task));
    CHECK_MESSAGE(result.has_value(), (result ? "" : result.error().message));
  }

  bool is_answered(TunnelNode& from, EchoRequest request, Duration timeout) {
    return run(from.tunnel.echo({std::move(request)}, timeout)).value().at(0).has_value();
  }
  bool reaches(TunnelNode& from, const std::string& address) {
    for (const MonoTime deadline = loop.now() + kPatience; loop.now() < deadline;)
      if (is_answered(from, {address}, 1s)) return true;
    return false;
  }
  TunnelPeerStatus status(TunnelNode& node, const TunnelNode& peer) {
    const auto peers = run(node.tunnel.peers()).value();
    const auto found = std::ranges::find(peers, peer.keys.public_key, &TunnelPeerStatus::public_key);
    return found == peers.end() ? TunnelPeerStatus{} : *found;
  }
  void connect_directly() {
    must(a.tunnel.update_peers({b.peer({b.address + "/32"})}, {}));
    must(b.tunnel.update_peers({a.peer({a.address + "/32"})}, {}));
    CHECK(reaches(a, b.address));
  }
  // Returns the source of a datagram from `a` to `b`, or an empty string if it does not arrive.
  std::string send_datagram(uint16_t port, Duration timeout) {
    const auto sender = a.tunnel.open_socket(0).value();
    const auto receiver = b.tunnel.open_socket(port).value();
    (void)sender->send({b.address, port}, "hello");  // The sender's filter may reject it.
    const TimerId timer = loop.call_after(timeout, [&] { receiver->close(); });
    const auto received = run(receiver->receive());
    loop.cancel(timer);
    return received && received->payload == "hello" ? received->source.host : "";
  }

  AsioLoop loop;
  Scope scope;
  TunnelNode relay{loop, scope, 1}, a{loop, scope, 2}, b{loop, scope, 65535};

 private:
  template <class T>
  Task<void> finish(Task<T> task, std::optional<T>& result) {
    co_await loop.yield();  // stop() has an effect only once the loop runs.
    result.emplace(co_await std::move(task));
    loop.stop();
  }
  Task<bool> join() {
    co_await scope.join();
    co_return true;
  }

  // Without outstanding work, Asio would stop the loop between two calls of run().
  const asio::executor_work_guard<asio::io_context::executor_type> work_ =
      asio::make_work_guard(context_of(loop).io);
};

}  // namespace

TEST_SUITE_BEGIN("tunnel device" * doctest::skip());

TEST_CASE_FIXTURE(TunnelTrio, "a relay forwards between its peers until they have a direct path") {
  const bool has_module = exists("/sys/module/wireguard");
  CHECK((run(a.tunnel.implementation()).value() == TunnelImplementation::kKernel) == has_module);
  CHECK(reaches(a, b.address));
  CHECK(send_datagram(5000, kPatience) == a.address);
  CHECK_FALSE(is_answered(a, {link_address(b.index)}, kDropWait));
  must(relay.tunnel.set_forwarding(TunnelForwarding::kOff));
  CHECK_FALSE(is_answered(a, {b.address}, kDropWait));

  connect_directly();
  CHECK(reaches(a, link_address(b.index)));
  const TunnelPeerStatus direct = status(a, b);
  CHECK(direct.endpoint == b.peer({}).endpoint);
  CHECK(direct.handshake_age.value_or(24h) < 10min);
  CHECK(direct.sent_bytes > 0);
  CHECK(direct.received_bytes > 0);

  must(a.tunnel.update_peers({b.peer({})}, {}));
  CHECK(status(a, b).allowed == b.peer({}).allowed);
  CHECK(run(a.tunnel.peers()).value().size() == 2);
  CHECK_FALSE(is_answered(a, {b.address}, kDropWait));
}

TEST_CASE_FIXTURE(TunnelTrio, "peers with many prefixes and IPv6 endpoints are read back") {
  TunnelPeer peer = b.peer({});
  peer.endpoint = "[::1]:9";
  peer.keepalive = 25s;
  for (uint32_t index = 1000; index < 3000; ++index) peer.allowed.push_back(tunnel_address(index) + "/32");
  must(a.tunnel.update_peers({peer}, {}));
  const TunnelPeerStatus read = status(a, b);
  CHECK(std::ranges::is_permutation(read.allowed, peer.allowed));
  CHECK(read.endpoint == peer.endpoint);
  CHECK(read.keepalive == 25s);
  CHECK_FALSE(read.handshake_age.has_value());

  peer.endpoint += "\nremove=true";
  CHECK_FALSE(run(a.tunnel.update_peers({peer}, {})).has_value());
  must(a.tunnel.update_peers({}, {peer.public_key}));
  CHECK(run(a.tunnel.peers()).value().size() == 1);
}

TEST_CASE_FIXTURE(TunnelTrio, "echo requests are padded and ignore the MTU of the route") {
  must(a.tunnel.set_path_mtu(relay.address, 1000));
  const uint64_t sent_before = status(a, relay).sent_bytes;
  CHECK(is_answered(a, {relay.address, kTunnelMtu}, kPatience));
  CHECK(status(a, relay).sent_bytes - sent_before >= kTunnelMtu);
  must(a.tunnel.set_path_mtu(relay.address, kTunnelMtu));
  CHECK_FALSE(run(a.tunnel.repair()).value());
}

TEST_CASE_FIXTURE(TunnelTrio, "the next daemon adopts the device with its sessions") {
  const TunnelPeerStatus before = status(a, relay);
  a.tunnel.stop();
  TunnelNode next(loop, scope, a.index);
  next.keys = a.keys;
  must(next.tunnel.open(next.options()));
  CHECK(status(next, relay).received_bytes >= before.received_bytes);
  CHECK(status(next, relay).handshake_age.has_value());
  CHECK(reaches(next, b.address));
  must(next.tunnel.close());
}

TEST_CASE_FIXTURE(TunnelTrio, "a removed device is restored with its peers") {
  must(blocking(loop, [this] { return remove_tunnel_interface("none", relay.sandbox.path()); }));
  must(relay.tunnel.repair());
  CHECK(reaches(a, b.address));
}

TEST_CASE_FIXTURE(TunnelTrio, "a hung wireguard-go is killed, which frees its port") {
  if (run(b.tunnel.implementation()).value() == TunnelImplementation::kKernel) return;
  const std::string environment = "PANAL_TUNNEL_SANDBOX=" + b.sandbox.path() + '\0';
  int stopped = 0;
  for (const std::string& pid : list_dir_or_empty("/proc"))
    if (read_file("/proc/" + pid + "/environ").value_or("").contains(environment))
      stopped += ::kill(std::stoi(pid), SIGSTOP) == 0 ? 1 : 0;
  CHECK(stopped == 1);
  must(b.tunnel.close());
  must(b.tunnel.open(b.options()));
}

TEST_CASE_FIXTURE(TunnelTrio, "a port that is in use is reported, and leaves no device") {
  must(b.tunnel.close());
  CHECK_FALSE(exists(b.sandbox.path()));
  const auto opened = run(b.tunnel.open({b.keys.private_key, b.address, a.port}));
  CHECK((!opened && opened.error().message.contains("address already in use")));
  CHECK_FALSE(run(b.sandbox.find_device()).value().has_value());
  must(b.tunnel.open(b.options()));
}

TEST_CASE_FIXTURE(TunnelTrio, "an encrypted network passes only its own nodes and relays") {
  constexpr uint16_t kPort = kFirstEncryptedPort;
  const auto set_members = [&](TunnelNode& node, const std::vector<std::string>& members) {
    OverlayEncryption encryption{.port = kPort};
    for (const std::string& address : members) encryption.peers.push_back({address});
    must(node.tunnel.restrict_network(encryption));
  };
  set_members(a, {b.address});
  CHECK(send_datagram(kPort, kDropWait).empty());
  set_members(a, {b.address, relay.address});
  set_members(b, {a.address});
  CHECK(send_datagram(kPort, kDropWait).empty());
  set_members(b, {a.address, relay.address});
  CHECK(send_datagram(kPort, kPatience) == a.address);

  set_members(a, {b.address});
  set_members(b, {a.address});
  connect_directly();
  CHECK(send_datagram(kPort, kPatience) == a.address);
  must(b.tunnel.forget_network(kPort));
  CHECK(send_datagram(kPort, kDropWait).empty());
}

TEST_SUITE_END();

}  // namespace panal
