/* panal-slim.so is preloaded into conmon and the runtime that it starts (sys/crun/slim_library.h). Both
   programs also work without it. It does three things:

   1. It replaces libsystemd, whose soname it has. Both programs link to that for the journal, for readiness
      messages and for systemd's cgroup driver. Panal uses none of these, and libsystemd brings six more
      libraries, which account for a third of conmon's load time and memory. The replacements return ENOSYS.
   2. An idle conmon releases the code pages that it has touched. They are shared with every other conmon and
      with the page cache, and are mapped again when they are used.
   3. The terminal of an exec gets its size when it is created. crun sets the size from another process, and
      the command may start before that.

   The library has no state, opens no descriptors, writes no output, and is thread-safe. */
#define _GNU_SOURCE
#include <errno.h>
#include <link.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define UNSUPPORTED(name) \
  int name(void);         \
  int name(void) { return -ENOSYS; }
UNSUPPORTED(sd_bus_call)
UNSUPPORTED(sd_bus_default_system)
UNSUPPORTED(sd_bus_default_user)
UNSUPPORTED(sd_bus_error_get_errno)
UNSUPPORTED(sd_bus_match_signal_async)
UNSUPPORTED(sd_bus_message_append)
UNSUPPORTED(sd_bus_message_append_array)
UNSUPPORTED(sd_bus_message_append_basic)
UNSUPPORTED(sd_bus_message_append_strv)
UNSUPPORTED(sd_bus_message_close_container)
UNSUPPORTED(sd_bus_message_new_method_call)
UNSUPPORTED(sd_bus_message_open_container)
UNSUPPORTED(sd_bus_message_read)
UNSUPPORTED(sd_bus_process)
UNSUPPORTED(sd_bus_wait)
UNSUPPORTED(sd_journal_send_with_location)
UNSUPPORTED(sd_journal_sendv_with_location)
UNSUPPORTED(sd_notify)
UNSUPPORTED(sd_notify_barrier)

/* The functions above allocate nothing, so these have nothing to free. */
void sd_bus_error_free(void* error);
void sd_bus_error_free(void* error) { (void)error; }
void* sd_bus_message_unref(void* message);
void* sd_bus_message_unref(void* message) {
  (void)message;
  return NULL;
}
void* sd_bus_unref(void* bus);
void* sd_bus_unref(void* bus) {
  (void)bus;
  return NULL;
}

/* A segment without PF_W equals its file, so its pages can be dropped. Data that the loader has relocated and
   then made read-only belongs to a segment with PF_W. */
static int release_code_pages(struct dl_phdr_info* object, size_t size, void* page) {
  (void)size;
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr)* segment = &object->dlpi_phdr[i];
    if (segment->p_type != PT_LOAD || (segment->p_flags & PF_W)) continue;
    const size_t mask = *(const size_t*)page - 1, begin = (object->dlpi_addr + segment->p_vaddr) & ~mask,
                 end = (object->dlpi_addr + segment->p_vaddr + segment->p_memsz + mask) & ~mask;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): ELF headers hold addresses as integers. */
    (void)madvise((void*)begin, end - begin, MADV_DONTNEED);
  }
  return 0;
}

/* The kernel writes the remaining time to the timeout, so it gets a copy. */
static int kernel_ppoll(struct pollfd* fds, nfds_t count, const struct timespec* timeout,
                        const sigset_t* mask) {
  struct timespec remaining = timeout ? *timeout : (struct timespec){0, 0};
#ifdef SYS_ppoll_time64
  const long number = sizeof(time_t) > sizeof(long) ? SYS_ppoll_time64 : SYS_ppoll;
#else
  const long number = SYS_ppoll;
#endif
  return (int)syscall(number, fds, count, timeout ? &remaining : NULL, mask, (size_t)_NSIG / 8);
}

enum { kIdleNs = 500000000, kNsPerSecond = 1000000000 };

/* GLib's main loop waits here, or in poll() on Debian 12. A wait with a signal mask must not be split. */
int ppoll(struct pollfd* fds, nfds_t count, const struct timespec* timeout, const sigset_t* mask) {
  if (mask || (timeout && timeout->tv_sec < 1)) return kernel_ppoll(fds, count, timeout, mask);
  const int ready = kernel_ppoll(fds, count, &(struct timespec){0, kIdleNs}, NULL);
  if (ready != 0) return ready;
  size_t page = (size_t)sysconf(_SC_PAGESIZE);
  const int saved_errno = errno;
  dl_iterate_phdr(release_code_pages, &page);
  errno = saved_errno;
  if (!timeout) return kernel_ppoll(fds, count, NULL, NULL);
  struct timespec rest = {timeout->tv_sec, timeout->tv_nsec - kIdleNs};
  if (rest.tv_nsec < 0) rest = (struct timespec){rest.tv_sec - 1, rest.tv_nsec + kNsPerSecond};
  return kernel_ppoll(fds, count, &rest, NULL);
}

int poll(struct pollfd* fds, nfds_t count, int timeout_ms) {
  const struct timespec timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000000L};
  return ppoll(fds, count, timeout_ms < 0 ? NULL : &timeout, NULL);
}

/* crun calls this for a new terminal, before it starts the command and clears the environment. The variable
   has the form "ROWS COLUMNS". */
int unlockpt(int terminal) {
  const char* text = getenv("PANAL_TERMINAL_SIZE");
  if (text) {
    char* rest = NULL;
    struct winsize size = {.ws_row = (unsigned short)strtoul(text, &rest, 10)};
    size.ws_col = (unsigned short)strtoul(rest, NULL, 10);
    (void)ioctl(terminal, TIOCSWINSZ, &size);
  }
  const int is_locked = 0;
  return ioctl(terminal, TIOCSPTLCK, &is_locked);
}
