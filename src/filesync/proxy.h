// A connection inside of a build's messages, byte for byte: programs in a build speak so to the user's agent.
#pragma once
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

/// Until `from` ends, or nobody takes it any more.
Task<void> copy_to_rpc_stream(Stream& from, RpcStream& to);
Task<void> copy_from_rpc_stream(RpcStream& from, Stream& to);

}  // namespace panal
