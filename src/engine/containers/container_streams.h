// Connects clients to the standard streams and the terminal of a container's process. A client that attaches
// before the start is connected before the process runs, so it misses no output.
#pragma once
#include "engine/containers/container_events.h"
#include "engine/containers/container_host.h"

namespace panal {

class ContainerStreams {
 public:
  ContainerStreams(const ContainerHost& host, ContainerEvents& events) : host_(host), events_(events) {}

  // Waits for the start if necessary. Returns null if the start fails, the container is removed, or
  // `is_cancelled`, which may be null, returns true.
  Task<Result<std::unique_ptr<AttachStream>>> attach(LivePtr live, bool want_stdin,
                                                     std::function<bool()> is_cancelled);
  Result<> resize(const LivePtr& live, int rows, int columns);

 private:
  const ContainerHost& host_;
  ContainerEvents& events_;
};

// A start calls one of these: once the init process exists, or after a failure.
Task<void> connect_pending_attaches(const ContainerHost& host, LivePtr live);
void fail_pending_attaches(LiveContainer& live);

}  // namespace panal
