#include "sys/rpc/h2.h"

#include <doctest/doctest.h>
#include <malloc.h>

#include <algorithm>
#include <list>

namespace panal {
namespace {

// One direction of an in-memory connection. Pausing it has the effect of a full socket buffer.
struct MemoryPipe {
  std::string data;
  bool is_paused = false;
  bool is_closed = false;
  Event changed;
};

class MemoryPipeStream final : public Stream {
 public:
  MemoryPipeStream(Loop& loop, MemoryPipe& in, MemoryPipe& out) : loop_(loop), in_(in), out_(out) {}

  Task<Result<size_t>> read(std::span<char> buffer) override {
    while (in_.data.empty() && !in_.is_closed) (void)co_await in_.changed.wait(loop_);
    const size_t size = in_.data.copy(buffer.data(), buffer.size());
    in_.data.erase(0, size);
    if (in_.data.empty()) in_.data.shrink_to_fit();
    co_return size;
  }
  Task<Result<>> write(std::string_view data) override {
    while (out_.is_paused && !out_.is_closed) (void)co_await out_.changed.wait(loop_);
    if (out_.is_closed) co_return fail(Code::kCancelled, "closed");
    out_.data += data;
    out_.changed.notify(loop_);
    co_return Result<>{};
  }
  void close_write() override {
    out_.is_closed = true;
    out_.changed.notify(loop_);
  }
  Task<void> wait_for_hangup() override {
    while (!in_.is_closed) (void)co_await in_.changed.wait(loop_);
  }
  void close() override {
    close_write();
    in_.is_closed = true;
    in_.changed.notify(loop_);
  }

 private:
  Loop& loop_;
  MemoryPipe& in_;
  MemoryPipe& out_;
};

// Both ends of a connection with one open call.
struct OpenH2Call {
  OpenH2Call(AsioLoop& loop, Scope& scope)
      : client(std::make_shared<H2Connection>(loop,
                                              std::make_shared<MemoryPipeStream>(loop, to_client, to_server),
                                              H2Connection::Side::kClient)),
        server(std::make_shared<H2Connection>(loop,
                                              std::make_shared<MemoryPipeStream>(loop, to_server, to_client),
                                              H2Connection::Side::kServer)) {
    server->on_stream = [this](std::shared_ptr<H2Stream> stream) { server_stream = std::move(stream); };
    scope.spawn(client->run());
    scope.spawn(server->run());
    client_stream = client->open("server", "/panal.Test/Session").value();
  }

  MemoryPipe to_client;
  MemoryPipe to_server;
  std::shared_ptr<H2Connection> client;
  std::shared_ptr<H2Connection> server;
  std::shared_ptr<H2Stream> client_stream;
  std::shared_ptr<H2Stream> server_stream;
};

// The connections use no timers and no descriptors, so a fixed number of loop iterations is deterministic.
struct H2Fixture {
  Task<void> settle() {
    for (int i = 0; i < 20; ++i) co_await loop.yield();
  }
  Task<OpenH2Call*> open() {
    OpenH2Call& call = calls.emplace_back(loop, scope);
    co_await settle();
    call.server->start_response(*call.server_stream);
    co_return &call;
  }
  // Sends `message` in both directions, and checks that it arrives unchanged.
  static Task<void> exchange(OpenH2Call& call, std::string message) {
    const auto request_sent = co_await call.client->write(call.client_stream, message);
    const auto request = co_await call.server->read(call.server_stream);
    const auto response_sent = co_await call.server->write(call.server_stream, message);
    const auto response = co_await call.client->read(call.client_stream);
    CHECK((request_sent && request && *request == message));
    CHECK((response_sent && response && *response == message));
  }
  void run(const std::function<Task<void>()>& body) {
    const auto run_and_close = [&]() -> Task<void> {
      co_await body();
      for (OpenH2Call& call : calls) call.client->close();
      co_await scope.join();
      loop.stop();
    };
    Scope main;
    main.spawn(run_and_close());
    loop.run();
  }

