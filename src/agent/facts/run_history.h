// What the node remembers about the runs of one container, because its record describes only the latest one.
// This code does no I/O.
#pragma once
#include "container/lifecycle/state.h"
#include "model/node_facts.h"

namespace panal {

class RunHistory {
 public:
  // Call it after each start, exit, pause and change of health, and at next_change(). Further calls are
  // harmless.
  void observe(const Container& c, const lifecycle::Memory& memory, MonoTime now, WallTime wall_now);
  // Returns when the current run will have lasted, if that resets failures().
  std::optional<MonoTime> next_change() const;

  // See ContainerFacts for these three.
  uint32_t failures() const { return failures_; }
  int exit_code() const { return exit_code_; }
  bool is_out_of_memory() const { return is_out_of_memory_; }
  bool is_in_crash_loop() const { return failures_ == kMaxFailureCount; }
  // Stays true across a restart, until the health check passes.
  bool is_unhealthy() const { return is_unhealthy_; }
  // Returns the time from which the Uptime counts. It is unset unless the container is up and, if it has a
  // health check, healthy.
  std::optional<MonoTime> ready_since() const { return ready_since_; }

 private:
  void begin_run(const Container& c, MonoTime now, WallTime wall_now);
  void observe_run(const Container& c, const lifecycle::Memory& memory, MonoTime now);
  void end_run(const Container& c);
  Duration recovery_time() const;

  WallTime begun_run_, ended_run_;  // The start time in the record identifies a run.
  std::optional<MonoTime> up_since_, ready_since_, paused_since_;
  uint32_t failures_ = 0;
  uint32_t short_runs_ = 0;  // how many of the latest runs in a row have ended within kLastingRunTime
  int exit_code_ = 0;
  bool is_out_of_memory_ = false;
  bool is_unhealthy_ = false;
  bool awaits_health_ = false;  // The health check has not decided on the latest run.
};

}  // namespace panal
