// Disturbs the client at home at one of its steps. Between any two steps, the containers may write.
#pragma once
#include "sim/upgrades/data_checker.h"

namespace panal::upgrade_sim {

class Faults {
 public:
  Faults(World& world, Programs& programs, DataChecker& checker);

  // Returns nothing if the process has not survived. A disk that has filled stays full.
  std::optional<Result<>> run(const std::function<Result<>()>& process);
  // For the time between two processes.
  void maybe_cut_power();
  bool is_disk_full() const { return world_.disk.is_first_disk_full || world_.disk.is_second_disk_full; }
  void make_room();

  double rate = 0;          // the share of the processes that get a fault
  bool may_fail = true;     // Otherwise, the faults are only those that a repetition overcomes.
  bool has_failed = false;  // A disk has been full or slow. The reader clears it.

 private:
  enum class Kind { kKill, kPowerCut, kFullDisk, kStall };

  void step();
  bool is_pausing() const;
  void strike();
  void cut_power();

  World& world_;
  Programs& programs_;
  DataChecker& checker_;
  sim::Random random_;
  Kind kind_ = Kind::kKill;
  int steps_left_ = -1;
  bool awaits_pause_ = false;  // The steps count only from then on, because a pause has few of them.
};

}  // namespace panal::upgrade_sim
