// The gRPC methods behind `buildx du` and `buildx prune`.
#pragma once
#include "builder/cache/build_cache.h"
#include "io/rpc/grpc.h"

namespace panal {

Task<RpcStatus> serve_disk_usage(BuildCache& cache, IncomingCall& call);
Task<RpcStatus> serve_prune(BuildCache& cache, WallTime now, IncomingCall& call);

}  // namespace panal
