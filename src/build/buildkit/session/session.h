// A BuildKit client's session: the connection on which the daemon asks it for files, secrets and passwords.
// It lasts as long as the client's command.
#pragma once
#include <map>
#include <memory>

#include "io/loop.h"
#include "io/rpc/grpc.h"

namespace panal {

class BuildKitSession {
 public:
  /// For a build whose client has opened no session: every call fails with kNotFound.
  BuildKitSession() = default;
  BuildKitSession(std::shared_ptr<GrpcClient> caller, std::string shared_key)
      : caller_(std::move(caller)), shared_key_(std::move(shared_key)) {}
  /// One request, one reply.
  Task<Result<std::string>> call(std::string method, std::string request);
  Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) {
    if (!caller_) return fail(Code::kNotFound, "no active session");
    return caller_->open(std::move(method), std::move(headers));
  }
  /// The same for the same folder of the same client; "": it has none.
  const std::string& shared_key() const { return shared_key_; }
  const std::shared_ptr<CancelToken>& closed() const { return closed_; }

 private:
  std::shared_ptr<GrpcClient> caller_;
  std::string shared_key_;
  std::shared_ptr<CancelToken> closed_ = std::make_shared<CancelToken>();
};

/// The next piece of data that comes in messages M; empty at the end. `what` it is, for the error.
template <class M>
Task<Result<std::string>> read_data_chunk(RpcStream& stream, std::string description) {
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return std::string();
    M chunk;
    if (!chunk.ParseFromString(*message))
      co_return fail(Code::kInvalid, "the client sent a malformed " + description);
    if (!chunk.data().empty()) co_return std::move(*chunk.mutable_data());
  }
}

class BuildKitSessions {
 public:
  BuildKitSessions(Loop& loop, Grpc& grpc) : loop_(loop), grpc_(grpc) {}
  /// Returns when the client has ended it.
  Task<void> run(Stream& stream, std::string id, std::string shared_key);
  /// It may come a little later than the build that names it.
  Task<Result<std::shared_ptr<BuildKitSession>>> find(std::string id);

 private:
  Loop& loop_;
  Grpc& grpc_;
  std::map<std::string, std::shared_ptr<BuildKitSession>> sessions_;
  Event session_added_;
};

}  // namespace panal
