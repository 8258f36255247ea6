// A connection inside of a build's messages, byte for byte: programs in a build speak so to the user's agent.
#pragma once
#include "io/rpc/transport.h"
#include "io/stream.h"

namespace panal {

/// Until `from` ends, or nobody takes it any more.
Task<void> send_bytes(Stream& from, RpcStream& to);
Task<void> take_bytes(RpcStream& from, Stream& to);

}  // namespace panal
