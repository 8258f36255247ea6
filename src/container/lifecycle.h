// What follows on what in a container's life. Pure: told from its record alone, so that every daemon that
// reads the record decides the same.
#pragma once
#include <string>
#include <vector>

#include "model/container.h"

namespace panal {

/// When the question is asked: a life has ended or a repair has failed; or the daemon begins and finds the
/// container at rest.
enum class Trigger { kExit, kDaemonStart };

/// Whether a container at rest lives again although nobody asks for it now. One that is being restarted by
/// command does so at kDaemonStart only: before that the command itself sees to it.
bool should_restart(const Container& c, Trigger trigger);
/// A life begins: of the one before nothing is told any more.
void begin_run(Container& c, WallTime now, const std::string& boot_id);
/// The record of a container whose life has ended, or whose start has failed: it waits for another life or
/// stays down, and repairs are counted. What the machine cut short is none of its program's failures.
void apply_restart_policy(Container& c, Trigger trigger);

/// The containers, by id or name, that must be up before this one can be.
std::vector<std::string> start_dependencies(const Container& c);
/// Of these, whose namespaces it lives in: when they live anew, this one is left with dead ones.
std::vector<std::string> namespace_dependencies(const Container& c);

/// The configuration says so; what the last check has found does not matter.
bool has_health_check(const Container& c);
/// From now to the next health check.
Duration next_health_check_delay(const Container& c, WallTime now);
/// Docker's state machine: starting until the first success; failures inside the start period do not count.
void record_health_result(Container& c, const HealthResult& result);

}  // namespace panal
