#include "builder/buildkit/session/session.h"

namespace panal {

static constexpr Duration kSessionTimeout = 10s;  // matches the client's own timeout

Task<Result<std::string>> BuildKitSession::call(std::string method, std::string request) {
  CO_TRY(const auto stream, open(std::move(method), {}));
  CO_TRYV(co_await stream->write(std::move(request)));
  stream->finish();
  CO_TRY(auto response, co_await stream->read());
  if (!response) co_return fail(Code::kInternal, "the client sent an empty response");
  CO_TRYV(co_await stream->read());  // the final status may still report an error
  co_return std::move(*response);
}

Task<void> BuildKitSessions::run(Stream& stream, std::string id, std::string shared_key) {
  const auto caller = grpc_.create_client(stream);
  const auto session = std::make_shared<BuildKitSession>(caller, std::move(shared_key));
  sessions_[id] = session;
  session_added_.notify(loop_);
  co_await caller->run();
  session->closed()->cancel();
  // A newer session with the same ID may have replaced this one.
  if (const auto it = sessions_.find(id); it != sessions_.end() && it->second == session) sessions_.erase(it);
}

Task<Result<std::shared_ptr<BuildKitSession>>> BuildKitSessions::find(std::string id) {
  // An empty ID means that the client has opened no session.
  if (id.empty()) co_return std::make_shared<BuildKitSession>();
  if (!co_await session_added_.wait_until(loop_, [&] { return sessions_.contains(id); }, kSessionTimeout))
    co_return fail(Code::kNotFound, "no active session for " + id.substr(0, 64));
  co_return sessions_.at(id);
}

}  // namespace panal
