// The simulated host of the engine simulator: what the kernel and the disk hold. Processes, mounts,
// namespaces, interfaces, port rules and exit files survive a daemon crash but not a power loss. Files
// survive both, and database rows survive a power loss only if they were synced.
#pragma once
#include <deque>
#include <map>
#include <set>

#include "io/host_files_test.h"
#include "io/kernel_network.h"
#include "sim/random.h"
#include "sim/timeline.h"

namespace panal::engine_sim {

inline const std::string kContainersDir = "/data/containers";
inline const std::string kVolumesDir = "/data/volumes";

// What goes wrong at random, apart from daemon crashes and power losses.
struct Faults {
  double failed_call = 0;      // the probability that acquiring a resource fails
  bool disk_full = false;      // all writes that need space fail
  bool process_exits = false;  // processes exit on their own
  bool slow_bridges = false;   // setting up a bridge takes seconds, which delays the daemon's startup
};

struct Process {
  std::string container;
  std::string network_owner;  // the container whose network namespace it runs in
  bool ignores_sigterm = false;
  bool started = false;  // otherwise it is an init process that waits for the start
  bool frozen = false;
  std::optional<int> exit_when_thawed;
};

class Machine {
 public:
  Machine(uint64_t seed, bool verbose) : random(seed), verbose_(verbose) {}

  sim::Timeline timeline;
  Duration clock_offset{0};
  sim::SimLoop loop{timeline, 0, &clock_offset};  // runs the processes and the users
  sim::Random random;
  Faults faults;
  int boot = 1;

  test::MemoryFiles files;
  using Rows = std::map<std::pair<std::string, std::string>, std::string>;  // by kind and ID
  Rows rows;
  void write_row(const Rows::key_type& key, std::optional<std::string> json);
  uint64_t row_writes() const { return synced_writes_ + unsynced_.size(); }
  void sync_rows(uint64_t until);

  std::map<int, Process> processes;  // by PID, which is never reused
  std::set<std::string> runtime_states, mounts, namespaces;
  std::map<std::string, int> exit_files;
  std::map<std::string, BridgePlan> bridges;
  std::map<std::string, AttachPlan> interfaces;  // by the name of the host's end
  std::map<uint16_t, std::string> port_rules;    // container addresses by host port
  std::set<std::string> started_tasks;
  // Stands for inotify. It is null while no daemon runs.
  std::function<void(const std::string& container)> on_exit_file;

  int spawn(Process process);
  // Returns 0 if the container has no process.
  int pid_of(const std::string& container) const;
  void exit_after(Duration delay, int pid, int exit_code);
  void exit_now(int pid, int exit_code);
  // Keeps a random prefix of the unsynced rows.
  void lose_power();

  void note(const std::string& text);
  // Keeps only the first violation.
  void violate(const std::string& text);
  const std::string& violation() const { return violation_; }
  uint64_t trace_hash() const { return hash_; }
  void print_trace() const;

 private:
  int next_pid_ = 100;
  Rows synced_rows_;
  uint64_t synced_writes_ = 0;
  std::deque<std::pair<Rows::key_type, std::optional<std::string>>> unsynced_;
  const bool verbose_;
  std::deque<std::string> trace_;
  uint64_t hash_ = 0;
  std::string violation_;
};

// Every call with which one daemon process changes the machine passes this gate. The daemon dies just before
// the call that `crash_at` selects. That call and all later ones fail without any effect.
class IoGate {
 public:
  enum class Kind { kRelease, kAcquire, kAllocateDisk };

  IoGate(Machine& machine, Loop& loop) : machine_(machine), loop_(loop) {}

  Result<> call(std::string_view name, std::string_view object, Kind kind = Kind::kRelease);
  // The same after a random delay.
  Task<Result<>> slow_call(std::string name, std::string object, Kind kind = Kind::kRelease);

  Task<void> delay(Duration duration) { co_await loop_.sleep(duration); }

  uint64_t calls = 0;
  uint64_t crash_at = 0;  // 0 for never
  bool dead = false;

 private:
  Machine& machine_;
  Loop& loop_;
};

}  // namespace panal::engine_sim
