// Tests the gRPC transport on the loopback interface: timeouts, authorization and resource limits.
#include "sys/rpc/grpc_transport.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include "base/text.h"
#include "sys/tls/openssl_crypto.h"

#include <doctest/doctest.h>

namespace panal {

namespace {

// A listening port that never accepts, so that no handshake completes.
struct UnacceptedPort {
  Fd fd{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string address;
  UnacceptedPort() {
    sockaddr_in socket_address{};
    socket_address.sin_family = AF_INET;
    socket_address.sin_addr.s_addr = ::htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof socket_address;
    REQUIRE(::bind(fd.get(), reinterpret_cast<sockaddr*>(&socket_address), size) == 0);
    REQUIRE(::listen(fd.get(), 8) == 0);
    REQUIRE(::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&socket_address), &size) == 0);
    address = "127.0.0.1:" + std::to_string(::ntohs(socket_address.sin_port));
  }
};

KeyPair new_ca() {
  auto ca = make_openssl_crypto()->create_ca("");
  REQUIRE(ca.has_value());
  return *ca;
}

// Issues a certificate that is valid for one hour from now plus `issued_offset`.
void set_test_identity(GrpcTransport& transport, const std::string& role = "worker",
                       const KeyPair& root = new_ca(), Duration issued_offset = 0s) {
  const auto crypto = make_openssl_crypto();
  const auto* ca = &root;
  const auto csr = crypto->create_csr("");
  REQUIRE(csr.has_value());
  const auto certificate = crypto->sign(csr->certificate, *ca, "node", role, "cluster",
                                        WallTime(std::chrono::system_clock::now()) + issued_offset, 1h);
  REQUIRE(certificate.has_value());
  REQUIRE(transport.set_identity(*certificate, csr->key, ca->certificate).has_value());
}

}  // namespace

TEST_CASE("calls share a connection attempt, and each keeps its own deadline") {
  AsioLoop loop;
  GrpcTransport transport(loop);
  set_test_identity(transport);
  UnacceptedPort listener;
  std::vector<Result<std::string>> responses(3);
  int ended = 0;
  Scope scope;
  const auto call = [&](size_t i, Duration timeout) -> Task<void> {
    responses[i] = co_await transport.call(listener.address, "/panal.None/None", "", timeout);
    if (++ended == 2) {
      listener.fd.reset();  // Resets the pending connections.
      responses[2] = co_await transport.call(listener.address, "/panal.None/None", "", 60s);
      loop.stop();
    }
  };
  for (size_t i = 0; i < 2; ++i) scope.spawn(call(i, 50ms));
  loop.run();
  for (size_t i = 0; i < 2; ++i) {
    REQUIRE(!responses[i]);
    CHECK(responses[i].error().message == "dial tcp " + listener.address + ": i/o timeout");
  }
  REQUIRE(!responses[2]);
  CHECK(responses[2].error().message.find("i/o timeout") == std::string::npos);
}

TEST_CASE("a peer without a certificate may send only a request of the size of a join") {
  AsioLoop loop;
  GrpcTransport server(loop), node(loop);
  set_test_identity(server);
  size_t received = 0;
  const auto handler = [&received](Peer peer, std::string request) -> Task<Result<std::string>> {
    CHECK(peer.role.empty());
    received = request.size();
    co_return std::string("heard");
  };
  server.serve("/panal.Test/Open", {""}, handler);
  server.serve("/panal.Test/Nodes", {"worker"}, handler);
  UnacceptedPort port;  // Reserves a free port number.
  const std::string address = port.address;
  const auto port_number = static_cast<uint16_t>(parse_int(address.substr(address.find(':') + 1)).value());
  port.fd.reset();
  REQUIRE(server.listen("127.0.0.1", port_number));
  std::vector<Result<std::string>> responses;
  Scope scope;
  const auto body = [&]() -> Task<void> {
    for (const size_t size : {size_t{10000}, size_t{100000}})
      responses.push_back(
          co_await node.call_pinned(address, "/panal.Test/Open", std::string(size, 'x'), "", 10s));
    responses.push_back(co_await node.call_pinned(address, "/panal.Test/Nodes", "x", "", 10s));
    server.stop();
    node.stop();
    co_await server.join();
    co_await node.join();
    loop.stop();
  };
  scope.spawn(body());
  loop.run();
  REQUIRE(responses.size() == 3);
  REQUIRE(responses[0]);
  CHECK(*responses[0] == "heard");
  CHECK(!responses[1]);
  CHECK(received == 10000);
  REQUIRE(!responses[2]);
  CHECK(responses[2].error().message ==
        "a node without a certificate is not allowed to call /panal.Test/Nodes");
}

namespace {

// A server and a client of the same cluster.
struct TransportPair {
  explicit TransportPair(const std::string& server_role) {
    set_test_identity(server, server_role, ca);
    set_test_identity(node, "worker", ca);
    UnacceptedPort port;  // Reserves a free port number.
    address = port.address;
    port_number = static_cast<uint16_t>(parse_int(address.substr(address.find(':') + 1)).value());
    port.fd.reset();
    REQUIRE(server.listen("127.0.0.1", port_number));
  }
  void run(std::function<Task<void>()> body) {
    Scope scope;
    const auto all = [&]() -> Task<void> {
      co_await body();
      server.stop();
      node.stop();
      co_await server.join();
      co_await node.join();
      loop.stop();
    };
    scope.spawn(all());
    loop.run();
  }
  AsioLoop loop;
  const KeyPair ca = new_ca();
  GrpcTransport server{loop}, node{loop};
  std::string address;
  uint16_t port_number = 0;
};

struct FixedRoster final : Roster {
  std::string role = "worker";
  std::string role_of(const Peer&, const std::string&) const override { return role; }
};

}  // namespace

