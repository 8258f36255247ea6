#include "builder/buildkit/session/session.h"

#include "buildkit.pb.h"

namespace panal {

static constexpr Duration kSessionTimeout = 10s;  // matches the client's own timeout

namespace {

// Adapts a gRPC stream to a byte stream.
class GrpcTunnel final : public Stream {
 public:
  explicit GrpcTunnel(RpcStream& stream) : stream_(stream) {}
  Task<Result<size_t>> read(std::span<char> into) override {
    while (buffer_.empty()) {
      CO_TRY(const auto message, co_await stream_.read());
      buildkit::Bytes chunk;
      if (!message || !chunk.ParseFromString(*message)) co_return size_t{0};
      buffer_ = std::move(*chunk.mutable_data());
    }
    const size_t n = std::min(into.size(), buffer_.size());
    std::copy_n(buffer_.data(), n, into.data());
    buffer_.erase(0, n);
    co_return n;
  }
  Task<Result<>> write(std::string_view data) override {
    buildkit::Bytes chunk;
    chunk.set_data(std::string(data));
    return stream_.write(chunk.SerializeAsString());
  }
  // These do nothing, because the gRPC call owns the stream and ends it.
  void close_write() override {}
  Task<void> wait_for_hangup() override { co_return; }
  void close() override {}

 private:
  RpcStream& stream_;
  std::string buffer_;
};

}  // namespace

Task<Result<std::string>> BuildKitSession::call(std::string method, std::string request) {
  CO_TRY(const auto stream, open(std::move(method), {}));
  CO_TRYV(co_await stream->write(std::move(request)));
  stream->finish();
  CO_TRY(auto response, co_await stream->read());
  if (!response) co_return fail(Code::kInternal, "the client sent an empty response");
  CO_TRYV(co_await stream->read());  // the final status may still report an error
  co_return std::move(*response);
}

Task<void> BuildKitSessions::run(Stream& stream, std::string id, std::string shared_key) {
  const auto caller = grpc_.create_client(stream);
  const auto session = std::make_shared<BuildKitSession>(caller, std::move(shared_key));
  sessions_[id] = session;
  session_added_.notify(loop_);
  co_await caller->run();
  session->closed()->cancel();
  // A newer session with the same ID may have replaced this one.
  if (const auto it = sessions_.find(id); it != sessions_.end() && it->second == session) sessions_.erase(it);
}

Task<RpcStatus> BuildKitSessions::run_tunneled(IncomingCall& call) {
  GrpcTunnel tunnel(call.stream);
  co_await run(tunnel, call.header("x-docker-expose-session-uuid"),
               call.header("x-docker-expose-session-sharedkey"));
  co_return RpcStatus{};
}

Task<Result<std::shared_ptr<BuildKitSession>>> BuildKitSessions::find(std::string id) {
  // An empty ID means that the client has opened no session.
  if (id.empty()) co_return std::make_shared<BuildKitSession>();
  if (!co_await session_added_.wait_until(loop_, [&] { return sessions_.contains(id); }, kSessionTimeout))
    co_return fail(Code::kNotFound, "no active session for " + id.substr(0, 64));
  co_return sessions_.at(id);
}

}  // namespace panal
