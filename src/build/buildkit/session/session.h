// A BuildKit client's session: the connection on which the daemon asks it for files, secrets and passwords.
// It lasts as long as the client's command.
#pragma once
#include <map>
#include <memory>

#include "io/loop.h"
#include "io/rpc/grpc.h"

namespace panal {

class KitSession {
 public:
  /// For a build whose client has opened no session: every call fails with kNotFound.
  KitSession() = default;
  KitSession(std::shared_ptr<GrpcCaller> caller, std::string shared_key)
      : caller_(std::move(caller)), shared_key_(std::move(shared_key)) {}
  /// One request, one reply.
  Task<Result<std::string>> call(std::string method, std::string request);
  Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) {
    if (!caller_) return fail(Code::kNotFound, "no active session");
    return caller_->open(std::move(method), std::move(headers));
  }
  /// The same for the same folder of the same client; "": it has none.
  const std::string& shared_key() const { return shared_key_; }
  const std::shared_ptr<Halt>& gone() const { return gone_; }

 private:
  std::shared_ptr<GrpcCaller> caller_;
  std::string shared_key_;
  std::shared_ptr<Halt> gone_ = std::make_shared<Halt>();
};

/// The next piece of data that comes in messages M; empty at the end. `what` it is, for the error.
template <class M>
Task<Result<std::string>> next_data(RpcStream& stream, std::string what) {
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return std::string();
    M piece;
    if (!piece.ParseFromString(*message))
      co_return fail(Code::kInvalid, "the client sent a malformed " + what);
    if (!piece.data().empty()) co_return std::move(*piece.mutable_data());
  }
}

class KitSessions {
 public:
  KitSessions(Loop& loop, Grpc& grpc) : loop_(loop), grpc_(grpc) {}
  /// Returns when the client has ended it.
  Task<void> run(Stream& stream, std::string id, std::string shared_key);
  /// It may come a little later than the build that names it.
  Task<Result<std::shared_ptr<KitSession>>> find(std::string id);

 private:
  Loop& loop_;
  Grpc& grpc_;
  std::map<std::string, std::shared_ptr<KitSession>> sessions_;
  Event came_;
};

}  // namespace panal
