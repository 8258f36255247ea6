// Connects clients to the standard streams and the terminal of a container's process. A client that attaches
// before the start is connected before the process runs, so it misses no output.
#pragma once
#include "engine/containers/container_events.h"
#include "engine/containers/paths.h"

namespace panal {

class ContainerStreams {
 public:
  struct Deps {
    Loop& loop;
    Runtime& runtime;
    const ContainerPaths& paths;
    ContainerEvents& events;
  };
  explicit ContainerStreams(Deps deps) : deps_(deps) {}

  // Waits for the start if necessary. Returns null if the start fails, the container is removed, or
  // `is_cancelled`, which may be null, returns true.
  Task<Result<std::unique_ptr<AttachStream>>> attach(LivePtr live, bool want_stdin,
                                                     std::function<bool()> is_cancelled);
  Result<> resize(const LivePtr& live, int rows, int columns);

  // A start calls one of these: once the init process exists, or after a failure.
  Task<void> connect_pending(LivePtr live);
  static void fail_pending(LiveContainer& live);

 private:
  Deps deps_;
};

}  // namespace panal
