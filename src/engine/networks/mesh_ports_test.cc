#include "engine/networks/mesh_ports.h"

#include <doctest/doctest.h>
#include <netinet/in.h>

#include "base/fd.h"

namespace panal {

TEST_CASE("mesh ports: a host process keeps its port through a restart, and loses it when it stays away") {
  Fd server(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t length = sizeof address;
  REQUIRE(::bind(server.get(), reinterpret_cast<sockaddr*>(&address), length) == 0);
  REQUIRE(::listen(server.get(), 1) == 0);
  REQUIRE(::getsockname(server.get(), reinterpret_cast<sockaddr*>(&address), &length) == 0);
  const MeshPorts::Key key{"tcp", ntohs(address.sin_port)};

  int held_count = 0;
  const auto acquire = [&](const PublishedPort&) -> Result<> {
    if (server) return fail(Code::kInternal, "address already in use");
    ++held_count;
    return {};
  };
  MeshPorts ports({acquire, [&](const PublishedPort&) { --held_count; },
                   [](const PublishedPort&) { return false; }, [] { return true; }});
  ports.reconcile({key});
  CHECK(ports.conflict(key) == MeshPorts::Conflict::kLoopbackProcess);
  CHECK(ports.warnings().size() == 1);
  CHECK(!ports.retry(MonoTime{} + 10s));

  server.reset();
  CHECK(!ports.retry(MonoTime{} + 20s));
  CHECK(!ports.retry(MonoTime{} + 21s));
  CHECK(held_count == 0);
  CHECK(ports.retry(MonoTime{} + 30s));
  CHECK(held_count == 2);
  CHECK(ports.warnings().empty());
  ports.reconcile({});
  CHECK(held_count == 0);
}

}  // namespace panal
