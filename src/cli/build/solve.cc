#include "cli/build/solve.h"

#include <sys/random.h>
#include <unistd.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "cli/terminal/signals.h"
#include "sys/loop/async_fd.h"

namespace panal::cli {

namespace {

constexpr Duration kDrawing = 100ms;  // between two pictures
constexpr Duration kPatience = 5s;    // for the last words about a build that has ended
constexpr size_t kNameLength = 25;    // as BuildKit's clients have them
constexpr const char* kControl = "/moby.buildkit.v1.Control/";
constexpr const char* kBridge = "/moby.buildkit.v1.frontend.LLBBridge/";

std::string new_name() {
  constexpr std::string_view kLetters = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string out(kNameLength, '\0');
  CHECK(::getrandom(out.data(), out.size(), 0) == static_cast<ssize_t>(out.size()));
  for (char& c : out) c = kLetters[static_cast<uint8_t>(c) % kLetters.size()];
  return out;
}

/// A connection that has left HTTP/1 behind, with what came before we looked.
class Upgraded final : public panal::Stream {
 public:
  Upgraded(AsioLoop& loop, cli::Stream stream)
      : early_(std::move(stream.early)), stream_(loop, std::move(stream.fd)) {}
  Task<Result<size_t>> read(std::span<char> into) override {
    if (early_.empty()) return stream_.read(into);
    return read_early(into);
  }
  Task<Result<>> write(std::string_view data) override { return stream_.write(data); }
  void close_write() override { stream_.close_write(); }
  Task<void> hung_up() override { return stream_.hung_up(); }
  void close() override { stream_.close(); }

 private:
  Task<Result<size_t>> read_early(std::span<char> into) {
    const size_t n = std::min(into.size(), early_.size());
    std::copy_n(early_.data(), n, into.data());
    early_.erase(0, n);
    co_return n;
  }
  std::string early_;
  FdStream stream_;
};

/// How a call of ours has ended.
struct CallEnd {
  int status = -1;  // gRPC's; below 0: the connection broke
  std::string message, details, reply;
};

class Solver {
 public:
  Solver(AsioLoop& loop, BuildWish& wish, Trace& trace, BuildDisplay& display, cli::Stream calls,
         cli::Stream session)
      : loop_(loop),
        wish_(wish),
        trace_(trace),
        display_(display),
        calls_(std::make_shared<H2Connection>(loop, std::make_shared<Upgraded>(loop, std::move(calls)),
                                              H2Connection::Side::kClient)),
        session_(loop, std::move(session)),
        answers_(loop, wish.offer),
        signals_(Signals::Which::kEnds) {}

  Task<void> run() {
    Scope connections, work, drawing, hearing;
    AsyncFd signals(loop_, Fd(::dup(signals_.fd())));
    const auto answer = [this](IncomingCall& call) { return answers_.answer(call); };
    GrpcWire wire(loop_);
    connections.spawn(calls_->run());
    connections.spawn(wire.serve(session_, answer));
    hearing.spawn(hear(signals));
    drawing.spawn(draw());
    work.spawn(follow());
    work.spawn(read_dockerfile());
    co_await solve();
    ended_ = true;
    const TimerId limit = loop_.call_after(kPatience, [this] { calls_->close(); });
    co_await work.join();
    loop_.cancel(limit);
    told_ = true;
    signals.close();
    changed_.notify(loop_);
    co_await hearing.join();
    co_await drawing.join();
    session_.close();
    calls_->close();
    co_await connections.join();
  }

  BuildEnd end;

 private:
  Task<CallEnd> call(std::string method, std::string request, std::shared_ptr<H2Stream>* opened = nullptr) {
    std::multimap<std::string, std::string> headers;
    if (method.starts_with(kBridge)) headers.emplace("buildkit-controlapi-buildid", wish_.request.ref());
    CallEnd out;
    const auto stream = calls_->open("localhost", method, headers);
    if (!stream) co_return out;
    if (opened) *opened = *stream;
    (void)co_await calls_->write(*stream, std::move(request));
    calls_->finish(**stream);
    for (;;) {
      auto message = co_await calls_->read(*stream);
      if (!message || !*message) break;
      out.reply = std::move(**message);
    }
    const auto details = (*stream)->headers.find("grpc-status-details-bin");
    out.status = (*stream)->grpc_status;
    out.message = (*stream)->grpc_message;
    if (details != (*stream)->headers.end()) out.details = unbase64(details->second).value_or("");
    co_return out;
  }

  Task<void> solve() {
    const CallEnd done =
        co_await call(std::string(kControl) + "Solve", wish_.request.SerializeAsString(), &solving_);
    solving_.reset();
    if (reading_) calls_->cancel(*reading_);  // nobody waits for it any more
    kit::SolveResponse response;
    if (done.status == 0 && response.ParseFromString(done.reply)) {
      end.exported = {response.exported().begin(), response.exported().end()};
      co_return;
    }
    end.failed = true;
    end.cancelled = cancelled_ || done.status == 1;
    end.error = done.message;
    if (done.status != 2 && done.status > 0) end.error = (end.cancelled ? "Canceled: " : "") + end.error;
    if (end.cancelled && end.error.empty()) end.error = "Canceled: context canceled";
    if (end.error.empty()) end.error = "the connection to the builder was lost";
    take_place(done.details);
  }

