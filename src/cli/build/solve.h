// Runs a build over the BuildKit protocol. The client calls the builder on the control connection, and the
// builder calls back on the session connection for files and secrets. The client makes these calls:
//
//   Control.Solve     describes the outputs, and returns when the build has finished
//   Control.Status    streams the progress
//   LLBBridge.Solve   runs the Dockerfile frontend
//   LLBBridge.Return  passes the frontend's result back to the builder
#pragma once
#include "cli/build/progress/display.h"
#include "cli/build/request/build_request.h"

namespace panal::cli {

// The part of the Dockerfile that caused a build error.
struct SourceLocation {
  std::string file, content;
  int first_line = 0, last_line = 0;  // counted from 1; 0 if unknown
};

struct BuildResult {
  bool failed = false, cancelled = false;
  std::string error;  // the builder's message
  SourceLocation location;
  std::string ref;                                       // the ID of the build
  std::map<std::string, std::string> exported;           // keys such as "containerimage.digest"
  std::map<std::string, std::string> frontend_metadata;  // the result of a subrequest
};

// Opens the control connection. Returns kUnsupported if the daemon has only the classic builder.
Result<client::HijackedConnection> connect_builder(const client::Client& client);
// Runs the build to its end. A failed build is a BuildResult; an error means that the session could not be
// opened.
Result<BuildResult> run_build(const client::Client& client, client::HijackedConnection control,
                              BuildRequest& request, Trace& trace, BuildDisplay& display);

}  // namespace panal::cli
