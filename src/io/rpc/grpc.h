// gRPC's wire over a connection that somebody else has opened and handed over. BuildKit's clients call the
// daemon that way, and answer its calls on another connection. Calls between nodes: io/rpc/transport.h.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/http_client.h"
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

using RpcHeaders = std::multimap<std::string, std::string>;

/// How a call ends. `details`: a serialized google.rpc.Status.
struct RpcStatus {
  int status = 0;
  std::string message, details;
};

struct IncomingCall {
  std::string method;
  RpcHeaders headers;
  RpcStream& stream;
  std::shared_ptr<CancelToken> cancel;  // the caller has gone or does not want the answer any more
  std::string header(const std::string& name) const {
    const auto it = headers.find(name);
    return it == headers.end() ? std::string() : it->second;
  }
};

/// The side that calls.
class GrpcClient {
 public:
  virtual ~GrpcClient() = default;
  /// Until the connection ends. `open` works from the start on.
  virtual Task<void> run() = 0;
  virtual Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) = 0;
  virtual void close() = 0;
};

class Grpc {
 public:
  using Handler = std::function<Task<RpcStatus>(IncomingCall&)>;
  virtual ~Grpc() = default;
  /// Returns when the connection has ended, and with it the last call.
  virtual Task<void> serve(Stream& stream, Handler handler) = 0;
  /// `stream` must outlive run().
  virtual std::shared_ptr<GrpcClient> create_client(Stream& stream) = 0;
};

}  // namespace panal
