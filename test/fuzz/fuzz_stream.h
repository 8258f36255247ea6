// A Stream that delivers the fuzzer's input in chunks and then reports end of file. It keeps the start of
// what is written.
#pragma once
#include "fuzz.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class FuzzStream final : public Stream {
 public:
  FuzzStream(Loop& loop, std::string input, size_t chunk_size)
      : loop_(loop), input_(std::move(input)), chunk_size_(chunk_size) {}
  Task<Result<size_t>> read(std::span<char> buffer) override {
    co_await loop_.yield();
    if (closed_) co_return fail(Code::kCancelled, "closed");
    const size_t n = std::min({buffer.size(), chunk_size_, input_.size() - position_});
    std::copy_n(input_.data() + position_, n, buffer.data());
    position_ += n;
    co_return n;
  }
  Task<Result<>> write(std::string_view data) override {
    co_await loop_.yield();
    if (closed_) co_return fail(Code::kCancelled, "closed");
    if (written_ < kKeptOutputBytes) output_ += data.substr(0, kKeptOutputBytes - written_);
    written_ += data.size();
    co_return Result<>{};
  }
  void close_write() override {}
  Task<void> wait_for_hangup() override {
    while (!closed_) (void)co_await closed_event_.wait(loop_);
  }
  void close() override {
    closed_ = true;
    closed_event_.notify(loop_);
  }
  size_t written() const { return written_; }
  const std::string& output() const { return output_; }

 private:
  static constexpr size_t kKeptOutputBytes = 16 << 10;

  Loop& loop_;
  std::string input_, output_;
  size_t chunk_size_, position_ = 0, written_ = 0;
  bool closed_ = false;
  Event closed_event_;
};

// Runs `body(loop)` to completion on a new event loop.
template <class F>
void run_on_loop(F body) {
  AsioLoop loop;
  Scope scope;
  loop.post([&] {
    scope.spawn([](AsioLoop& l, F& b) -> Task<void> {
      co_await b(l);
      l.stop();
    }(loop, body));
  });
  loop.run();
}

}  // namespace panal
