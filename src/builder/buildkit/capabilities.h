// The features that the builder announces in its response to LLBBridge.Ping.
#pragma once
#include "buildkit.pb.h"

namespace panal {

inline buildkit::Pong builder_capabilities() {
  buildkit::Pong out;
  const auto enable = [](buildkit::Capability& capability, const char* name) {
    capability.set_id(name);
    capability.set_enabled(true);
  };
  for (const char* name : {"return", "proto.refarray", "reference.output", "gateway.evaluate",
                           "gateway.solve.metadata", "frontend.inputs", "readfile", "statfile"})
    enable(*out.add_frontend(), name);
  // Clients check these before they send several outputs or the definition of a remote source. They skip
  // caches of the types gha and s3 because those are missing here.
  for (const char* name :
       {"exporter.multiple", "constraints", "platform", "meta.description", "meta.exportcache",
        "meta.ignorecache", "file.base", "source.http", "source.git", "source.git.checksum",
        "source.git.fullurl", "source.git.httpauth", "source.git.keepgitdir", "source.git.knownsshhosts",
        "source.git.mountsshsock", "source.git.skipsubmodules", "source.git.subdir"})
    enable(*out.add_definitions(), name);
  return out;
}

}  // namespace panal
