// Calls to machines that do not answer.
#include "sys/rpc/grpc_transport.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include "base/text.h"
#include "sys/tls/openssl_crypto.h"

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

namespace {

// A port whose connections nobody takes, so that no handshake comes about.
struct Mute {
  Fd fd{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string address;
  Mute() {
    sockaddr_in at{};
    at.sin_family = AF_INET, at.sin_addr.s_addr = ::htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    REQUIRE(::bind(fd.get(), reinterpret_cast<sockaddr*>(&at), size) == 0);
    REQUIRE(::listen(fd.get(), 8) == 0);
    REQUIRE(::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
    address = "127.0.0.1:" + std::to_string(::ntohs(at.sin_port));
  }
};

KeyPair new_ca() {
  auto ca = make_openssl_crypto()->make_ca("");
  REQUIRE(ca.has_value());
  return *ca;
}

/// `since`: when the certificate was made, from now; it lasts an hour.
void identify(GrpcTransport& transport, const std::string& role = "worker", const KeyPair& from = new_ca(),
              Duration since = 0s) {
  const auto crypto = make_openssl_crypto();
  const auto* ca = &from;
  const auto request = crypto->make_request("");
  REQUIRE(request.has_value());
  const auto certificate = crypto->sign(request->certificate, *ca, "node", role, "cluster",
                                        WallTime(std::chrono::system_clock::now()) + since, 1h);
  REQUIRE(certificate.has_value());
  REQUIRE(transport.set_identity(*certificate, request->key, ca->certificate).has_value());
}

}  // namespace

TEST_CASE("calls share an attempt to connect, and each keeps its own deadline") {
  AsioLoop loop;
  GrpcTransport transport(loop);
  identify(transport);
  Mute mute;
  std::vector<Result<std::string>> replies(3);
  int ended = 0;
  Scope scope;
  const auto call = [&](size_t i, Duration timeout) -> Task<void> {
    replies[i] = co_await transport.call(mute.address, "/panal.None/None", "", timeout);
    if (++ended == 2) {
      mute.fd.reset();  // which resets what has come
      replies[2] = co_await transport.call(mute.address, "/panal.None/None", "", 60s);
      loop.stop();
    }
  };
  for (size_t i = 0; i < 2; ++i) scope.spawn(call(i, 50ms));
  loop.run();
  for (size_t i = 0; i < 2; ++i) {
    REQUIRE(!replies[i]);
    CHECK(replies[i].error().message == "dial tcp " + mute.address + ": i/o timeout");
  }
  REQUIRE(!replies[2]);
  CHECK(replies[2].error().message.find("i/o timeout") == std::string::npos);
}

TEST_CASE("a peer without a certificate may say no more than a request to join takes") {
  AsioLoop loop;
  GrpcTransport server(loop), node(loop);
  identify(server);
  size_t heard = 0;
  const auto hear = [&heard](Peer peer, std::string request) -> Task<Result<std::string>> {
    CHECK(peer.role.empty());
    heard = request.size();
    co_return std::string("heard");
  };
  server.serve("/panal.Test/Open", {""}, hear);
  server.serve("/panal.Test/Nodes", {"worker"}, hear);
  Mute port;  // for a number that is free
  const std::string address = port.address;
  const auto number = static_cast<uint16_t>(parse_int(address.substr(address.find(':') + 1)).value());
  port.fd.reset();
  REQUIRE(server.listen("127.0.0.1", number));
  std::vector<Result<std::string>> replies;
  Scope scope;
  const auto talk = [&]() -> Task<void> {
    for (const size_t size : {size_t{10000}, size_t{100000}})
      replies.push_back(
          co_await node.call_pinned(address, "/panal.Test/Open", std::string(size, 'x'), "", 10s));
    replies.push_back(co_await node.call_pinned(address, "/panal.Test/Nodes", "x", "", 10s));
    server.stop(), node.stop();
    co_await server.join();
    co_await node.join();
    loop.stop();
  };
  scope.spawn(talk());
  loop.run();
  REQUIRE(replies.size() == 3);
  REQUIRE(replies[0]);
  CHECK(*replies[0] == "heard");
  CHECK(!replies[1]);
  CHECK(heard == 10000);
  REQUIRE(!replies[2]);
  CHECK(replies[2].error().message ==
        "a node without a certificate is not allowed to call /panal.Test/Nodes");
}

namespace {

/// A server and a node of one cluster, and a port of the machine for them.
struct Pair {
  explicit Pair(const std::string& server_role) {
    identify(server, server_role, ca);
    identify(node, "worker", ca);
    Mute port;  // for a number that is free
    address = port.address;
    number = static_cast<uint16_t>(parse_int(address.substr(address.find(':') + 1)).value());
    port.fd.reset();
    REQUIRE(server.listen("127.0.0.1", number));
  }
  void run(std::function<Task<void>()> talk) {
    Scope scope;
    const auto all = [&]() -> Task<void> {
      co_await talk();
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
  uint16_t number = 0;
};

struct OneRole final : Roster {
  std::string role = "worker";
  std::string role_of(const Peer&, const std::string&) const override { return role; }
};

}  // namespace

TEST_CASE("a worker at a manager's address hears nothing that is for managers") {
  Pair pair("worker");
  int heard = 0;
  const auto hear = [&heard](Peer, std::string) -> Task<Result<std::string>> {
    ++heard;
    co_return std::string("heard");
  };
  pair.server.serve("/panal.Join/Certificate", {""}, hear);
  pair.server.serve("/panal.Images/Find", {"worker"}, hear);
  const auto pin = make_openssl_crypto()->fingerprint(pair.ca.certificate);
  std::vector<Result<std::string>> replies;
  pair.run([&]() -> Task<void> {
    replies.push_back(co_await pair.node.call(pair.address, "/panal.Join/Certificate", "token", 10s));
    replies.push_back(
        co_await pair.node.call_pinned(pair.address, "/panal.Join/Certificate", "token", *pin, 10s));
    replies.push_back(co_await pair.node.call(pair.address, "/panal.Images/Find", "image", 10s));
  });
  CHECK(!replies[0]);
  REQUIRE(!replies[1]);
  CHECK(replies[1].error().message == pair.address + " is not a manager of the swarm");
  CHECK(replies[2]);
  CHECK(heard == 1);
}

TEST_CASE("a certificate that has ended is worth nothing, but to whose own one has ended, too") {
  struct Case {
    Duration server, node;
    bool heard;
  };
  const Case cases[] = {{0s, 0s, true},
                        {0s, -48h, false},
                        {-48h, 0s, false},
                        {-48h, -48h, true},  // the whole swarm was off
                        {0s, 48h, true}};    // clocks differ
  for (const auto& [server, node, heard] : cases) {
    Pair pair("manager");
    identify(pair.server, "manager", pair.ca, server);
    identify(pair.node, "worker", pair.ca, node);
    pair.server.serve("/panal.Test/Say", {"worker"},
                      [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string("heard"); });
    Result<std::string> reply;
    pair.run(
        [&]() -> Task<void> { reply = co_await pair.node.call(pair.address, "/panal.Test/Say", "x", 10s); });
    CHECK(reply.has_value() == heard);
  }
}

TEST_CASE("a node that is removed loses the connection it has") {
  Pair pair("manager");
  const auto roster = std::make_shared<OneRole>();
  pair.server.follow(roster);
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
    pair.server.look_again();
    auto said = co_await (*stream)->read();
    ended = said ? "" : said.error().message;
  });
  CHECK(ended == "connection lost");
}

TEST_CASE("silent connections do not keep others out") {
  Pair pair("manager");
  pair.server.serve("/panal.Test/Say", {"worker"},
                    [](Peer, std::string) -> Task<Result<std::string>> { co_return std::string("heard"); });
  std::vector<Fd> silent;
  Result<std::string> reply;
  pair.run([&]() -> Task<void> {
    for (int i = 0; i < 300; ++i) {
      auto fd = co_await connect_tcp(pair.loop, "127.0.0.1", pair.number, 5s);
      REQUIRE(fd.has_value());
      silent.push_back(std::move(*fd));
    }
    reply = co_await pair.node.call(pair.address, "/panal.Test/Say", "x", 10s);
  });
  CHECK(reply.has_value());
}

TEST_CASE("what one connection may leave unread is bounded") {
  Pair pair("manager");
  size_t calls = 0;
  Event go_on;
  const auto wait = [&](Peer, RpcStream& stream) -> Task<Result<>> {
    ++calls;
    (void)co_await go_on.wait(pair.loop);
    for (;;) {
      CO_TRY(const auto message, co_await stream.read());
      if (!message) co_return Result<>{};
    }
  };
  pair.server.serve_stream("/panal.Test/Wait", {"worker"}, wait);
  int broken = 0, whole = 0;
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
    go_on.notify(pair.loop);
    for (const auto& stream : streams) {
      const auto end = co_await stream->read();
      ++(end ? whole : broken);
    }
  });
  CHECK(calls == 4);
  CHECK(whole >= 2);
  CHECK(broken >= 1);
}

}  // namespace panal
