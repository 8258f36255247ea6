// Simulated users, who send any command to any container at any time. They remember what the daemon has
// acknowledged, so that the checker can verify that it survives a crash.
#pragma once
#include "sim/engine/daemon.h"

namespace panal::engine_sim {

// What the responses have promised about one container.
struct Promises {
  bool exists = false;   // it was created, and its removal was not requested
  bool removed = false;  // its removal was acknowledged
  // The outcome of the latest command, if it was acknowledged and no other one overlapped with it.
  DesiredState desired_state = DesiredState::kNone;
  uint64_t commands_sent = 0;
  int commands_in_flight = 0;
};

class Workload {
 public:
  explicit Workload(Machine& machine) : machine_(machine), random_(machine.random.fork(2)) {}

  void send_random_command(Daemon& daemon);
  // Forgets the promises that need not survive a power loss.
  void on_power_loss();

  std::map<std::string, Promises> promises;  // by container ID

 private:
  enum class Command {
    kStart,
    kStop,
    kRestart,
    kKill,
    kPause,
    kUnpause,
    kRemove,
    kForceRemove,
    kRename,
    kUpdate,
    kConnect,
    kDisconnect,
    kStat,
    kCommit,
    kExec,
    kWait
  };

  std::string random_name() { return "name" + std::to_string(random_.below(6)); }
  HostConfig random_host_config(const Daemon& daemon);
  Task<void> create(Daemon& daemon);
  Task<void> send(Daemon& daemon, LivePtr live, Command command);
  Task<Result<>> execute(Daemon& daemon, LivePtr live, Command command);

  Machine& machine_;
  sim::Random random_;
};

}  // namespace panal::engine_sim
