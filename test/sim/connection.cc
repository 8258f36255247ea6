#include "sim/connection.h"

namespace panal::sim {

static constexpr size_t kMaxQueued = 256 << 10;

namespace {

Task<Result<std::optional<std::string>>> read_from(std::shared_ptr<SimStream> s, int side) {
  auto& end = s->ends[side];
  for (;;) {
    if (end.read_closed) co_return fail(Code::kCancelled, "reading was stopped");
    if (!end.inbox.empty()) {
      std::string message = std::move(end.inbox.front());
      end.inbox.pop_front();
      s->ends[other(side)].queued -= message.size();
      s->connection->wake(*s, other(side));
      co_return std::optional<std::string>(std::move(message));
    }
    if (end.status && !*end.status) co_return std::unexpected(end.status->error());
    if (end.status || (side == kServer && end.remote_done && !end.closed))
      co_return std::optional<std::string>();
    if (end.closed) co_return fail(Code::kUnavailable, "connection lost");
    (void)co_await end.event.wait(s->connection->transport[side]->loop());
  }
}

Task<Result<>> write_to(std::shared_ptr<SimStream> s, int side, std::string message) {
  auto& end = s->ends[side];
  while (end.queued > kMaxQueued && !end.closed)
    (void)co_await end.event.wait(s->connection->transport[side]->loop());
  if (end.closed || end.local_done || (side == kClient && end.status))
    co_return fail(Code::kUnavailable, "connection lost");
  end.queued += message.size();
  const size_t size = message.size();
  s->connection->send(side, size, [s, side, message = std::move(message)] {
    auto& peer_end = s->ends[other(side)];
    if (peer_end.closed) return;
    peer_end.inbox.push_back(message);
    s->connection->wake(*s, other(side));
  });
  co_return Result<>{};
}

void finish_stream(const std::shared_ptr<SimStream>& s, int side) {
  if (std::exchange(s->ends[side].local_done, true) || s->ends[side].closed) return;
  s->connection->send(side, 0, [s, side] {
    s->ends[other(side)].remote_done = true;
    s->connection->wake(*s, other(side));
  });
}

void cancel_stream(const std::shared_ptr<SimStream>& s, int side) {
  auto& end = s->ends[side];
  if (end.closed || (side == kClient && end.status)) return;
  end.closed = true;
  s->connection->wake(*s, side);
  s->connection->send(side, 0, [s, side] {
    auto& peer_end = s->ends[other(side)];
    if (peer_end.status) return;
    peer_end.closed = true;
    s->connection->wake(*s, other(side));
  });
}

Task<void> ended_at(std::shared_ptr<SimStream> s, int side) {
  auto& end = s->ends[side];
  while (!end.closed && !end.read_closed && !end.status)
    (void)co_await end.event.wait(s->connection->transport[side]->loop());
}

class StreamEnd final : public RpcStream {
 public:
  StreamEnd(std::shared_ptr<SimStream> s, int side) : stream_(std::move(s)), side_(side) {}
  ~StreamEnd() override {
    if (side_ == kClient) cancel();
  }
  Task<Result<std::optional<std::string>>> read() override { return read_from(stream_, side_); }
  Task<Result<>> write(std::string message) override { return write_to(stream_, side_, std::move(message)); }
  void finish() override {
    if (side_ == kClient) finish_stream(stream_, side_);
  }
  void cancel() override { cancel_stream(stream_, side_); }
  void stop_reading() override {
    stream_->ends[side_].read_closed = true;
    stream_->connection->wake(*stream_, side_);
  }
  Task<void> wait_closed() override { return ended_at(stream_, side_); }

 private:
  std::shared_ptr<SimStream> stream_;
  int side_;
};

}  // namespace

std::unique_ptr<RpcStream> make_stream_end(std::shared_ptr<SimStream> stream, Side side) {
  return std::make_unique<StreamEnd>(std::move(stream), side);
}

void reply_stream(const std::shared_ptr<SimStream>& s, Result<> result) {
  if (s->ends[kServer].closed) return;
  s->ends[kServer].local_done = true;
  s->connection->send(kServer, 0, [s, result = std::move(result)] {
    s->ends[kClient].status = result;
    s->connection->wake(*s, kClient);
  });
}

}  // namespace panal::sim