  void take_place(const std::string& details) {
    kit::Failure failure;
    if (!failure.ParseFromString(details)) return;
    for (const auto& detail : failure.details()) {
      if (!detail.type_url().ends_with("errdefs.Source+json")) continue;
      const auto json = parse_json(detail.value());
      const auto& ranges = json ? array_at(*json, {"ranges"}) : JsonArray{};
      if (ranges.empty()) continue;
      end.place = {text_at(*json, {"info", "filename"}),
                   unbase64(text_at(*json, {"info", "data"})).value_or(""),
                   static_cast<int>(number_at(ranges.front(), {"start", "line"})),
                   static_cast<int>(number_at(ranges.back(), {"end", "line"}))};
    }
  }

  // The builder does nothing without what we return: also that the Dockerfile cannot be read.
  Task<void> read_dockerfile() {
    kit::FrontendRequest request;
    request.set_frontend("dockerfile.v0");
    *request.mutable_options() = wish_.request.attributes();
    request.set_takes_results(true);
    request.set_takes_several(true);
    const CallEnd done =
        co_await call(std::string(kBridge) + "Solve", request.SerializeAsString(), &reading_);
    reading_.reset();
    if (ended_ || cancelled_ || done.status < 0) co_return;
    kit::FrontendResponse response;
    kit::Return returned;
    if (done.status == 0 && response.ParseFromString(done.reply)) {
      for (const auto& [name, value] : response.result().metadata()) end.answers[name] = value;
      *returned.mutable_result() = response.result();
    } else {
      returned.mutable_failure()->ParseFromString(done.details);
      returned.mutable_failure()->set_code(done.status);
      returned.mutable_failure()->set_message(done.message);
    }
    (void)co_await call(std::string(kBridge) + "Return", returned.SerializeAsString());
  }

  Task<void> follow() {
    kit::StatusRequest request;
    request.set_ref(wish_.request.ref());
    const auto stream = calls_->open("localhost", std::string(kControl) + "Status");
    if (!stream) co_return;
    (void)co_await calls_->write(*stream, request.SerializeAsString());
    calls_->finish(**stream);
    for (;;) {
      const auto message = co_await calls_->read(*stream);
      kit::Status status;
      if (!message || !*message) break;
      if (!status.ParseFromString(**message)) continue;
      display_.hear(status);
      trace_.take(status);
    }
  }

  Task<void> draw() {
    while (!told_) {
      display_.refresh(false);
      (void)co_await changed_.wait(loop_, kDrawing);
    }
    display_.refresh(true);
  }

  // The first time the builder is told to stop, and says how that went. The second time nobody waits for it.
  Task<void> hear(AsyncFd& signals) {
    while (co_await signals.readable() == AsyncFd::Ready::kYes) {
      while (signals_.next() != 0) {
        if (cancelled_) ::_exit(130);
        cancelled_ = true;
        if (solving_) calls_->cancel(*solving_);
      }
    }
  }

  AsioLoop& loop_;
  BuildWish& wish_;
  Trace& trace_;
  BuildDisplay& display_;
  std::shared_ptr<H2Connection> calls_;
  Upgraded session_;
  Answers answers_;
  Signals signals_;
  std::shared_ptr<H2Stream> solving_, reading_;
  Event changed_;
  bool cancelled_ = false;
  bool ended_ = false;  // the build
  bool told_ = false;   // and all about it has come
};

}  // namespace

Result<cli::Stream> connect_builder(Engine& engine) {
  auto out = engine.upgrade_to("/grpc", "h2c", {});
  const Code code = out ? Code::kUnsupported : out.error().code;
  if (out || code == Code::kUnavailable || code == Code::kForbidden) return out;
  return fail(Code::kUnsupported, out.error().message);
}

Result<BuildEnd> run_build(Engine& engine, cli::Stream calls, BuildWish& wish, Trace& trace,
                           BuildDisplay& display) {
  const std::string name = new_name();
  wish.request.set_ref(new_name());
  wish.request.set_session(name);
  Headers headers{{"X-Docker-Expose-Session-Uuid", name},
                  {"X-Docker-Expose-Session-Name", ""},
                  {"X-Docker-Expose-Session-Sharedkey", wish.offer.shared_key}};
  for (const auto& method : offered_calls())
    headers.emplace_back("X-Docker-Expose-Session-Grpc-Method", method);
  TRY(cli::Stream session, engine.upgrade_to("/session", "h2c", headers));
  AsioLoop loop;
  BuildEnd out;
  {
    Solver solver(loop, wish, trace, display, std::move(calls), std::move(session));
    Scope all;
    const auto work = [&]() -> Task<void> {
      co_await solver.run();
      loop.stop();
    };
    all.spawn(work());
    loop.run();
    out = std::move(solver.end);
  }
  out.ref = wish.request.ref();
  return out;
}

}  // namespace panal::cli
