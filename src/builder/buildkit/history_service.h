// The gRPC methods behind `buildx history`.
#pragma once
#include "builder/buildkit/history.h"
#include "io/rpc/grpc.h"

namespace panal {

// Streams the records. Filters are ignored because the client applies them too. Without `early_exit`, the
// stream continues with changes.
Task<RpcStatus> serve_list_history(Loop& loop, BuildHistory& history, IncomingCall& call);
// Removes, pins or unpins one record. A request to finalize a record changes nothing.
Task<RpcStatus> serve_update_history(BuildHistory& history, IncomingCall& call);
// Streams the recorded progress of a finished build.
Task<RpcStatus> replay_build_status(BuildHistory& history, IncomingCall& call, std::string ref);

}  // namespace panal
