#include "cli/build/solve.h"

#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "base/check.h"
#include "base/text.h"
#include "cli/terminal/signals.h"
#include "sys/loop/async_fd.h"

namespace panal::cli {

namespace {

constexpr Duration kRedrawInterval = 100ms;
constexpr Duration kStatusDrainTimeout = 5s;  // for status messages after the build ends
constexpr size_t kIdLength = 25;              // the same as in BuildKit's client
constexpr const char* kControlService = "/moby.buildkit.v1.Control/";
constexpr const char* kBridgeService = "/moby.buildkit.v1.frontend.LLBBridge/";

std::string generate_id() {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string out(kIdLength, '\0');
  CHECK(::getrandom(out.data(), out.size(), 0) == static_cast<ssize_t>(out.size()));
  for (char& c : out) c = kAlphabet[static_cast<uint8_t>(c) % kAlphabet.size()];
  return out;
}

// Adapts an upgraded connection to Stream. Reads first return the bytes that arrived with the response
// header.
class UpgradedStream final : public panal::Stream {
 public:
  UpgradedStream(AsioLoop& loop, client::HijackedConnection stream)
      : buffered_(std::move(stream.buffered)), stream_(loop, std::move(stream.fd)) {}
  Task<Result<size_t>> read(std::span<char> into) override {
    if (buffered_.empty()) return stream_.read(into);
    return read_buffered(into);
  }
  Task<Result<>> write(std::string_view data) override { return stream_.write(data); }
  void close_write() override { stream_.close_write(); }
  Task<void> wait_for_hangup() override { return stream_.wait_for_hangup(); }
  void close() override { stream_.close(); }

 private:
  Task<Result<size_t>> read_buffered(std::span<char> into) {
    const size_t n = std::min(into.size(), buffered_.size());
    std::copy_n(buffered_.data(), n, into.data());
    buffered_.erase(0, n);
    co_return n;
  }
  std::string buffered_;
  FdStream stream_;
};

// The outcome of a gRPC call to the builder.
struct CallResult {
  int status = -1;  // the gRPC status; negative if the connection broke
  std::string message, details, response;
};

// Runs the concurrent parts of one build: the calls to the builder, the session server, the display and
// signal handling.
class Solver {
 public:
  Solver(AsioLoop& loop, BuildRequest& request, Trace& trace, BuildDisplay& display,
         client::HijackedConnection control, client::HijackedConnection session)
      : loop_(loop),
        request_(request),
        trace_(trace),
        display_(display),
        control_(std::make_shared<H2Connection>(
            loop, std::make_shared<UpgradedStream>(loop, std::move(control)), H2Connection::Side::kClient)),
        session_(loop, std::move(session)),
        session_server_(loop, request.resources),
        signals_(SignalPipe::Set::kInterrupts) {}

  Task<void> run() {
    Scope connections, calls, redraw_loop, signal_loop;
    AsyncFd signals(loop_, Fd(::dup(signals_.fd())));
    const auto handler = [this](IncomingCall& call) { return session_server_.dispatch(call); };
    GrpcWire wire(loop_);
    connections.spawn(control_->run());
    connections.spawn(wire.serve(session_, handler));
    signal_loop.spawn(handle_signals(signals));
    redraw_loop.spawn(redraw_periodically());
    calls.spawn(stream_status());
    calls.spawn(load_dockerfile_and_start_build());
    co_await solve();
    build_finished_ = true;
    // The status stream can still deliver the last log lines. The timer ends it if the builder does not.
    const TimerId drain_timer = loop_.call_after(kStatusDrainTimeout, [this] { control_->close(); });
    co_await calls.join();
    loop_.cancel(drain_timer);
    status_complete_ = true;
    signals.close();
    redraw_event_.notify(loop_);
    co_await signal_loop.join();
    co_await redraw_loop.join();
    session_.close();
    control_->close();
    co_await connections.join();
  }

  BuildResult result;

