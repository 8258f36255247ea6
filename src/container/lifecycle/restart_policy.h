// The restart policy and start dependencies of a container. These functions depend only on the
// record, so every daemon that reads it makes the same decision.
#pragma once
#include <string>
#include <vector>

#include "model/container.h"

namespace panal {

// Why the restart policy is evaluated: a run has exited or a restart has failed, or the daemon has started
// and found the container stopped.
enum class Trigger { kExit, kDaemonStart };

// Returns whether a stopped container starts again without a command. A pending `docker restart` counts only
// at kDaemonStart, because the command itself starts the container otherwise.
bool should_restart(const Container& c, Trigger trigger);
// Moves a container whose run has exited, or whose start has failed, to restarting or exited, and counts the
// restart. A run that the host or the daemon interrupted is not counted. A restart also sets the desired
// state to kRunning.
void apply_restart_policy(Container& c, Trigger trigger);

// Returns the delay before the next restart. As in Docker, it starts at 100 ms and doubles up to one minute.
Duration next_restart_backoff(Duration previous);
// Returns whether the latest run lasted more than ten seconds. Such a run resets the restart delay.
bool was_stable_run(const Container& c);

// Returns whether the container must survive a power loss. Containers with --rm, build containers and swarm
// tasks need not.
bool is_durable(const Container& c);
// Returns whether the container is durable and has a restart policy, whatever its current state. If so, it
// may start by itself after a reboot, and a command must sync its change of the desired state before it
// responds.
bool restarts_after_reboot(const Container& c);

// Returns the IDs or names of the containers that must run before this one can start.
std::vector<std::string> start_dependencies(const Container& c);
// Returns the dependencies whose namespaces the container joins. When one of them restarts, the container is
// left in a dead namespace.
std::vector<std::string> namespace_dependencies(const Container& c);

}  // namespace panal
