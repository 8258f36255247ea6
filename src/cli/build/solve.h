// A build by BuildKit's protocol. We call the builder on one connection, and it calls us on another, for
// files and secrets:
//
//   Control.Solve      says what is to come of the build, and is answered when it has ended
//   Control.Status     tells meanwhile how it goes
//   LLBBridge.Solve    has the Dockerfile read; LLBBridge.Return gives back what came of that
#pragma once
#include "cli/build/progress/display.h"
#include "cli/build/request/build_request.h"

namespace panal::cli {

/// Where in the Dockerfile it went wrong.
struct FailedPlace {
  std::string file, text;
  int first = 0, last = 0;  // lines; 0: unknown
};

struct BuildEnd {
  bool failed = false, cancelled = false;
  std::string error;  // in the builder's words
  FailedPlace place;
  std::string ref;                              // the build's name
  std::map<std::string, std::string> exported;  // "containerimage.digest" and others
  std::map<std::string, std::string> answers;   // to a question
};

/// The connection for our calls; kUnsupported: the engine has only the classic route.
Result<Stream> connect_builder(Engine& engine);
/// An error: the engine is gone.
Result<BuildEnd> run_build(Engine& engine, Stream calls, BuildWish& wish, Trace& trace,
                           BuildDisplay& display);

}  // namespace panal::cli
