// Presents a streaming RPC between nodes as a byte stream. An empty message means EOF.
#pragma once
#include "io/async_mutex.h"
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

class RpcByteStream final : public Stream {
 public:
  RpcByteStream(Loop& loop, RpcStream& call) : loop_(loop), call_(call) {}
  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override;
  Task<void> wait_for_hangup() override { return call_.wait_closed(); }
  void close() override { call_.stop_reading(); }
  // Waits until the EOF message of close_write() has been queued.
  auto join() { return scope_.join(); }

 private:
  Task<void> send_eof();

  Loop& loop_;
  RpcStream& call_;
  AsyncMutex write_mutex_;  // Keeps the messages of one write together.
  std::string message_;
  size_t read_offset_ = 0;  // In message_.
  bool received_eof_ = false, sent_eof_ = false;
  Scope scope_;
};

}  // namespace panal
