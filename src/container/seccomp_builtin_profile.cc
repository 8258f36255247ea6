// A system call that is listed as denied fails with EPERM. One that is not listed at all fails with ENOSYS,
// so that a C library that is newer than this list falls back to an older call.
#include "container/seccomp_builtin_profile.h"

#include <sched.h>

#include <cerrno>

#include "base/json.h"
#include "base/text.h"

namespace panal {
namespace {

// Every container may use these. The lists include the 32-bit variants.
constexpr std::string_view kAllowed[] = {
    // Processes and threads
    // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): each element is a list that can span several lines.
    "fork vfork execve execveat exit exit_group wait4 waitid waitpid getpid getppid gettid getpgid getpgrp "
    "setpgid getsid setsid prctl set_tid_address get_thread_area set_thread_area get_robust_list "
    "set_robust_list rseq restart_syscall pidfd_open process_mrelease getrlimit ugetrlimit setrlimit "
    "prlimit64 getrusage times uretprobe",
    // Debugging. The kernel checks that the caller may access the target.
    "ptrace process_vm_readv process_vm_writev",
    // Credentials and sandboxes
    "getuid getuid32 geteuid geteuid32 getresuid getresuid32 getgid getgid32 getegid getegid32 getresgid "
    "getresgid32 getgroups getgroups32 setuid setuid32 setreuid setreuid32 setresuid setresuid32 setfsuid "
    "setfsuid32 setgid setgid32 setregid setregid32 setresgid setresgid32 setfsgid setfsgid32 setgroups "
    "setgroups32 capget capset seccomp landlock_create_ruleset landlock_add_rule landlock_restrict_self",
    // Scheduling
    "sched_yield sched_getaffinity sched_setaffinity sched_getattr sched_setattr sched_getparam "
    "sched_setparam sched_getscheduler sched_setscheduler sched_get_priority_min sched_get_priority_max "
    "sched_rr_get_interval sched_rr_get_interval_time64 getpriority setpriority ioprio_get ioprio_set getcpu",
    // Signals
    "kill tkill tgkill pidfd_send_signal pause sigaltstack sigprocmask sigreturn signalfd signalfd4 "
    "rt_sigaction rt_sigprocmask rt_sigpending rt_sigsuspend rt_sigreturn rt_sigtimedwait "
    "rt_sigtimedwait_time64 rt_sigqueueinfo rt_tgsigqueueinfo",
    // Memory
    "brk mmap mmap2 mremap munmap mprotect madvise msync mincore mseal mlock mlock2 mlockall munlock "
    "munlockall remap_file_pages membarrier memfd_create memfd_secret map_shadow_stack pkey_alloc pkey_free "
    "pkey_mprotect",
    // Futexes
    "futex futex_time64 futex_wait futex_waitv futex_wake futex_requeue",
    // File descriptors
    "open openat openat2 creat close close_range dup dup2 dup3 fcntl fcntl64 flock ioctl pipe pipe2 eventfd "
    "eventfd2 name_to_handle_at",
    // Reading and writing
    "read readv pread64 preadv preadv2 write writev pwrite64 pwritev pwritev2 lseek _llseek sendfile "
    "sendfile64 copy_file_range splice vmsplice tee readahead fadvise64 fadvise64_64 fallocate truncate "
    "truncate64 ftruncate ftruncate64 sync syncfs fsync fdatasync sync_file_range cachestat",
    // Asynchronous I/O
    "io_setup io_submit io_cancel io_destroy io_getevents io_pgetevents io_pgetevents_time64",
    // Directories and links
    "getcwd chdir fchdir getdents getdents64 mkdir mkdirat rmdir mknod mknodat link linkat symlink symlinkat "
    "readlink readlinkat unlink unlinkat rename renameat renameat2",
    // File metadata
    "stat stat64 lstat lstat64 fstat fstat64 fstatat64 newfstatat statx statfs statfs64 fstatfs fstatfs64 "
    "statmount listmount access faccessat faccessat2 umask chmod fchmod fchmodat fchmodat2 chown chown32 "
    "lchown lchown32 fchown fchown32 fchownat utime utimes futimesat utimensat utimensat_time64",
    // Extended attributes
    "getxattr lgetxattr fgetxattr getxattrat setxattr lsetxattr fsetxattr setxattrat listxattr llistxattr "
    "flistxattr listxattrat removexattr lremovexattr fremovexattr removexattrat",
    // Waiting for events
    "select _newselect pselect6 pselect6_time64 poll ppoll ppoll_time64 epoll_create epoll_create1 epoll_ctl "
    "epoll_ctl_old epoll_wait epoll_wait_old epoll_pwait epoll_pwait2 inotify_init inotify_init1 "
    "inotify_add_watch inotify_rm_watch fanotify_mark",
    // Sockets, except socket() itself
    "socketcall socketpair bind listen accept accept4 connect shutdown getsockname getpeername getsockopt "
    "setsockopt send sendto sendmsg sendmmsg recv recvfrom recvmsg recvmmsg recvmmsg_time64",
    // System V and POSIX IPC
    "ipc shmget shmat shmdt shmctl semget semop semtimedop semtimedop_time64 semctl msgget msgsnd msgrcv "
    "msgctl mq_open mq_unlink mq_getsetattr mq_notify mq_timedsend mq_timedsend_time64 mq_timedreceive "
    "mq_timedreceive_time64",
    // Clocks. The kernel requires CAP_SYS_TIME for adjustments, but not for queries.
    "time gettimeofday clock_gettime clock_gettime64 clock_getres clock_getres_time64 adjtimex clock_adjtime "
    "clock_adjtime64 nanosleep clock_nanosleep clock_nanosleep_time64",
    // Timers
    "alarm getitimer setitimer timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 "
    "timer_settime timer_settime64 timerfd_create timerfd_gettime timerfd_gettime64 timerfd_settime "
    "timerfd_settime64",
    // System information
    "uname sysinfo getrandom riscv_hwprobe",
};

struct Conditional {
  std::string_view any_of, calls;
};

constexpr Conditional kByArchitecture[] = {
    {"amd64", "arch_prctl modify_ldt"},
    {"arm arm64", "set_tls cacheflush breakpoint arm_fadvise64_64 arm_sync_file_range sync_file_range2"},
    {"ppc64le", "swapcontext sync_file_range2"},
    {"riscv64", "riscv_flush_icache"},
    {"s390x", "s390_runtime_instr s390_pci_mmio_read s390_pci_mmio_write"},
};

// Each call is in one row only, because a container without any of the row's capabilities is denied the call.
constexpr Conditional kByCapability[] = {
    {"CAP_SYS_ADMIN",
     "unshare setns sethostname setdomainname mount umount umount2 fsopen fsconfig fsmount fspick open_tree "
     "move_mount mount_setattr quotactl quotactl_fd fanotify_init lookup_dcookie lsm_list_modules "
     "lsm_get_self_attr lsm_set_self_attr"},
    {"CAP_SYS_ADMIN CAP_BPF", "bpf"},
    {"CAP_SYS_ADMIN CAP_PERFMON", "perf_event_open"},
    {"CAP_SYS_ADMIN CAP_SYSLOG", "syslog"},
    {"CAP_DAC_READ_SEARCH", "open_by_handle_at"},
    {"CAP_SYS_BOOT", "reboot"},
    {"CAP_SYS_CHROOT", "chroot"},
    {"CAP_SYS_MODULE", "init_module finit_module delete_module"},
    {"CAP_SYS_NICE", "mbind get_mempolicy set_mempolicy set_mempolicy_home_node"},
    {"CAP_SYS_PACCT", "acct"},
    {"CAP_SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"CAP_SYS_RAWIO", "ioperm iopl"},
    {"CAP_SYS_TIME", "stime settimeofday clock_settime clock_settime64"},
    {"CAP_SYS_TTY_CONFIG", "vhangup"},
};

// No capability allows these: they act on the whole host, expose a large attack surface, or are obsolete.
constexpr std::string_view kDenied =
    "add_key request_key keyctl io_uring_setup io_uring_enter io_uring_register userfaultfd kexec_load "
    "kexec_file_load swapon swapoff pivot_root migrate_pages move_pages uselib ustat sysfs _sysctl bdflush "
    "nfsservctl create_module query_module get_kernel_syms vm86 vm86old";

Json split_names(std::string_view text) { return to_json(split(text, ' ')); }

JsonObject allow(std::string_view calls) {
  return {{"names", split_names(calls)}, {"action", "SCMP_ACT_ALLOW"}};
}

JsonObject deny(std::string_view calls, int error = EPERM) {
  return {{"names", split_names(calls)}, {"action", "SCMP_ACT_ERRNO"}, {"errnoRet", error}};
}

// These two add an "includes" or "excludes" condition. `kind` is "caps" or "arches", and `values` is
// separated by spaces.
JsonObject only_with(JsonObject rule, const char* kind, std::string_view values) {
  rule["includes"].emplace_object()[kind] = split_names(values);
  return rule;
}

JsonObject only_without(JsonObject rule, const char* kind, std::string_view values) {
  Json& excludes = rule["excludes"];
  if (excludes.is_null()) excludes.emplace_object();
  excludes.get_object()[kind] = split_names(values);
  return rule;
}

// Limits a rule to calls whose argument `index` compares to `value`. With SCMP_CMP_MASKED_EQ, `value` is the
// mask and `masked` is the expected result.
JsonObject if_argument(JsonObject rule, int index, const char* op, uint64_t value, uint64_t masked = 0) {
  rule["args"].emplace_array().push_back(
      JsonObject{{"index", index}, {"op", op}, {"value", value}, {"valueTwo", masked}});
  return rule;
}

// Allows socket() for the known address families, except AF_ALG and AF_VSOCK. AF_VSOCK is not isolated by
// network namespaces. AF_ALG exposes the kernel's cryptography drivers, which have had privilege escalation
// bugs.
void add_socket_rules(JsonArray& rules) {
  constexpr uint64_t kAlg = 38, kNfc = 39, kVsock = 40;
  rules.push_back(if_argument(allow("socket"), 0, "SCMP_CMP_LT", kAlg));
  rules.push_back(if_argument(deny("socket"), 0, "SCMP_CMP_EQ", kAlg));
  rules.push_back(if_argument(allow("socket"), 0, "SCMP_CMP_EQ", kNfc));
  rules.push_back(if_argument(deny("socket"), 0, "SCMP_CMP_EQ", kVsock));
  // The kernel ignores the upper 32 bits of the argument, so an open range would also allow the denied
  // families.
  constexpr uint64_t kFamilyCount = 46;
  for (uint64_t family = kVsock + 1; family < kFamilyCount; ++family)
    rules.push_back(if_argument(allow("socket"), 0, "SCMP_CMP_EQ", family));
}

// A process may query its personality and change what uname reports, but not turn off ASLR.
void add_personality_rules(JsonArray& rules) {
  constexpr uint64_t kLinux = 0, kLinux32 = 0x8, kUname26 = 0x20000, kNoRandomize = 0x40000;
  constexpr uint64_t kQuery = 0xffffffff, kTopBit = 0x80000000;
  for (const uint64_t value : {kLinux, kLinux32, kUname26, kLinux32 | kUname26, kQuery})
    rules.push_back(if_argument(allow("personality"), 0, "SCMP_CMP_EQ", value));
  // kQuery has the kNoRandomize bit too, so the mask includes the top bit to exempt it from this rule.
  rules.push_back(
      if_argument(deny("personality"), 0, "SCMP_CMP_MASKED_EQ", kTopBit | kNoRandomize, kNoRandomize));
}

// Allows clone() with a flag that creates a namespace, and clone3() at all, only with CAP_SYS_ADMIN.
void add_clone_rules(JsonArray& rules) {
  constexpr uint64_t kNamespaceFlags[] = {CLONE_NEWNS,   CLONE_NEWCGROUP, CLONE_NEWUTS, CLONE_NEWIPC,
                                          CLONE_NEWUSER, CLONE_NEWPID,    CLONE_NEWNET};
  const auto add_by_flags = [&rules](const JsonObject& action, uint64_t mask, uint64_t masked) {
    const JsonObject rule = only_without(action, "caps", "CAP_SYS_ADMIN");
    // The flags are the second argument on s390x.
    rules.push_back(
        only_without(if_argument(rule, 0, "SCMP_CMP_MASKED_EQ", mask, masked), "arches", "s390x"));
    rules.push_back(only_with(if_argument(rule, 1, "SCMP_CMP_MASKED_EQ", mask, masked), "arches", "s390x"));
  };
  uint64_t all = 0;
  for (const uint64_t flag : kNamespaceFlags) {
    add_by_flags(deny("clone"), flag, flag);
    all |= flag;
  }
  add_by_flags(allow("clone"), all, 0);
  // A filter cannot read the flags of clone3, which are in memory. ENOSYS makes the C library use clone.
  rules.push_back(only_without(deny("clone3", ENOSYS), "caps", "CAP_SYS_ADMIN"));
  rules.push_back(only_with(allow("clone clone3"), "caps", "CAP_SYS_ADMIN"));
}

JsonObject architecture(const char* native, std::string_view compatible) {
  return {{"architecture", native}, {"subArchitectures", split_names(compatible)}};
}

}  // namespace

std::string builtin_seccomp_profile() {
  JsonArray rules;
  for (const std::string_view calls : kAllowed) rules.push_back(allow(calls));
  for (const auto& [architectures, calls] : kByArchitecture)
    rules.push_back(only_with(allow(calls), "arches", architectures));
  for (const auto& [capabilities, calls] : kByCapability) {
    for (const auto& capability : split(capabilities, ' '))
      rules.push_back(only_with(allow(calls), "caps", capability));
    rules.push_back(only_without(deny(calls), "caps", capabilities));
  }
  rules.push_back(deny(kDenied));
  add_socket_rules(rules);
  add_personality_rules(rules);
  add_clone_rules(rules);

  JsonArray architectures;
  architectures.push_back(architecture("SCMP_ARCH_X86_64", "SCMP_ARCH_X86 SCMP_ARCH_X32"));
  architectures.push_back(architecture("SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"));
  architectures.push_back(architecture("SCMP_ARCH_S390X", "SCMP_ARCH_S390"));
  return dump(JsonObject{{"defaultAction", "SCMP_ACT_ERRNO"},
                         {"defaultErrnoRet", ENOSYS},
                         {"archMap", std::move(architectures)},
                         {"syscalls", std::move(rules)}});
}

}  // namespace panal
