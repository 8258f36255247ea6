// Decides, poll by poll, whether a container is ready for `--wait`. It has no I/O.
#pragma once
#include <optional>

#include "client/container_types.h"

namespace panal::compose {

class ContainerReadiness {
 public:
  // Docker Compose first checks a container after this time, so it notices one that exits at once.
  static constexpr Duration kMinUptime = 500ms;
  // A container may restart for this long while a service that it needs is starting.
  static constexpr Duration kRestartTimeout = 1min;
  // The start time is on the daemon's clock, which is assumed to differ from this one by less.
  static constexpr Duration kMaxClockSkew = 1min;

  // Returns whether the container is healthy, or has no health check and has stayed up.
  bool observe(const client::ContainerDetails& container, MonoTime now, WallTime wall_now) {
    const bool has_restarted = running_since_ && container.started != started_;
    const bool is_running = container.status == "running" && !container.is_restarting;
    if (has_restarted || container.is_restarting) {
      if (!first_restart_) first_restart_ = now;
      last_restart_ = now;
    }
    if (has_restarted || !is_running) running_since_.reset();
    if (!is_running) return false;

    if (!running_since_) running_since_ = now;
    started_ = container.started;
    const bool is_old = !first_restart_ && started_ && wall_now - *started_ > kMaxClockSkew;
    const bool is_ready = container.health.empty() ? is_old || now - *running_since_ >= kMinUptime
                                                   : container.health == "healthy";
    if (is_ready) first_restart_.reset();
    return is_ready;
  }

  bool keeps_restarting() const {
    return first_restart_ && last_restart_ - *first_restart_ >= kRestartTimeout;
  }

 private:
  std::optional<WallTime> started_;
  std::optional<MonoTime> running_since_;
  std::optional<MonoTime> first_restart_;  // since the container was last ready
  MonoTime last_restart_;
};

}  // namespace panal::compose
