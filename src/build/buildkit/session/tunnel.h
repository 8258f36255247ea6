// A connection whose bytes travel as the messages of a gRPC call.
#pragma once
#include <algorithm>

#include "io/rpc/grpc.h"
#include "io/stream.h"
#include "kit.pb.h"

namespace panal {

class Tunnel final : public Stream {
 public:
  explicit Tunnel(RpcStream& outer) : outer_(outer) {}
  Task<Result<size_t>> read(std::span<char> into) override {
    while (early_.empty()) {
      CO_TRY(const auto message, co_await outer_.read());
      kit::Bytes piece;
      if (!message || !piece.ParseFromString(*message)) co_return size_t{0};
      early_ = std::move(*piece.mutable_data());
    }
    const size_t n = std::min(into.size(), early_.size());
    std::copy_n(early_.data(), n, into.data());
    early_.erase(0, n);
    co_return n;
  }
  Task<Result<>> write(std::string_view data) override {
    kit::Bytes piece;
    piece.set_data(std::string(data));
    return outer_.write(piece.SerializeAsString());
  }
  void close_write() override {}
  Task<void> hung_up() override { co_return; }
  void close() override {}

 private:
  RpcStream& outer_;
  std::string early_;
};

}  // namespace panal
