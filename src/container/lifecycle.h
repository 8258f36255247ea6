// What follows on what in a container's life. Pure: told from its record alone, so that every daemon that
// reads the record decides the same.
#pragma once
#include <string>
#include <vector>

#include "model/container.h"

namespace panal {

/// When the question is asked: a life has ended or a repair has failed; or the daemon begins and finds the
/// container at rest.
enum class Moment { kEnd, kDaemonStart };

/// Whether a container at rest lives again although nobody asks for it now. One that is being restarted by
/// command does so at kDaemonStart only: before that the command itself sees to it.
bool follows(const Container& c, Moment moment);
/// A life begins: of the one before nothing is told any more.
void begin_life(Container& c, WallTime now, const std::string& boot);
/// The record of a container whose life has ended, or whose start has failed: it waits for another life or
/// stays down, and repairs are counted. What the machine cut short is none of its program's failures.
void come_to_rest(Container& c, Moment moment);

/// The containers, by id or name, that must be up before this one can be.
std::vector<std::string> needs(const Container& c);
/// Of these, whose namespaces it lives in: when they live anew, this one is left with dead ones.
std::vector<std::string> shares_with(const Container& c);

/// The configuration says so; what the last check has found does not matter.
bool has_health_check(const Container& c);
/// From now to the next health check.
Duration until_health_check(const Container& c, WallTime now);
/// Docker's state machine: starting until the first success; failures inside the start period do not count.
void take_health(Container& c, const HealthResult& result);

}  // namespace panal
