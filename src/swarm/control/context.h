// The control API validates what users request, and turns each request into a Command for the leader. It does
// no I/O: the HTTP handlers and the simulator's users call the same functions, and then propose the result.
// Error messages are Docker's wherever Docker has one.
//
// A command is built from one manager's store, which may lag behind. The store checks versions, names and
// ports again when it applies the command, and the leader checks references.
#pragma once
#include <functional>

#include "io/entropy.h"
#include "model/swarm_ports.h"
#include "store/store.h"

namespace panal::control {

// The inputs of one attempt at a request. A retry needs a new Context, because `now` has passed.
struct Context {
  const Store& store;
  Entropy& entropy;
  WallTime now;
  uint16_t data_port = kDataPort;

  // The remaining fields describe the manager that received the request. Each may be unset.

  // Finds a network of the manager's own engine by name, ID or ID prefix. Returns null if there is none.
  std::function<const Network*(const std::string& name)> find_local_network = nullptr;
  // Returns the subnets that the manager's host has routes to.
  std::function<std::vector<std::string>()> local_routes = nullptr;
  // Fails if every engine would reject the containers of this spec.
  std::function<Result<>(const ServiceSpec&)> check_runnable = nullptr;
  // Fails if the Raft group cannot afford to lose this manager.
  std::function<Result<>(const Node&)> check_demotion = nullptr;

  const Network* local_network(const std::string& name) const {
    return find_local_network ? find_local_network(name) : nullptr;
  }
};

// These errors have the prefixes of SwarmKit's gRPC errors, which dockerd passes on to its clients.
std::unexpected<Error> invalid_argument(const std::string& reason);
std::unexpected<Error> failed_precondition(const std::string& reason);

// Fails if another user has changed the object since the client read `version`. Status changes do not count,
// but a few other writes of the system do; see Meta::user_version.
Result<> check_version(const Meta& current, uint64_t version);

// Returns a command that creates `object`.
Command creation(const Context& context, Kind kind, Object object);
// Returns a command that writes `object`, a modified copy of a stored one, if check_version() passes.
Result<Command> replacement(const Context& context, Kind kind, Object object, uint64_t version);
Command removal(const Context& context, Kind kind, const std::string& id);

}  // namespace panal::control
