// gRPC over an existing connection. BuildKit clients call the daemon this way, and serve its calls on a
// second connection. For calls between nodes, see io/rpc/transport.h.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/cancel_token.h"
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

using RpcHeaders = std::multimap<std::string, std::string>;

// The final status of a call. `details` is a serialized google.rpc.Status.
struct RpcStatus {
  int status = 0;
  std::string message, details;
};

struct IncomingCall {
  std::string method;
  RpcHeaders headers;
  RpcStream& stream;
  std::shared_ptr<CancelToken> cancel;  // Cancelled when the client disconnects or cancels the call.
  std::string header(const std::string& name) const {
    const auto it = headers.find(name);
    return it == headers.end() ? std::string() : it->second;
  }
};

// The client side of a connection.
class GrpcClient {
 public:
  virtual ~GrpcClient() = default;
  // Runs until the connection closes. open() may be called at any time.
  virtual Task<void> run() = 0;
  virtual Result<std::unique_ptr<RpcStream>> open(std::string method, RpcHeaders headers) = 0;
  virtual void close() = 0;
};

class Grpc {
 public:
  using Handler = std::function<Task<RpcStatus>(IncomingCall&)>;
  virtual ~Grpc() = default;
  // Returns when the connection has closed and all of its calls have finished.
  virtual Task<void> serve(Stream& stream, Handler handler) = 0;
  // `stream` must outlive run().
  virtual std::shared_ptr<GrpcClient> create_client(Stream& stream) = 0;
};

}  // namespace panal
