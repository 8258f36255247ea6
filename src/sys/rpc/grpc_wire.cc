#include "sys/rpc/grpc_wire.h"

#include "sys/rpc/h2_streams.h"

namespace panal {

namespace {

class H2GrpcClient final : public GrpcClient {
 public:
  explicit H2GrpcClient(std::shared_ptr<H2Connection> connection) : connection_(std::move(connection)) {}
  Task<void> run() override { return connection_->run(); }
  Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) override {
    TRY(auto stream, connection_->open("localhost", method, headers));
    return std::make_unique<ClientStream>(connection_, std::move(stream));
  }
  void close() override { connection_->close(); }

 private:
  std::shared_ptr<H2Connection> connection_;
};

// Returns a non-owning pointer. The caller keeps the stream alive until the connection has closed.
std::shared_ptr<Stream> borrowed(Stream& stream) {
  return {&stream, [](Stream*) {}};
}

}  // namespace

Task<void> GrpcWire::serve(Stream& stream, Handler handler) {
  const auto connection =
      std::make_shared<H2Connection>(loop_, borrowed(stream), H2Connection::Side::kServer);
  Scope calls;
  connection->on_stream = [&](std::shared_ptr<H2Stream> s) {
    calls.spawn(serve_call(connection, std::move(s), handler));
  };
  co_await connection->run();
  co_await calls.join();
  // The callback holds references to local variables of this coroutine.
  connection->on_stream = nullptr;
}

// Runs the handler for one incoming stream, and sends its status in the trailers.
Task<void> GrpcWire::serve_call(std::shared_ptr<H2Connection> connection, std::shared_ptr<H2Stream> stream,
                                const Handler& handler) {
  co_await loop_.yield();  // Leave nghttp2's callback first.
  connection->start_response(*stream);
  ServerStream rpc(connection, stream);
  IncomingCall call{stream->path, stream->headers, rpc, std::make_shared<CancelToken>()};
  Scope watch;
  // The call is cancelled if the client resets the stream or disconnects before the handler returns.
  const auto cancel_on_close = [&]() -> Task<void> {
    while (!stream->closed && !stream->handler_finished) (void)co_await stream->event.wait(loop_);
    if (!stream->handler_finished) call.cancel->cancel();
  };
  watch.spawn(cancel_on_close());
  const RpcStatus status = co_await handler(call);
  stream->handler_finished = true;
  // This wakes cancel_on_close(), so that it ends.
  stream->event.notify(loop_);
  connection->reply(*stream, status.status, status.message, status.details);
  co_await watch.join();
}

std::shared_ptr<GrpcClient> GrpcWire::create_client(Stream& stream) {
  return std::make_shared<H2GrpcClient>(
      std::make_shared<H2Connection>(loop_, borrowed(stream), H2Connection::Side::kClient));
}

}  // namespace panal
