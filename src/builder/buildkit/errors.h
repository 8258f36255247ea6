// Converts build failures to the messages and gRPC statuses that BuildKit clients expect. A status carries
// the source around the failed instruction, which the client prints.
#pragma once
#include "builder/buildkit/subrequests.h"
#include "builder/reporter.h"
#include "io/rpc/grpc.h"

namespace panal {

// This is gRPC's code 2 (UNKNOWN). Errors use it because clients prefix a message with the name of any other
// code.
inline constexpr int kBuildKitErrorCode = 2;

// The exception is a cancelled build, which has gRPC's code 1 (CANCELLED).
inline RpcStatus cancelled_rpc_status() { return {1, "context canceled", ""}; }
// Converts an error to a gRPC status, and shortens a long message. The status always has kBuildKitErrorCode,
// even for Code::kCancelled.
RpcStatus to_rpc_error(const Error& error);
// Returns the failure in BuildKit's wording, without the "Dockerfile:7: " prefix.
std::string buildkit_message(const BuildFailure& failure);
// Converts a failure to a gRPC status. If the failure has a line, the details hold the source around it.
RpcStatus build_failure_status(const BuildFailure& failure, const DockerfileText& source);

}  // namespace panal
