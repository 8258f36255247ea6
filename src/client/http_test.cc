#include "client/http.h"

#include <sys/socket.h>

namespace panal::client {

TEST_CASE("client: a daemon that falls silent causes a timeout") {
  for (const std::string_view sent : {"", "HTTP/1.1 200 OK\r\n\r\npartial"}) {
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
    Fd own(ends[0]);
    const Fd peer(ends[1]);
    REQUIRE(set_socket_timeout(own, 1ms).has_value());
    REQUIRE(write_all(peer.get(), sent).has_value());
    const auto response = read_response({std::move(own)}, {"POST", "/swarm/unlock"});
    REQUIRE(!response.has_value());
    CHECK(response.error().code == Code::kTimeout);
  }
}

}  // namespace panal::client