 private:
  // Makes a unary gRPC call. `opened` receives the stream at once, so that another coroutine can cancel it.
  Task<CallResult> call(std::string method, std::string message_bytes,
                        std::shared_ptr<H2Stream>* opened = nullptr) {
    std::multimap<std::string, std::string> headers;
    // This header ties an LLBBridge call to the build that Control.Solve has started.
    if (method.starts_with(kBridgeService))
      headers.emplace("buildkit-controlapi-buildid", request_.solve_request.ref());
    CallResult out;
    const auto stream = control_->open("localhost", method, headers);
    if (!stream) co_return out;
    if (opened) *opened = *stream;
    (void)co_await control_->write(*stream, std::move(message_bytes));
    control_->finish(**stream);
    for (;;) {
      auto message = co_await control_->read(*stream);
      if (!message || !*message) break;
      out.response = std::move(**message);
    }
    const auto details = (*stream)->headers.find("grpc-status-details-bin");
    out.status = (*stream)->grpc_status;
    out.message = (*stream)->grpc_message;
    if (details != (*stream)->headers.end()) out.details = base64_decode(details->second).value_or("");
    co_return out;
  }

  // Calls Control.Solve, which returns when the build has finished, and stores the outcome in `result`.
  Task<void> solve() {
    const CallResult call_result = co_await call(std::string(kControlService) + "Solve",
                                                 request_.solve_request.SerializeAsString(), &solve_stream_);
    solve_stream_.reset();
    if (frontend_stream_) control_->cancel(*frontend_stream_);  // The frontend's result is no longer needed.
    buildkit::SolveResponse response;
    // The gRPC status 0 is OK, 1 is CANCELLED and 2 is UNKNOWN, which is an ordinary build error.
    if (call_result.status == 0 && response.ParseFromString(call_result.response)) {
      result.exported = {response.exported().begin(), response.exported().end()};
      co_return;
    }
    result.failed = true;
    result.cancelled = cancelled_ || call_result.status == 1;
    result.error = call_result.message;
    if (call_result.status != 2 && call_result.status > 0)
      result.error = (result.cancelled ? "Canceled: " : "") + result.error;
    if (result.cancelled && result.error.empty()) result.error = "Canceled: context canceled";
    if (result.error.empty()) result.error = "the connection to the builder was lost";
    read_error_location(call_result.details);
  }

  // Sets `result.location` from the details of a gRPC error, if they refer to lines of the Dockerfile.
  void read_error_location(const std::string& details) {
    buildkit::Failure failure;
    if (!failure.ParseFromString(details)) return;
    for (const auto& detail : failure.details()) {
      if (!detail.type_url().ends_with("errdefs.Source+json")) continue;
      const auto json = parse_json(detail.value());
      const auto& ranges = json ? array_at(*json, {"ranges"}) : JsonArray{};
      if (ranges.empty()) continue;
      result.location = {string_at(*json, {"info", "filename"}),
                         base64_decode(string_at(*json, {"info", "data"})).value_or(""),
                         static_cast<int>(int_at(ranges.front(), {"start", "line"})),
                         static_cast<int>(int_at(ranges.back(), {"end", "line"}))};
    }
  }

  // Calls LLBBridge.Solve, in which the builder loads and parses the Dockerfile, and passes the outcome to
  // LLBBridge.Return. Control.Solve waits for that second call, and then builds or reports the error.
  Task<void> load_dockerfile_and_start_build() {
    buildkit::FrontendRequest frontend_request;
    frontend_request.set_frontend("dockerfile.v0");
    *frontend_request.mutable_options() = request_.solve_request.attributes();
    // These are allowResultReturn and allowResultArrayRef in BuildKit's protocol. They select the result
    // format that LLBBridge.Return takes.
    frontend_request.set_takes_results(true);
    frontend_request.set_takes_several(true);
    const CallResult call_result = co_await call(std::string(kBridgeService) + "Solve",
                                                 frontend_request.SerializeAsString(), &frontend_stream_);
    frontend_stream_.reset();
    // No result is needed once the build has ended or been cancelled, or the connection has broken.
    if (build_finished_ || cancelled_ || call_result.status < 0) co_return;
    buildkit::FrontendResponse response;
    buildkit::Return return_request;
    if (call_result.status == 0 && response.ParseFromString(call_result.response)) {
      for (const auto& [name, value] : response.result().metadata()) result.frontend_metadata[name] = value;
      *return_request.mutable_result() = response.result();
    } else {
      return_request.mutable_failure()->ParseFromString(call_result.details);
      return_request.mutable_failure()->set_code(call_result.status);
      return_request.mutable_failure()->set_message(call_result.message);
    }
    (void)co_await call(std::string(kBridgeService) + "Return", return_request.SerializeAsString());
  }

