#include "sys/tls/tls_stream.h"

#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>

namespace panal {
namespace {

std::pair<Fd, Fd> small_socket_pair() {
  std::array<int, 2> fds{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds.data()) == 0);
  const int size_bytes = 4096;
  REQUIRE(::setsockopt(fds[0], SOL_SOCKET, SO_SNDBUF, &size_bytes, sizeof size_bytes) == 0);
  return {Fd(fds[0]), Fd(fds[1])};
}

// Starts several writes at once, which exceed the socket's buffer, and only then reads.
Task<void> check_overlapping_writes(Stream& sender, Stream& receiver) {
  const std::array messages = {std::string(100'000, 'a'), std::string(10, 'b'), std::string(30'000, 'c')};
  const auto write = [&sender](std::string_view message) -> Task<void> {
    const auto written = co_await sender.write(message);
    CHECK(written);
  };
  const auto write_all_and_close = [&]() -> Task<void> {
    Scope writers;
    for (const std::string& message : messages) writers.spawn(write(message));
    co_await writers.join();
    sender.close();
  };
  Scope scope;
  scope.spawn(write_all_and_close());
  std::string received;
  std::array<char, 4096> buffer{};
  while (const size_t size = (co_await receiver.read(buffer)).value_or(0))
    received.append(buffer.data(), size);
  co_await scope.join();
  CHECK((received == messages[0] + messages[1] + messages[2]));
}

// Allows a cipher that needs no certificate.
TlsContext context_without_certificate() {
  const TlsContext context = make_anonymous_context().value();
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_max_proto_version(context.get(), TLS1_2_VERSION);
  REQUIRE(SSL_CTX_set_cipher_list(context.get(), "aNULL:@SECLEVEL=0") == 1);
  return context;
}

}  // namespace

TEST_CASE("overlapping writes to a socket arrive whole and in order") {
  AsioLoop loop;
  auto [first, second] = small_socket_pair();
  FdStream sender(loop, std::move(first)), receiver(loop, std::move(second));
  const auto run = [&]() -> Task<void> {
    co_await check_overlapping_writes(sender, receiver);
    loop.stop();
  };
  Scope scope;
  scope.spawn(run());
  loop.run();
}

TEST_CASE("overlapping writes over TLS arrive whole and in order") {
  AsioLoop loop;
  auto [first, second] = small_socket_pair();
  const TlsContext context = context_without_certificate();
  TlsStream sender(loop, std::move(first), context, TlsStream::Side::kServer);
  TlsStream receiver(loop, std::move(second), context, TlsStream::Side::kClient);
  const auto shake_hands = [](TlsStream& stream) -> Task<void> {
    const auto done = co_await stream.handshake(60s);
    CHECK(done);
  };
  const auto run = [&]() -> Task<void> {
    Scope handshakes;
    handshakes.spawn(shake_hands(sender));
    handshakes.spawn(shake_hands(receiver));
    co_await handshakes.join();
    co_await check_overlapping_writes(sender, receiver);
    loop.stop();
  };
  Scope scope;
  scope.spawn(run());
  loop.run();
}

}  // namespace panal
