// Alerts on one node, for the daemon's whole life: the user's commands, and the sender. The commands work on
// any manager, and outside a swarm.
#pragma once
#include "alerts/sender.h"

namespace panal {

class Alerts {
 public:
  explicit Alerts(AlertContext context) : context_(std::move(context)), sender_(context_) {}
  // Call it once the swarm has resumed.
  void start(Scope& scope, CancelToken& stop) { scope.spawn(sender_.run(stop)); }

  Task<Result<AlertStatus>> status();
  // Adds the channel only if a test message reaches it, and returns it without its secrets.
  Task<Result<AlertChannel>> add(AlertChannel request);
  Task<Result<>> remove(std::string id);
  // Sends a test message to each channel, waits for its queued alerts, and returns the status with the
  // outcomes as the errors.
  Task<Result<AlertStatus>> test();
  // An empty URL ends the heartbeat. Another one must respond.
  Task<Result<>> set_heartbeat(std::string url);
  Task<Result<>> set_delay(Duration delay);

  // Adds the failed deliveries.
  void add_problems(DoctorReport& report) const;

 private:
  Result<AlertStatus> read_status() const;
  Task<Result<>> send_test(AlertChannel channel);
  Task<Result<>> wait_for_queued_alerts(AlertStatus& tested);

  const AlertContext context_;
  AlertSender sender_;
};

}  // namespace panal
