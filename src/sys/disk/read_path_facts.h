// Implements ReadPathFacts with system calls.
#pragma once
#include "io/path_facts.h"

namespace panal {

Result<PathFacts> read_path_facts(const std::string& path);

}  // namespace panal
