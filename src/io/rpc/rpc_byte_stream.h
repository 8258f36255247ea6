// Presents a streaming RPC between nodes as a byte stream. An empty message means EOF.
#pragma once
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

class RpcByteStream final : public Stream {
 public:
  explicit RpcByteStream(RpcStream& call) : call_(call) {}
  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override;
  Task<void> wait_for_hangup() override { return call_.wait_closed(); }
  void close() override { call_.stop_reading(); }
  // Waits until the EOF message of close_write() has been queued.
  auto join() { return scope_.join(); }

 private:
  // If the write fails, the call has ended anyway.
  Task<void> send_eof() { (void)co_await call_.write(""); }

  RpcStream& call_;
  std::string message_;
  size_t read_offset_ = 0;  // In message_.
  bool received_eof_ = false, sent_eof_ = false;
  Scope scope_;
};

}  // namespace panal
