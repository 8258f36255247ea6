// The deployments of a stack take their turns in the order of their arrival. Each place in the queue belongs
// to a client, which plans its deployment once it has the turn.
#pragma once
#include "swarm/control/context.h"

namespace panal::stacks {

using control::Context;

// A client that has not used its turn within this time has gone.
constexpr Duration kTurnTimeout = std::chrono::seconds(30);

// Fails with kUnavailable if the queue is full. The command has no effect if it has filled up since, which
// find_queue_position() shows.
Result<Command> join_queue(const Context& context, const std::string& stack, const std::string& id);
Command leave_queue(const Context& context, const std::string& stack, const std::string& id);

struct QueuePosition {
  uint64_t ahead = 0;            // the deployments that come first, including the active one
  std::string predecessor = {};  // for begin_deployment(), once `ahead` is 0
  // The user and the start or arrival of the first of those ahead.
  std::string first_user = {};
  WallTime first_since = {};
};
// Fails with kNotFound if the client has lost its place.
Result<QueuePosition> find_queue_position(const Store& store, const std::string& stack,
                                          const std::string& id);

// Returns the command that removes the first place if its client has gone, or an empty one. No turn counts
// from before `term_start`, when the swarm may have had no leader.
Command expire_turn(const Context& context, const StackHistory& history, WallTime term_start);

}  // namespace panal::stacks
