#include "api/ui/line_stream.h"

#include <algorithm>

namespace panal {

static constexpr Duration kStreamHeartbeatInterval = 30s;
static constexpr Duration kChunkWriteTimeout = 30s;  // per chunk, which allows for slow links
static constexpr size_t kStreamChunkBytes = 64 << 10;

LineStream::LineStream(Loop& loop, Stream& client, std::function<void()> on_disconnect)
    : loop_(loop), client_(client), last_sent_(loop.now()) {
  watch_.spawn(watch(std::move(on_disconnect)));
}

Task<void> LineStream::watch(std::function<void()> on_disconnect) {
  co_await client_.wait_for_hangup();
  disconnected_ = true;
  on_disconnect();
}

Task<Result<>> LineStream::send(std::string_view line) {
  const std::string filtered = filter ? filter(line) : "";
  if (filter) line = filtered;
  while (!line.empty()) {
    const TimerId timer = loop_.call_after(kChunkWriteTimeout, [this] { client_.close(); });
    const auto sent = co_await client_.write(line.substr(0, kStreamChunkBytes));
    loop_.cancel(timer);
    CO_TRYV(sent);
    line.remove_prefix(std::min(line.size(), kStreamChunkBytes));
  }
  last_sent_ = loop_.now();
  co_return Result<>{};
}

Duration LineStream::time_until_heartbeat() const {
  return std::max(Duration{}, last_sent_ + kStreamHeartbeatInterval - loop_.now());
}

Task<Result<>> LineStream::close(Result<> result) {
  if (disconnected_) result = {};
  client_.close_write();
  client_.close();
  co_await watch_.join();
  co_return result;
}

}  // namespace panal
