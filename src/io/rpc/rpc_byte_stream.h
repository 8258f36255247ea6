// A call between nodes as a stream of bytes. An empty message says that its sender writes no more.
#pragma once
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

class CallBytes final : public Stream {
 public:
  explicit CallBytes(RpcStream& call) : call_(call) {}
  Task<Result<size_t>> read(std::span<char> into) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override;
  Task<void> hung_up() override { return call_.ended(); }
  void close() override { call_.stop_reading(); }
  /// Returns once the last word of close_write() is on its way.
  auto join() { return scope_.join(); }

 private:
  Task<void> say_end() { (void)co_await call_.write(""); }

  RpcStream& call_;
  std::string message_;
  size_t taken_ = 0;  // of it
  bool peer_has_ended_ = false, has_ended_ = false;
  Scope scope_;
};

}  // namespace panal
