// Lets bench/history skip time in a daemon: LD_PRELOAD, with FAST_CLOCK naming a file of eight bytes. It
// holds the seconds that are added to all clocks.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* skipped_seconds;
static int (*real_clock_gettime)(clockid_t, struct timespec*);

__attribute__((constructor)) static void map_file(void) {
  const int file = open(getenv("FAST_CLOCK"), O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  skipped_seconds = mmap(NULL, sizeof(int64_t), PROT_READ, MAP_SHARED, file, 0);
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (!real_clock_gettime) real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  const int result = real_clock_gettime(clock, now);
  if (result == 0 && skipped_seconds && (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC))
    now->tv_sec += *skipped_seconds;
  return result;
}

// The event loop must look at the clock again soon.
int timerfd_settime(int timer, int flags, const struct itimerspec* value, struct itimerspec* previous) {
  int (*real)(int, int, const struct itimerspec*, struct itimerspec*) = dlsym(RTLD_NEXT, "timerfd_settime");
  const struct itimerspec soon = {.it_value = {.tv_nsec = 5000000}};
  return real(timer, flags, flags == 0 && value->it_value.tv_sec > 0 ? &soon : value, previous);
}
