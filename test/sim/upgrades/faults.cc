#include "sim/upgrades/faults.h"

#include <algorithm>

namespace panal::upgrade_sim {

Faults::Faults(World& world, Programs& programs, DataChecker& checker)
    : world_(world), programs_(programs), checker_(checker), random_(world.random.fork(3)) {
  world.host.between_steps = std::bind_front(&Faults::step, this);
}

void Faults::step() {
  checker_.read_transfers();
  if (random_.chance(0.3)) programs_.tick();
  awaits_pause_ &= !is_pausing();
  if (!awaits_pause_ && steps_left_ >= 0) {
    --steps_left_;
    if (steps_left_ < 0) strike();
  }
}

bool Faults::is_pausing() const {
  const auto is_paused = [this](const SimContainer& container) {
    return container.paused_until > world_.host.now;
  };
  return std::ranges::any_of(world_.engine.containers, is_paused);
}

void Faults::strike() {
  static constexpr std::array kNames = {"a kill", "a power cut", "a full disk", "a stall"};
  const std::string moment = has_unfinished_exchange(world_) ? " during an exchange"
                             : is_pausing()                  ? " during a pause"
                                                             : "";
  const std::string text = kNames.at(static_cast<size_t>(kind_)) + moment;
  world_.note("    " + text);
  world_.count("fault: " + text);
  has_failed |= kind_ >= Kind::kFullDisk;
  if (kind_ == Kind::kFullDisk)
    (random_.chance(0.6) ? world_.disk.is_first_disk_full : world_.disk.is_second_disk_full) = true;
  else if (kind_ == Kind::kStall)
    programs_.run_for(random_.chance(0.5) ? 10s : 20min);
  else
    world_.host.is_killed = true;
}

void Faults::cut_power() {
  world_.mover.cut_power(random_);
  programs_.reboot();
  // Afterwards, nothing shows whether the services had worked, so their earlier checkpoint may stay.
  checker_.note_setback();
}

void Faults::maybe_cut_power() {
  if (!random_.chance(rate / 8)) return;
  world_.note("    a power cut");
  world_.count("fault: a power cut between two orders");
  cut_power();
}

void Faults::make_room() { world_.disk.is_first_disk_full = world_.disk.is_second_disk_full = false; }

std::optional<Result<>> Faults::run(const std::function<Result<>()>& process) {
  static constexpr std::array kLengths = {12, 40, 80};
  kind_ = static_cast<Kind>(random_.below(may_fail ? 4 : 2));
  steps_left_ = random_.chance(rate) ? random_.between(0, random_.pick(kLengths)) : -1;
  awaits_pause_ = steps_left_ >= 0 && random_.chance(0.15);
  if (awaits_pause_) steps_left_ %= 8;
  Result<> result = process();
  steps_left_ = -1;
  checker_.read_transfers();
  if (!std::exchange(world_.host.is_killed, false)) return result;
  if (kind_ == Kind::kPowerCut)
    cut_power();
  else
    programs_.run_for(random_.between(0s, 8s));
  return std::nullopt;
}

}  // namespace panal::upgrade_sim
