// Adapts a gRPC stream to a byte stream. BuildKit clients use it to run a session inside a Control.Session
// call.
#pragma once
#include <algorithm>

#include "buildkit.pb.h"
#include "io/rpc/grpc.h"
#include "io/stream.h"

namespace panal {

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

}  // namespace panal
