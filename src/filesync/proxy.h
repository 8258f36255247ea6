// Copies a byte stream to and from the messages of a gRPC stream. Builds use it to connect a process in a
// container to the user's SSH agent.
#pragma once
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

// Both functions return when `from` ends or a write to `to` fails.
Task<void> copy_to_rpc_stream(Stream& from, RpcStream& to);
Task<void> copy_from_rpc_stream(RpcStream& from, Stream& to);

}  // namespace panal
