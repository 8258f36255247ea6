// Injects faults into a swarm with cluster volumes. Most of them hit a node that has a copy, and each one
// ends by itself after a while.
#pragma once
#include "sim/volumes/checker.h"

namespace panal::volume_sim {

class Faults {
 public:
  Faults(sim::SimWorld& world, Hosts& hosts, const Checker& checker)
      : world_(world), hosts_(hosts), checker_(checker), random_(world.random.fork(20)) {}

  void inject_one(Duration duration);
  // Stops the daemon as for an upgrade, and starts it again after `downtime`.
  void restart_daemon(int node, Duration downtime);
  void cut_power(int node);
  // A copy of a node's pool and of its volume records, as in a backup of the whole machine.
  struct DiskImage {
    int node = 0;
    std::map<std::string, Disk::Volume> volumes;
    std::map<std::string, std::string> records;  // by path
  };
  DiskImage copy_disk(int node);
  // Leaves the machine off.
  void restore_disk(const DiskImage& image);
  void start(int node);
  // Ends all faults.
  void heal();

 private:
  int pick_node();
  void after(Duration delay, std::function<void()> undo);
  void isolate(int node, bool is_isolated);
  void suspend(int node, Duration duration);
  void partition(int node, Duration duration);
  void cut_all_power(Duration duration);
  void fill_disk(int node, Duration duration);

  sim::SimWorld& world_;
  Hosts& hosts_;
  const Checker& checker_;
  sim::Random random_;
  int generation_ = 0;  // heal() cancels the pending ends of faults
};

}  // namespace panal::volume_sim
