#include "io/rpc/rpc_byte_stream.h"

#include <algorithm>

namespace panal {

static constexpr size_t kMaxMessageBytes = 64 << 10;

Task<Result<size_t>> RpcByteStream::read(std::span<char> buffer) {
  if (received_eof_) co_return size_t{0};
  if (read_offset_ == message_.size()) {
    CO_TRY(auto next, co_await call_.read());
    // The end of the call counts as EOF too.
    message_ = std::move(next).value_or("");
    read_offset_ = 0;
    if (message_.empty()) {
      received_eof_ = true;
      co_return size_t{0};
    }
  }
  const size_t n = std::min(buffer.size(), message_.size() - read_offset_);
  std::copy_n(message_.data() + read_offset_, n, buffer.data());
  read_offset_ += n;
  co_return n;
}

Task<Result<>> RpcByteStream::write(std::string_view data) {
  if (sent_eof_) co_return fail(Code::kCancelled, "the stream is already closed");
  const auto lock = co_await write_mutex_.lock(loop_);
  for (; !data.empty(); data.remove_prefix(std::min(data.size(), kMaxMessageBytes)))
    CO_TRYV(co_await call_.write(std::string(data.substr(0, kMaxMessageBytes))));
  co_return Result<>{};
}

Task<void> RpcByteStream::send_eof() {
  const auto lock = co_await write_mutex_.lock(loop_);
  (void)co_await call_.write("");  // If the write fails, the call has ended anyway.
}

void RpcByteStream::close_write() {
  if (!std::exchange(sent_eof_, true)) scope_.spawn(send_eof());
}

}  // namespace panal
