#include "daemon/idle_memory.h"

#include <malloc.h>

#include <algorithm>
#include <ctime>

namespace panal {

// The daemon is idle if it uses less than kMaxIdleCpuTime during kIdlePeriod.
static constexpr Duration kIdlePeriod = 1s;
static constexpr Duration kMaxIdleCpuTime = 20ms;

// A trim walks the whole heap. The next one waits until the daemon has done several times as much other work,
// so that periodic requests and health checks do not cause one each.
static constexpr int kWorkPerTrim = 10;
static constexpr Duration kMinWorkBetweenTrims = 20ms;

static Duration process_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return std::chrono::duration_cast<Duration>(std::chrono::seconds(time.tv_sec) +
                                              std::chrono::nanoseconds(time.tv_nsec));
}

void use_single_malloc_arena() { ::mallopt(M_ARENA_MAX, 1); }

IdleMemory::IdleMemory(Loop& loop, Events& events) : loop_(loop) { scope_.spawn(watch(events)); }

Task<void> IdleMemory::track(Task<void> request) {
  co_await std::move(request);
  on_activity();
}

Task<void> IdleMemory::watch(Events& events) {
  for (;;) {
    co_await events.changed().wait(loop_);
    on_activity();
  }
}

void IdleMemory::on_activity() {
  if (!is_waiting_ && process_cpu_time() >= next_trim_cpu_time_) scope_.spawn(trim_when_idle());
}

Task<void> IdleMemory::trim_when_idle() {
  is_waiting_ = true;
  for (bool is_busy = true; is_busy;) {
    const Duration before = process_cpu_time();
    co_await loop_.sleep(kIdlePeriod);
    is_busy = process_cpu_time() - before >= kMaxIdleCpuTime;
  }
  is_waiting_ = false;

  const Duration begin = process_cpu_time();
  ::malloc_trim(0);
  const Duration end = process_cpu_time();
  next_trim_cpu_time_ = end + std::max(kMinWorkBetweenTrims, (end - begin) * kWorkPerTrim);
}

}  // namespace panal
