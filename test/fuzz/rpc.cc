// Fuzzes gRPC frames from an untrusted peer. No stream may remain blocked after the connection closes. The
// first byte selects the local role, the number of streams and the chunk size.
#include "fuzz_stream.h"
#include "sys/rpc/h2.h"

using namespace panal;

namespace {

Task<void> echo_messages(std::shared_ptr<H2Connection> connection, std::shared_ptr<H2Stream> stream,
                         bool is_server) {
  if (is_server) connection->start_response(*stream);
  for (;;) {
    auto message = co_await connection->read(stream);
    if (!message || !*message) break;
    MUST((*message)->size() <= H2Limits{}.message_bytes);
    if (!co_await connection->write(stream, std::move(**message))) break;
  }
  if (is_server)
    connection->reply(*stream, {});
  else
    connection->cancel(*stream);
}

Task<void> run_session(AsioLoop& loop, std::string_view text, uint8_t mode) {
  const bool is_server = mode & 1;
  // Supply the connection preface, so that the fuzzer need not discover it.
  std::string input = is_server ? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" : "";
  input.append(std::string_view("\0\0\0\4\0\0\0\0\0", 9)).append(text);
  auto stream = std::make_shared<FuzzStream>(loop, std::move(input), mode & 2 ? 7 : 16384);
  auto connection = std::make_shared<H2Connection>(
      loop, stream, is_server ? H2Connection::Side::kServer : H2Connection::Side::kClient);
  Scope scope;
  connection->on_stream = [&, c = connection.get()](std::shared_ptr<H2Stream> s) {
    scope.spawn([](AsioLoop& l, std::shared_ptr<H2Connection> k, std::shared_ptr<H2Stream> t) -> Task<void> {
      co_await l.yield();
      co_await echo_messages(k, t, true);
    }(loop, c->shared_from_this(), std::move(s)));
  };
  for (int i = 0; !is_server && i < 1 + (mode >> 2 & 3); ++i) {
    auto opened = connection->open("peer", "/panal/Method");
    MUST(opened.has_value());
    (void)co_await connection->write(*opened, "question");
    scope.spawn(echo_messages(connection, *opened, false));
  }
  co_await connection->run();
  MUST(connection->is_closed());
  co_await scope.join();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const auto text = as_text(data + 1, size - 1);
  run_on_loop([&](AsioLoop& loop) { return run_session(loop, text, data[0]); });
  return 0;
}
