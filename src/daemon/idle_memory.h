// Returns freed heap memory to the kernel once the daemon has become idle after a period of work. glibc
// otherwise keeps the peak of a build or a pull resident. An idle daemon has no timer for this.
#pragma once
#include "engine/events.h"
#include "io/loop.h"

namespace panal {

// Makes all threads share one malloc arena, because malloc_trim() does not shrink the top of the others. Must
// be called before any thread starts.
void use_single_malloc_arena();

class IdleMemory {
 public:
  // Every event counts as activity, which covers the work that a swarm assigns to this node.
  IdleMemory(Loop& loop, Events& events);

  // Runs the handler of a request, and counts its end as activity.
  Task<void> track(Task<void> request);

 private:
  Task<void> watch(Events& events);
  void on_activity();
  Task<void> trim_when_idle();

  Loop& loop_;
  Duration next_trim_cpu_time_{0};  // The daemon's CPU time from which another trim is worthwhile.
  bool is_waiting_ = false;
  Scope scope_;
};

}  // namespace panal
