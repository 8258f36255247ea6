// The frame of the hidden commands that the daemon runs. Each reads a request from standard input, prints its
// progress, and writes the response to descriptor 3.
#pragma once
#include <functional>

#include "base/result.h"

namespace panal::cli {

// Returns the exit code. An error becomes the response's member `Error`, and `Absent` marks one with the
// reason compose::kAbsentResource.
int run_daemon_job(size_t max_request_bytes, const std::function<Result<std::string>(std::string)>& respond);
// This one leaves standard input to the function.
int run_daemon_job(const std::function<Result<std::string>()>& respond);

}  // namespace panal::cli