TEST_CASE("a worker at a manager's address receives no request for managers") {
  TransportPair pair("worker");
  int received = 0;
  const auto handler = [&received](Peer, std::string) -> Task<Result<std::string>> {
    ++received;
    co_return std::string("heard");
  };
  pair.server.serve("/panal.Join/Certificate", {""}, handler);
  pair.server.serve("/panal.Images/Find", {"worker"}, handler);
  const auto pin = make_openssl_crypto()->fingerprint(pair.ca.certificate);
  std::vector<Result<std::string>> responses;
  pair.run([&]() -> Task<void> {
    responses.push_back(co_await pair.node.call(pair.address, "/panal.Join/Certificate", "token", 10s));
    responses.push_back(
        co_await pair.node.call_pinned(pair.address, "/panal.Join/Certificate", "token", *pin, 10s));
    responses.push_back(co_await pair.node.call(pair.address, "/panal.Images/Find", "image", 10s));
  });
  CHECK(!responses[0]);
  REQUIRE(!responses[1]);
  CHECK(responses[1].error().message == pair.address + " is not a manager of the swarm");
  CHECK(responses[2]);
  CHECK(received == 1);
}

TEST_CASE("an expired certificate is accepted only by a peer whose own has expired") {
  struct Case {
    Duration server, node;
    bool received;
  };
  const Case cases[] = {{0s, 0s, true},
                        {0s, -48h, false},
                        {-48h, 0s, false},
                        {-48h, -48h, true},  // The whole swarm was down.
                        {0s, 48h, true}};    // The clocks differ.
  for (const auto& [server, node, received] : cases) {
    TransportPair pair("manager");
    set_test_identity(pair.server, "manager", pair.ca, server);
    set_test_identity(pair.node, "worker", pair.ca, node);
    pair.server.serve("/panal.Test/Say", {"worker"},
                      [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string("heard"); });
    Result<std::string> response;
    pair.run([&]() -> Task<void> {
      response = co_await pair.node.call(pair.address, "/panal.Test/Say", "x", 10s);
    });
    CHECK(response.has_value() == received);
  }
}

TEST_CASE("a removed node loses its open connection") {
  TransportPair pair("manager");
  const auto roster = std::make_shared<FixedRoster>();
  pair.server.set_roster(roster);
  pair.server.serve_stream("/panal.Test/Session", {"worker"}, [](Peer, RpcStream& stream) -> Task<Result<>> {
    while (true) {
      CO_TRYV(co_await stream.read());
      CO_TRYV(co_await stream.write("welcome"));
    }
  });
  std::string ended;
  pair.run([&]() -> Task<void> {
    auto stream = co_await pair.node.open(pair.address, "/panal.Test/Session");
    (void)co_await (*stream)->write("hello");
    (void)co_await (*stream)->read();
    roster->role = "";
    pair.server.recheck_peers();
    auto response = co_await (*stream)->read();
    ended = response ? "" : response.error().message;
  });
  CHECK(ended == "connection lost");
}

TEST_CASE("idle connections do not block other clients") {
  TransportPair pair("manager");
  pair.server.serve("/panal.Test/Say", {"worker"},
                    [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string("heard"); });
  std::vector<Fd> idle;
  Result<std::string> response;
  pair.run([&]() -> Task<void> {
    for (int i = 0; i < 300; ++i) {
      auto fd = co_await connect_tcp(pair.loop, "127.0.0.1", pair.port_number, 5s);
      REQUIRE(fd.has_value());
      idle.push_back(std::move(*fd));
    }
    response = co_await pair.node.call(pair.address, "/panal.Test/Say", "x", 10s);
  });
  CHECK(response.has_value());
}

TEST_CASE("the unread data of one connection is bounded") {
  TransportPair pair("manager");
  size_t calls = 0;
  Event resume;
  const auto wait = [&](Peer, RpcStream& stream) -> Task<Result<>> {
    ++calls;
    (void)co_await resume.wait(pair.loop);
    for (;;) {
      CO_TRY(const auto message, co_await stream.read());
      if (!message) co_return Result<>{};
    }
  };
  pair.server.serve_stream("/panal.Test/Wait", {"worker"}, wait);
  int broken = 0, completed = 0;
  pair.run([&]() -> Task<void> {
    std::vector<std::unique_ptr<RpcStream>> streams;
    for (int i = 0; i < 4; ++i) {
      auto stream = co_await pair.node.open(pair.address, "/panal.Test/Wait");
      REQUIRE(stream.has_value());
      (void)co_await (*stream)->write(std::string(12 << 20, 'x'));
      (*stream)->finish();
      streams.push_back(std::move(*stream));
    }
    co_await pair.loop.sleep(1s);
    resume.notify(pair.loop);
    for (const auto& stream : streams) {
      const auto end = co_await stream->read();
      ++(end ? completed : broken);
    }
  });
  CHECK(calls == 4);
  CHECK(completed >= 2);
  CHECK(broken >= 1);
}

}  // namespace panal
