#include "api/ui/line_stream.h"

#include <algorithm>

namespace panal {

static constexpr Duration kBeat = 30s;
static constexpr Duration kPatience = 30s;  // for a piece, also over a slow line
static constexpr size_t kPiece = 64 << 10;

LineListener::LineListener(Loop& loop, Stream& client, std::function<void()> wake)
    : loop_(loop), client_(client), last_(loop.now()) {
  watch_.spawn(watch(std::move(wake)));
}

Task<void> LineListener::watch(std::function<void()> wake) {
  co_await client_.hung_up();
  gone_ = true;
  wake();
}

Task<Result<>> LineListener::tell(std::string_view line) {
  while (!line.empty()) {
    const TimerId patience = loop_.call_after(kPatience, [this] { client_.close(); });
    const auto sent = co_await client_.write(line.substr(0, kPiece));
    loop_.cancel(patience);
    CO_TRYV(sent);
    line.remove_prefix(std::min(line.size(), kPiece));
  }
  last_ = loop_.now();
  co_return Result<>{};
}

Duration LineListener::until_beat() const { return std::max(Duration{}, last_ + kBeat - loop_.now()); }

Task<void> LineListener::end() {
  client_.close_write();
  client_.close();
  co_await watch_.join();
}

}  // namespace panal
