// One end of a streaming call about a volume. It carries whole messages, and as a Stream it carries a
// transfer within the rate limit. The call is cancelled with its token, or when it has made no progress for
// too long.
#pragma once
#include "agent/volumes/transfer_limits.h"
#include "io/rpc/rpc_byte_stream.h"

namespace panal {

// Opens a call, and makes sure that the node at `address` is the intended one.
Task<Result<std::unique_ptr<RpcStream>>> open_volume_call(Transport& transport, std::string address,
                                                          std::string node_id, std::string method);
// A connection to a node that has rebooted looks open until it is used. This uses it, so that a call which is
// not repeated gets a new one. It fails only if the node cannot be dialed.
Task<Result<>> drop_half_open_connection(Transport& transport, std::string address);

class VolumeCall final : public Stream {
 public:
  VolumeCall(Loop& loop, RpcStream& call, std::shared_ptr<CancelToken> cancel, Duration timeout);
  VolumeCall(const VolumeCall&) = delete;
  VolumeCall& operator=(const VolumeCall&) = delete;
  ~VolumeCall() override;

  void set_timeout(Duration timeout);
  // These apply to the bytes of read() and write().
  void limit_reads(TransferLimits& limits) { read_limits_ = &limits; }
  void limit_writes(TransferLimits& limits) { write_limits_ = &limits; }

  // The end of the call is an error.
  Task<Result<std::string>> read_message();
  // If the peer has rejected the call, this fails with its error.
  Task<Result<>> write_message(std::string message);

  Task<Result<size_t>> read(std::span<char> buffer) override;
  Task<Result<>> write(std::string_view data) override;
  void close_write() override { bytes_.close_write(); }
  Task<void> wait_for_hangup() override { return bytes_.wait_for_hangup(); }
  void close() override { bytes_.close(); }
  // Must be awaited after the call was used as a Stream.
  auto join() { return bytes_.join(); }

 private:
  void check_progress();

  Loop& loop_;
  RpcStream& call_;
  RpcByteStream bytes_;
  const std::shared_ptr<CancelToken> cancel_;
  TransferLimits* read_limits_ = nullptr;
  TransferLimits* write_limits_ = nullptr;
  Duration timeout_{};
  MonoTime last_progress_;
  std::optional<TimerId> timer_;
};

}  // namespace panal
