// Grpc on H2Connection.
#pragma once
#include "io/rpc/grpc.h"
#include "sys/rpc/h2.h"

namespace panal {

class GrpcWire final : public Grpc {
 public:
  explicit GrpcWire(AsioLoop& loop) : loop_(loop) {}
  Task<void> serve(Stream& stream, Answer answer) override;
  std::shared_ptr<GrpcCaller> caller(Stream& stream) override;

 private:
  Task<void> serve_one(std::shared_ptr<H2Connection> connection, std::shared_ptr<H2Stream> stream,
                       const Answer& answer);

  AsioLoop& loop_;
};

}  // namespace panal
