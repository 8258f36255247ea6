// The container lifecycle as a pure function: next() maps a state and an input to a new state and a list of
// actions. It reads no clock and does no I/O. engine/containers/lifecycle_driver.h performs the actions.
//
// Invariant: the intent is stored before any step that cannot be undone. The desired state precedes a signal
// or a deletion, the run precedes the start of its process, and the exit precedes the teardown, which deletes
// conmon's exit file. Only commands, the removal of an --rm container and the daemon's startup change the
// desired state. Any other exit, a timer or a shutdown leaves it unchanged.
//
//   created, exited, restarting --start--> starting --> running <--> paused
//   running, paused --stop--> stopping
//   running, paused, stopping --exit--> exiting --> exited, restarting, or removing with --rm
//   created, exited, restarting, dead --remove--> removing --> removed, or dead if that fails
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "container/lifecycle/actions.h"
#include "container/lifecycle/state.h"

namespace panal::lifecycle {

// Facts about the daemon at the time of an input.
struct Context {
  WallTime now;
  std::string_view boot_id;
  // The daemon is stopping all containers before it exits. The next daemon applies their restart policies.
  bool stopping_containers = false;
  // The daemon is about to exit, and starts no more work.
  bool exiting = false;
};

// The caller stores `record`, replaces the memory, begins the sync, and performs the actions, in this order.
struct Transition {
  std::optional<Container> record;  // unset if unchanged; differs only in the fields of copy_status()
  Write write = Write::kLazy;
  Memory memory;
  // The command must not succeed before the record would survive a power loss. The actions need not wait.
  bool sync = false;
  std::vector<Action> actions;
};

// Returns Docker's error if the state does not allow a command, which then has no effect. An observation that
// no longer applies yields a transition that changes nothing.
//
// The caller serializes the inputs of a container while actions run. KillRequested, RemoveRequested,
// OomKilled and HealthProbed are exempt, because they must work while another command is blocked.
Result<Transition> next(const Container& c, const Memory& memory, const Input& input, const Context& context);

// Copies the fields that the state machine owns.
void copy_status(Container& to, const Container& from);

}  // namespace panal::lifecycle