  AsioLoop loop;
  Scope scope;
  std::list<OpenH2Call> calls;
};

size_t allocated_heap_bytes() {
  const struct mallinfo2 heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

}  // namespace

TEST_CASE_FIXTURE(H2Fixture, "messages arrive intact at the boundaries of buffers, frames and windows") {
  run([&]() -> Task<void> {
    OpenH2Call* call = co_await open();
    call->server_stream->max_unsent = 64 << 10;
    for (const size_t boundary : {size_t{256}, size_t{16} << 10, size_t{64} << 10, size_t{1} << 20}) {
      // The prefix of a message has 5 bytes, and the header of a frame has 9.
      for (const size_t overhead : {0, 4, 5, 6, 13, 14, 15}) {
        std::string message(boundary - overhead, '\0');
        std::ranges::generate(message, [next = 0]() mutable { return static_cast<char>(++next % 251); });
        co_await exchange(*call, message);
      }
      co_await exchange(*call, "");
    }
  });
}

TEST_CASE_FIXTURE(H2Fixture, "queued messages arrive in order wherever a frame splits their prefixes") {
  run([&]() -> Task<void> {
    OpenH2Call* call = co_await open();
    co_await settle();
    for (size_t shift = 0; shift < 12; ++shift) {
      // The large messages exceed an output batch, so the small ones share frames with them.
      std::vector<std::string> messages = {
          std::string(12 * ((16 << 10) - 9) - shift, 'a'), "", "b", std::string(20 << 10, 'c'), "", "d"};
      for (const std::string& message : messages) {
        const auto sent = co_await call->server->write(call->server_stream, message);
        CHECK(sent.has_value());
      }
      for (const std::string& message : messages) {
        const auto received = co_await call->client->read(call->client_stream);
        CHECK((received && *received == message));
      }
    }
  });
}

TEST_CASE_FIXTURE(H2Fixture, "an idle HTTP/2 connection keeps no buffer of its earlier traffic") {
  static constexpr size_t kCalls = 50;
  static constexpr size_t kMaxBytesPerConnection = 36 << 10;  // nghttp2 allocates about 25 KiB of it.
  run([&]() -> Task<void> {
    const size_t before = allocated_heap_bytes();
    for (size_t i = 0; i < kCalls; ++i) {
      OpenH2Call* call = co_await open();
      co_await exchange(*call, std::string(200 << 10, 'x'));
      co_await exchange(*call, "heartbeat");
    }
    co_await settle();
    CHECK(allocated_heap_bytes() < before + 2 * kCalls * kMaxBytesPerConnection);
  });
}

TEST_CASE_FIXTURE(H2Fixture, "a message of several output batches arrives before a later reset") {
  run([&]() -> Task<void> {
    OpenH2Call* call = co_await open();
    co_await settle();
    const std::string message(200 << 10, 'x');
    const auto sent = co_await call->client->write(call->client_stream, message);
    call->client->cancel(*call->client_stream);
    const auto received = co_await call->server->read(call->server_stream);
    CHECK((sent && received && *received == message));
  });
}

TEST_CASE_FIXTURE(H2Fixture, "a writer waits until the socket has accepted its earlier data") {
  enum class Outcome { kSocketDrains, kCallCancelled, kConnectionClosed };
  run([&]() -> Task<void> {
    for (const Outcome outcome :
         {Outcome::kSocketDrains, Outcome::kCallCancelled, Outcome::kConnectionClosed}) {
      OpenH2Call* call = co_await open();
      call->server_stream->max_unsent = 64 << 10;
      call->to_client.is_paused = true;
      const auto first = co_await call->server->write(call->server_stream, std::string(100 << 10, 'x'));
      CHECK(first.has_value());

      std::optional<Result<>> second;
      const auto write_second = [&]() -> Task<void> {
        second = co_await call->server->write(call->server_stream, "");
      };
      scope.spawn(write_second());
      co_await settle();
      CHECK(!second.has_value());

      if (outcome == Outcome::kCallCancelled) call->server->cancel(*call->server_stream);
      if (outcome == Outcome::kConnectionClosed) call->server->close();
      if (outcome == Outcome::kSocketDrains) {
        call->to_client.is_paused = false;
        call->to_client.changed.notify(loop);
      }
      co_await settle();
      CHECK((second && second->has_value() == (outcome == Outcome::kSocketDrains)));
    }
  });
}

}  // namespace panal
