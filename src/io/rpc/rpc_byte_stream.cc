#include "io/rpc/rpc_byte_stream.h"

#include <algorithm>

namespace panal {

static constexpr size_t kLongestMessage = 64 << 10;

Task<Result<size_t>> CallBytes::read(std::span<char> into) {
  if (peer_has_ended_) co_return size_t{0};
  if (taken_ == message_.size()) {
    CO_TRY(auto next, co_await call_.read());
    message_ = std::move(next).value_or("");
    taken_ = 0;
    if (message_.empty()) {
      peer_has_ended_ = true;
      co_return size_t{0};
    }
  }
  const size_t n = std::min(into.size(), message_.size() - taken_);
  std::copy_n(message_.data() + taken_, n, into.data());
  taken_ += n;
  co_return n;
}

Task<Result<>> CallBytes::write(std::string_view data) {
  if (has_ended_) co_return fail(Code::kCancelled, "the stream is already closed");
  for (; !data.empty(); data.remove_prefix(std::min(data.size(), kLongestMessage)))
    CO_TRYV(co_await call_.write(std::string(data.substr(0, kLongestMessage))));
  co_return Result<>{};
}

void CallBytes::close_write() {
  if (!std::exchange(has_ended_, true)) scope_.spawn(say_end());
}

}  // namespace panal
