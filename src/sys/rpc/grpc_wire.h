// Implements Grpc with H2Connection, for the BuildKit API. Calls between nodes use GrpcTransport instead.
#pragma once
#include "io/rpc/grpc.h"
#include "sys/rpc/h2.h"

namespace panal {

class GrpcWire final : public Grpc {
 public:
  explicit GrpcWire(AsioLoop& loop) : loop_(loop) {}
  Task<void> serve(Stream& stream, Handler handler) override;
  std::shared_ptr<GrpcClient> create_client(Stream& stream) override;

 private:
  Task<void> serve_call(std::shared_ptr<H2Connection> connection, std::shared_ptr<H2Stream> stream,
                        const Handler& handler);

  AsioLoop& loop_;
};

}  // namespace panal
