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
struct SourceLocation {
  std::string file, content;
  int first_line = 0, last_line = 0;  // lines; 0: unknown
};

struct BuildResult {
  bool failed = false, cancelled = false;
  std::string error;  // in the builder's words
  SourceLocation location;
  std::string ref;                                       // the build's name
  std::map<std::string, std::string> exported;           // "containerimage.digest" and others
  std::map<std::string, std::string> frontend_metadata;  // to a question
};

/// The connection for our calls; kUnsupported: the engine has only the classic route.
Result<HijackedConnection> connect_builder(Client& client);
/// An error: the engine is gone.
Result<BuildResult> run_build(Client& client, HijackedConnection control, BuildRequest& request, Trace& trace,
                              BuildDisplay& display);

}  // namespace panal::cli
