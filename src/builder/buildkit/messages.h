// Reads and writes the protobuf messages of an incoming gRPC call.
#pragma once
#include "io/rpc/grpc.h"

namespace panal {

template <class M>
Task<Result<M>> read_message(IncomingCall& call) {
  CO_TRY(const auto bytes, co_await call.stream.read());
  M out;
  if (!bytes || !out.ParseFromString(*bytes))
    co_return fail(Code::kInvalid, call.method + ": malformed request");
  co_return out;
}

template <class M>
Task<RpcStatus> send_response(IncomingCall& call, const M& message) {
  // A write fails only if the client has left, and then no status reaches it.
  (void)co_await call.stream.write(message.SerializeAsString());
  co_return RpcStatus{};
}

inline Task<RpcStatus> send_empty_response(IncomingCall& call) {
  (void)co_await call.stream.write("");
  co_return RpcStatus{};
}

}  // namespace panal
