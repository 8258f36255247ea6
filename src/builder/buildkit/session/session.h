// A BuildKit session is the connection on which the daemon calls the client for files, secrets and
// credentials. It lasts as long as the client's command. BuildKitSessions holds the open sessions by ID.
#pragma once
#include <map>
#include <memory>

#include "io/loop.h"
#include "io/rpc/grpc.h"

namespace panal {

class BuildKitSession {
 public:
  // For a build whose client has opened no session: every call fails with kNotFound.
  BuildKitSession() = default;
  BuildKitSession(std::shared_ptr<GrpcClient> caller, std::string shared_key)
      : caller_(std::move(caller)), shared_key_(std::move(shared_key)) {}
  // Makes a unary call.
  Task<Result<std::string>> call(std::string method, std::string request);
  Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) {
    if (!caller_) return fail(Code::kNotFound, "no active session");
    return caller_->open(std::move(method), std::move(headers));
  }
  // Identifies the client's directory across builds. It is empty if the client sent no key.
  const std::string& shared_key() const { return shared_key_; }
  // Returns a token that is cancelled when the session ends.
  const std::shared_ptr<CancelToken>& closed() const { return closed_; }

 private:
  std::shared_ptr<GrpcClient> caller_;
  std::string shared_key_;
  std::shared_ptr<CancelToken> closed_ = std::make_shared<CancelToken>();
};

// Returns the next data from a stream of messages of type M, or "" at the end. `description` names the data
// in errors.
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
  // Registers a session and returns when the client has closed it.
  Task<void> run(Stream& stream, std::string id, std::string shared_key);
  // Handles Control.Session. When several builds share a directory, the client opens one session for all of
  // them, tunneled through this call.
  Task<RpcStatus> run_tunneled(IncomingCall& call);
  // Returns the session with this ID, or an unconnected one if the ID is empty. It waits briefly, because a
  // session may connect after the build that refers to it.
  Task<Result<std::shared_ptr<BuildKitSession>>> find(std::string id);

 private:
  Loop& loop_;
  Grpc& grpc_;
  std::map<std::string, std::shared_ptr<BuildKitSession>> sessions_;
  Event session_added_;
};

}  // namespace panal
