// Tests LAN discovery with real certificates. The test carries each datagram from one node to another.
#include "node/lan_discovery.h"

#include "network/discovery_packet.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/posix_files.h"
#include "sys/loop/asio_loop.h"
#include "sys/rpc/grpc_transport.h"
#include "sys/tls/openssl_crypto.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

struct CountingEntropy final : Entropy {
  char next = 0;
  std::string bytes(size_t count) override { return std::string(count, ++next); }
};

// The datagrams of one node.
struct Wire {
  std::vector<std::string> sent;
  std::optional<std::string> incoming;
  bool is_closed = false;
  Event changed;
};

struct FakeSocket final : MulticastSocket {
  FakeSocket(Loop& loop, Wire& wire) : loop(loop), wire(wire) {}
  Result<> send(const HostPort&, std::string_view payload) override {
    multicast(payload);
    return {};
  }
  void multicast(std::string_view payload) override { wire.sent.emplace_back(payload); }
  void join_group() override {}
  Task<Result<Datagram>> receive() override {
    while (!wire.incoming && !wire.is_closed) (void)co_await wire.changed.wait(loop);
    co_return Datagram{{"192.0.2.9", kPeerPort}, std::exchange(wire.incoming, std::nullopt).value_or("")};
  }
  void close() override {
    wire.is_closed = true;
    wire.changed.notify(loop);
  }
  Loop& loop;
  Wire& wire;
};

// Runs posted callbacks only when the test asks for it.
struct QueueLoop final : Loop {
  MonoTime time{1h};
  std::deque<std::function<void()>> queue;
  MonoTime now() const override { return time; }
  WallTime wall_now() const override { return {}; }
  void post(std::function<void()> fn) override { queue.push_back(std::move(fn)); }
  TimerId call_at(MonoTime, std::function<void()>) override { return 0; }
  void cancel(TimerId) override {}
  void offload(std::function<void()>, std::function<void()>, Lane) override {}
  void run() {
    for (; !queue.empty(); queue.pop_front()) queue.front()();
  }
};

struct TestNode final : HostNetwork {
  TestNode(const KeyPair& ca, const std::string& id, const std::string& role,
           WallTime issued = WallTime(1'800'000'000s)) {
    Membership member;
    member.node_id = id;
    member.cluster_id = "swarm";
    identity.observe(membership::Loaded{member});
    const KeyPair csr = crypto->create_csr("").value();
    const std::string certificate = crypto->sign(csr.certificate, ca, id, role, "swarm", issued, 1h).value();
    REQUIRE(identity.use_credentials({certificate, csr.key, ca.certificate}).has_value());
    REQUIRE(discovery.open().has_value());
    loop.run();
  }
  ~TestNode() override {
    discovery.close();
    loop.run();
  }

  Result<std::vector<InterfaceAddress>> addresses() override { return {}; }
  std::string source_address(const std::string&) override { return ""; }
  void watch(std::function<void()>) override {}
  Task<Result<std::vector<std::string>>> resolve(std::string) override {
    co_return std::vector<std::string>{};
  }
  Result<std::unique_ptr<MulticastSocket>> open_multicast(uint16_t) override {
    return std::make_unique<FakeSocket>(loop, wire);
  }

  std::string query() {
    discovery.query();
    return std::exchange(wire.sent, {}).at(0);
  }
  // Returns the node's reply, or an empty string.
  std::string receive(std::string datagram) {
    wire.incoming = std::move(datagram);
    wire.changed.notify(loop);
    loop.run();
    return wire.sent.empty() ? "" : std::exchange(wire.sent, {}).at(0);
  }

  QueueLoop loop;
  CountingEntropy entropy;
  Wire wire;
  std::vector<std::string> found;
  std::shared_ptr<Crypto> crypto = make_openssl_crypto();
  // The identity needs these, but nothing uses them.
  AsioLoop asio;
  GrpcTransport transport{asio};
  std::shared_ptr<DurableFiles> files = make_posix_files();
  std::unique_ptr<Vault> vault = open_vault("/nonexistent");
  NodeIdentity identity{{*crypto, transport, *files, *vault, ""}};
  Scope background;
  LanDiscovery discovery{{loop, entropy, *crypto, *this, identity, background, kPeerPort,
                          [] { return std::optional<std::string>("here"); },
                          [this](const LanDiscovery::Response& response) {
                            found.push_back(response.node_id + " " + response.role + " " + response.payload);
                          }}};
};

KeyPair new_ca() { return make_openssl_crypto()->create_ca("").value(); }

using Found = std::vector<std::string>;

}  // namespace

TEST_CASE("a discovery response counts once, and only for a recent query") {
  const KeyPair ca = new_ca();
  TestNode worker(ca, "w", "worker"), manager(ca, "m", "manager");
  const std::string response = manager.receive(worker.query());
  worker.receive(response);
  worker.receive(response);
  CHECK(worker.found == Found{"m manager here"});

  const std::string late = manager.receive(worker.query());
  worker.loop.time += 6s;
  worker.receive(late);
  worker.query();
  worker.receive(response);
  CHECK(worker.found.size() == 1);
}

TEST_CASE("discovery ignores another CA and changed datagrams, but not an expired certificate") {
  const KeyPair ca = new_ca();
  TestNode worker(ca, "w", "worker", WallTime(1'000'000'000s)), manager(ca, "m", "manager");
  TestNode stranger(new_ca(), "x", "manager");
  CHECK(manager.receive(stranger.query()).empty());

  const std::string response = manager.receive(worker.query());
  DiscoveryPacket changed = decode_discovery_packet(response).value();
  changed.payload = "elsewhere";
  worker.receive(encode(changed));
  changed.certificate = stranger.identity.credentials().certificate;
  changed.signature =
      stranger.crypto->sign_message(stranger.identity.credentials().key, signed_part(changed)).value();
  worker.receive(encode(changed));
  for (size_t size = 0; size < response.size(); ++size) worker.receive(response.substr(0, size));
  worker.receive(response + "x");
  CHECK(worker.found.empty());
  worker.receive(response);
  CHECK(worker.found.size() == 1);
}

TEST_CASE("a node verifies a limited number of discovery datagrams each second") {
  const KeyPair ca = new_ca();
  TestNode worker(ca, "w", "worker"), manager(ca, "m", "manager");
  const std::string query = worker.query();
  int responses = 0;
  for (int i = 0; i < 60; ++i) responses += !manager.receive(query).empty();
  CHECK(responses == 50);
  manager.loop.time += 1s;
  CHECK(!manager.receive(query).empty());
}

}  // namespace panal