  // Calls Control.Status, and passes each message to the display and the trace until the stream ends.
  Task<void> stream_status() {
    buildkit::StatusRequest status_request;
    status_request.set_ref(request_.solve_request.ref());
    const auto stream = control_->open("localhost", std::string(kControlService) + "Status");
    if (!stream) co_return;
    (void)co_await control_->write(*stream, status_request.SerializeAsString());
    control_->finish(**stream);
    for (;;) {
      const auto message = co_await control_->read(*stream);
      buildkit::Status status;
      if (!message || !*message) break;
      if (!status.ParseFromString(**message)) continue;
      display_.on_status(status);
      trace_.update(status);
    }
  }

  Task<void> redraw_periodically() {
    while (!status_complete_) {
      display_.refresh(/*is_final=*/false);
      (void)co_await redraw_event_.wait(loop_, kRedrawInterval);
    }
    display_.refresh(/*is_final=*/true);
  }

  // The first interrupt cancels the build and waits for the builder's response. The second one exits
  // immediately.
  Task<void> handle_signals(AsyncFd& signals) {
    while (co_await signals.readable() == AsyncFd::Ready::kYes) {
      while (signals_.next() != 0) {
        if (cancelled_) ::_exit(130);
        cancelled_ = true;
        if (solve_stream_) control_->cancel(*solve_stream_);
      }
    }
  }

  AsioLoop& loop_;
  BuildRequest& request_;
  Trace& trace_;
  BuildDisplay& display_;
  std::shared_ptr<H2Connection> control_;
  UpgradedStream session_;
  SessionServer session_server_;
  SignalPipe signals_;
  std::shared_ptr<H2Stream> solve_stream_, frontend_stream_;
  Event redraw_event_;
  bool cancelled_ = false;
  bool build_finished_ = false;   // Control.Solve has returned.
  bool status_complete_ = false;  // The last status message has arrived.
};

}  // namespace

Result<client::HijackedConnection> connect_builder(const client::Client& client) {
  auto out = client.upgrade("/grpc", "h2c");
  // An unreachable daemon or a denied socket stays an error. Any other failure means that BuildKit is
  // missing.
  const Code code = out ? Code::kUnsupported : out.error().code;
  if (out || code == Code::kUnavailable || code == Code::kForbidden) return out;
  return fail(Code::kUnsupported, out.error().message);
}

Result<BuildResult> run_build(const client::Client& client, client::HijackedConnection control,
                              BuildRequest& request, Trace& trace, BuildDisplay& display) {
  const std::string session_id = generate_id();
  request.solve_request.set_ref(generate_id());
  request.solve_request.set_session(session_id);
  client::Headers headers{{"X-Docker-Expose-Session-Uuid", session_id},
                          {"X-Docker-Expose-Session-Name", ""},
                          {"X-Docker-Expose-Session-Sharedkey", request.resources.shared_key}};
  for (const auto& method : session_methods())
    headers.emplace_back("X-Docker-Expose-Session-Grpc-Method", method);
  TRY(client::HijackedConnection session, client.upgrade("/session", "h2c", "", headers));
  AsioLoop loop;
  BuildResult out;
  {
    Solver solver(loop, request, trace, display, std::move(control), std::move(session));
    Scope scope;
    const auto run_solver = [&]() -> Task<void> {
      co_await solver.run();
      loop.stop();
    };
    scope.spawn(run_solver());
    loop.run();
    out = std::move(solver.result);
  }
  out.ref = request.solve_request.ref();
  return out;
}

}  // namespace panal::cli
