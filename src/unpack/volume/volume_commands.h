// The volume commands of panal-unpack. Each one enters a sandbox that has only the directories of its job.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// `job_json` is a VolumeJob. main.cc describes the commands.
Result<> run_volume_command(const std::string& command, const std::string& job_json);

}  // namespace panal
