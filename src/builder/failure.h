// Describes why a build failed. The classic API and BuildKit clients word the same failure differently, so it
// keeps the parts separate.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

struct BuildFailure {
  Error error;         // as the classic API reports it, with any "Dockerfile:7: " prefix
  std::string detail;  // the message without that prefix
  int line = 0;        // in the Dockerfile; 0 if the failure has no line
  bool is_syntax_error = false;
  int exit_code = 0;    // nonzero if a RUN command failed
  std::string command;  // that command
};

inline Error build_cancelled() { return {Code::kCancelled, "the build was cancelled"}; }

}  // namespace panal
