// Shows a program another day: LD_PRELOAD, with the seconds that are added in THAT_DAY, or the path of a file
// that has them and may change. The wall clock alone is moved, so that no timer waits for a moment of the
// other day.
//
// THAT_DAY_JUMPS names a file in which aging.py records jumps of whole days. They also apply to the times
// that the kernel gives to files and packets: each gets the days that had passed by then.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <fts.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { kJumpsBytes = 4096, kFutureSeconds = 3600 };

struct jumps {
  _Atomic int64_t count;
  struct {
    int64_t at_ns;          // By the machine's clock.
    int64_t total_seconds;  // This jump and all earlier ones.
  } list[];
};

static const struct jumps* jumps;
static FTSENT* (*next_fts_read)(FTS*);
static ssize_t (*next_recvmsg)(int, struct msghdr*, int);

// The mapping still works after a program has entered a sandbox or cleared its environment.
__attribute__((constructor)) static void set_up(void) {
  next_fts_read = dlsym(RTLD_NEXT, "fts_read");
  next_recvmsg = dlsym(RTLD_NEXT, "recvmsg");
  const char* path = getenv("THAT_DAY_JUMPS");
  const int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return;
  jumps = mmap(NULL, kJumpsBytes, PROT_READ, MAP_SHARED, file, 0);
  if (jumps == MAP_FAILED) abort();
  close(file);
}

static time_t jumped_by(struct timespec moment) {
  int64_t count = jumps ? jumps->count : 0;
  while (count > 0 && jumps->list[count - 1].at_ns > moment.tv_sec * 1000000000 + moment.tv_nsec) --count;
  return count > 0 ? jumps->list[count - 1].total_seconds : 0;
}

// A time in the machine's future is not the kernel's: a program has set it, and it already includes the
// jumps.
static void shift(struct timespec* moment) {
  struct timespec now;
  if (!jumps || moment->tv_sec < 0 || syscall(SYS_clock_gettime, CLOCK_REALTIME, &now) != 0) return;
  if (moment->tv_sec < now.tv_sec + kFutureSeconds) moment->tv_sec += jumped_by(*moment);
}

static void shift_stat(struct stat* status) {
  shift(&status->st_atim);
  shift(&status->st_mtim);
  shift(&status->st_ctim);
}

static time_t added(void) {
  const char* text = getenv("THAT_DAY");
  if (!text || *text != '/') return text ? atol(text) : 0;
  char seconds[24] = "";
  const int file = open(text, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  if (read(file, seconds, sizeof seconds - 1) < 0) seconds[0] = 0;
  close(file);
  return atol(seconds);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const long done = syscall(SYS_clock_gettime, clock, now);
  if (done == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
    now->tv_sec += jumped_by(*now) + added();
  return (int)done;
}

int gettimeofday(struct timeval* restrict now, void* restrict zone) {
  (void)zone;
  struct timespec at;
  if (clock_gettime(CLOCK_REALTIME, &at) != 0) return -1;
  now->tv_sec = at.tv_sec;
  now->tv_usec = at.tv_nsec / 1000;
  return 0;
}

time_t time(time_t* now) {
  struct timespec at;
  clock_gettime(CLOCK_REALTIME, &at);
  if (now) *now = at.tv_sec;
  return at.tv_sec;
}

int fstatat(int directory, const char* restrict path, struct stat* restrict status, int flags) {
  if (syscall(SYS_newfstatat, directory, path, status, flags) != 0) return -1;
  shift_stat(status);
  return 0;
}

int fstat(int file, struct stat* status) {
  if (syscall(SYS_fstat, file, status) != 0) return -1;
  shift_stat(status);
  return 0;
}

int stat(const char* restrict path, struct stat* restrict status) {
  return fstatat(AT_FDCWD, path, status, 0);
}

int lstat(const char* restrict path, struct stat* restrict status) {
  return fstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
}

int fstatat64(int, const char* restrict, struct stat64* restrict, int) __attribute__((alias("fstatat")));
int fstat64(int, struct stat64*) __attribute__((alias("fstat")));
int stat64(const char* restrict, struct stat64* restrict) __attribute__((alias("stat")));
int lstat64(const char* restrict, struct stat64* restrict) __attribute__((alias("lstat")));

int statx(int directory, const char* restrict path, int flags, unsigned mask, struct statx* restrict status) {
  if (syscall(SYS_statx, directory, path, flags, mask, status) != 0) return -1;
  struct statx_timestamp* times[] = {&status->stx_atime, &status->stx_btime, &status->stx_ctime,
                                     &status->stx_mtime};
  for (size_t i = 0; i < sizeof times / sizeof *times; ++i) {
    struct timespec moment = {times[i]->tv_sec, times[i]->tv_nsec};
    shift(&moment);
    times[i]->tv_sec = moment.tv_sec;
  }
  return 0;
}

// The C library does not call the functions above.
FTSENT* fts_read(FTS* walk) {
  FTSENT* entry = next_fts_read(walk);
  if (entry && !(walk->fts_options & FTS_NOSTAT) && entry->fts_info != FTS_NS) shift_stat(entry->fts_statp);
  return entry;
}

ssize_t recvmsg(int socket, struct msghdr* message, int flags) {
  const ssize_t size = next_recvmsg(socket, message, flags);
  for (struct cmsghdr* header = size < 0 ? NULL : CMSG_FIRSTHDR(message); header;
       header = CMSG_NXTHDR(message, header))
    if (header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_TIMESTAMPNS)
      shift((struct timespec*)CMSG_DATA(header));
  return size;
}
