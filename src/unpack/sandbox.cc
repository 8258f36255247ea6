// The sandbox of panal-unpack: a mount namespace with a new root, reduced capabilities, resource limits and a
// seccomp filter.
#include "unpack/sandbox.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <optional>
#include <vector>

#include "base/fd.h"
#include "base/in_root.h"
#include "base/scoped_fs_user.h"
#include "base/text.h"
#include "image/overlay.h"
#include "unpack/size_limits.h"

namespace panal {
namespace {

// Adds context to a failure to enter the sandbox, and makes it an internal error, even if it is ENOENT,
// because the request did not cause it.
std::unexpected<Error> sandbox_error(std::string_view context, Error error) {
  error.code = Code::kInternal;
  return fail(wrap(context, std::move(error)));
}

enum class Recursive { kNo, kYes };  // whether submounts are included

// Makes the mount `tree` private, nodev, nosuid and noexec, and optionally read-only.
Result<> restrict_mount(int tree, bool read_only, Recursive recursive) {
  mount_attr attributes{.attr_set = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC |
                                    (read_only ? MOUNT_ATTR_RDONLY : 0ull),
                        .propagation = MS_PRIVATE};
  const unsigned flags = AT_EMPTY_PATH | (recursive == Recursive::kYes ? AT_RECURSIVE : 0);
  if (::mount_setattr(tree, "", flags, &attributes, sizeof attributes) != 0)
    return fail(sys_error(errno, "mount_setattr"));
  return {};
}

// Clones the mount tree at `from` and attaches it at `target`.
Result<Fd> bind_mount_tree(int from, int target, bool read_only) {
  Fd tree(::open_tree(from, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE));
  if (!tree) return fail(sys_error(errno, "open_tree"));
  TRYV(restrict_mount(tree.get(), read_only, Recursive::kYes));
  if (::move_mount(tree.get(), "", target, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) != 0)
    return fail(sys_error(errno, "move_mount"));
  return tree;
}

// Opens `target` below `root` as a mount point. If it is missing, creates a directory or an empty file.
Result<Fd> ensure_mount_point(int root, const std::string& target, bool is_dir) {
  if (is_dir) return make_dirs_in_root(root, target);
  if (auto existing = open_in_root(root, target, O_PATH);
      existing || existing.error().code != Code::kNotFound)
    return existing;
  const size_t slash = target.rfind('/');
  TRY(const Fd parent, make_dirs_in_root(root, target.substr(0, slash)));
  const Fd file(::openat(parent.get(), target.substr(slash + 1).c_str(),
                         O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0755));
  if (!file && errno != EEXIST) return fail(sys_error(errno, "open", target));
  return open_in_root(root, target, O_PATH);
}

Result<> mount_binds(int root, std::vector<TreeBind> binds) {
  // Shallower targets are mounted first, so that they do not hide the mounts below them.
  std::ranges::stable_sort(binds, {},
                           [](const TreeBind& bind) { return std::ranges::count(bind.target, '/'); });
  for (const auto& bind : binds) {
    const std::string context = "mount " + bind.source + " at " + bind.target;
    const Fd source(::open(bind.source.c_str(), O_PATH | O_CLOEXEC));
    struct stat info;
    if (!source || ::fstat(source.get(), &info) != 0)
      return sandbox_error(context, sys_error(errno, "open", bind.source));
    auto target = ensure_mount_point(root, bind.target, S_ISDIR(info.st_mode));
    if (!target) return sandbox_error(context, target.error());
    if (auto bound = bind_mount_tree(source.get(), target->get(), bind.read_only); !bound)
      return sandbox_error(context, bound.error());
  }
  return {};
}

enum class NetworkAccess { kNone, kHost };

// Enters a new mount namespace whose root is `tree.root` with its binds, and detaches the host's file
// systems. With NetworkAccess::kNone, it also enters an empty network namespace.
Result<> change_root(const TreeJob& tree, NetworkAccess network) {
  if (::unshare(CLONE_NEWNS | (network == NetworkAccess::kNone ? CLONE_NEWNET : 0)) != 0)
    return fail(sys_error(errno, "unshare"));
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return fail(sys_error(errno, "mount", "/"));
  // Without a root, a tmpfs is mounted over /proc in this namespace, because no bind source is below /proc.
  const std::string mount_path = tree.root.empty() ? "/proc" : tree.root;
  if (tree.root.empty() && ::mount("panal-unpack", mount_path.c_str(), "tmpfs",
                                   MS_NOSUID | MS_NODEV | MS_NOEXEC, "size=1m,mode=755") != 0)
    return fail(sys_error(errno, "mount", mount_path));
  TRY(const Fd mount_dir, open_root(mount_path));
  // pivot_root() needs a mount point, so the directory is bound onto itself. It stays writable until the
  // mount points of the binds exist.
  TRY(const Fd root, bind_mount_tree(mount_dir.get(), mount_dir.get(), /*read_only=*/false));
  {
    // Missing mount points are created as the container's root user, which differs from the host's with
    // userns-remap.
    const ScopedFsUser as_root_user(tree.root_uid, tree.root_gid);
    TRYV(mount_binds(root.get(), tree.binds));
  }
  // This leaves out submounts, so a bind stays writable below a read-only root.
  TRYV(restrict_mount(root.get(), tree.read_only, Recursive::kNo));
  if (::fchdir(root.get()) != 0) return fail(sys_error(errno, "chdir", tree.root));
  if (::syscall(SYS_pivot_root, ".", ".") != 0) return fail(sys_error(errno, "pivot_root", tree.root));
  if (::umount2(".", MNT_DETACH) != 0)
    return fail(sys_error(errno, "umount", "/"));  // the old root is stacked on the new one
  if (::chdir("/") != 0) return fail(sys_error(errno, "chdir", "/"));
  return {};
}

// Becomes root of the namespace, without privileges outside of it.
Result<> enter_user_namespace(const Fd& ns) {
  if (::setns(ns.get(), CLONE_NEWUSER) != 0) return fail(sys_error(errno, "setns"));
  if (::setgroups(0, nullptr) != 0 || ::setresgid(0, 0, 0) != 0 || ::setresuid(0, 0, 0) != 0)
    return fail(sys_error(errno, "setresuid"));
  return {};
}

// Keeps what is needed to read and create files with any owner and mode. The trusted.* attributes of
// overlayfs also require CAP_SYS_ADMIN.
uint64_t capabilities_for(XattrAccess attributes) {
  uint64_t keep = attributes == XattrAccess::kTrusted ? 1ull << CAP_SYS_ADMIN : 0;
  for (const int c : {CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_MKNOD, CAP_SETFCAP})
    keep |= 1ull << c;
  return keep;
}

Result<> keep_capabilities(uint64_t keep) {
  __user_cap_header_struct head{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> sets{};
  if (::syscall(SYS_capget, &head, sets.data()) != 0) return fail(sys_error(errno, "capget"));
  // The kernel splits each 64-bit capability set into two 32-bit words.
  for (size_t half = 0; half < 2; ++half) {
    sets[half].permitted &= static_cast<uint32_t>(keep >> (32 * half));
    sets[half].effective = sets[half].permitted;
    sets[half].inheritable = 0;
  }
  if (::syscall(SYS_capset, &head, sets.data()) != 0) return fail(sys_error(errno, "capset"));
  return {};
}

// Sets the soft and hard limits to `value`, or to the inherited hard limit if that is lower.
Result<> lower_limit(int resource, rlim_t value) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0) return fail(sys_error(errno, "getrlimit"));
  limit.rlim_max = std::min(limit.rlim_max, value);
  limit.rlim_cur = limit.rlim_max;
  if (::setrlimit(resource, &limit) != 0) return fail(sys_error(errno, "setrlimit"));
  return {};
}

Result<> set_limits() {
#if !__has_feature(address_sanitizer)
  TRYV(lower_limit(RLIMIT_DATA, 2ul << 30));  // an archive may request a dictionary of any size
#endif
  // A recursive walk keeps descriptors open at each level of the tree.
  TRYV(lower_limit(RLIMIT_NOFILE, 4 * kMaxDepth));
  return lower_limit(RLIMIT_CORE, 0);
}

// Adds a rule that fails the system call with `error`, either always or only if `condition` holds. A call
// that this architecture lacks, for which libseccomp returns a negative number, is not an error.
Result<> deny_syscall(scmp_filter_ctx filter, const char* name, int error = EPERM,
                      std::optional<scmp_arg_cmp> condition = std::nullopt) {
  const int call = seccomp_syscall_resolve_name(name);
  if (call == __NR_SCMP_ERROR)
    return fail(Code::kInternal, std::string("seccomp: unknown system call ") + name);
  const int added = seccomp_rule_add_array(filter, SCMP_ACT_ERRNO(static_cast<uint32_t>(error)), call,
                                           condition ? 1 : 0, condition ? &*condition : nullptr);
  if (added != 0 && call >= 0) return fail(sys_error(-added, "seccomp: deny", name));
  return {};
}

// The system calls that every sandbox denies.
constexpr std::array kDeniedSyscalls{
    // Mounts, and other ways out of the sandbox's root and namespaces.
    "mount umount2 pivot_root chroot unshare setns open_by_handle_at",
    "fsopen fsmount fspick fsconfig move_mount open_tree mount_setattr",
    // Servers, and the memory and descriptors of other processes.
    "listen accept accept4 ptrace process_vm_readv process_vm_writev process_madvise pidfd_getfd",
    // Kernel code, and large kernel interfaces that no command needs.
    "init_module finit_module delete_module kexec_load kexec_file_load bpf perf_event_open",
    "keyctl add_key request_key userfaultfd io_uring_setup io_uring_enter io_uring_register",
    // The state of the host.
    "reboot swapon swapoff settimeofday clock_settime sethostname setdomainname",
    "quotactl quotactl_fd acct syslog iopl ioperm",
};

constexpr const char* kProcessSyscalls =
    "execve execveat fork vfork kill tkill tgkill pidfd_open pidfd_send_signal";

enum class Processes { kDenied, kAllowed };

Result<> install_seccomp_filter(NetworkAccess network, Processes processes = Processes::kDenied) {
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return fail(sys_error(errno, "prctl"));
  const std::unique_ptr<void, decltype(&seccomp_release)> owned(seccomp_init(SCMP_ACT_ALLOW),
                                                                seccomp_release);
  scmp_filter_ctx filter = owned.get();
  if (!filter) return fail(Code::kInternal, "failed to create a seccomp filter");
  if (network == NetworkAccess::kNone) {
    for (const char* name : {"socket", "connect", "bind", "sendto", "sendmsg", "clone", "clone3"})
      TRYV(deny_syscall(filter, name));
  } else {
    // libcurl resolves names in a thread, so clone is allowed with CLONE_THREAD. seccomp cannot inspect the
    // flags of clone3, so that call fails with ENOSYS, and glibc falls back to clone.
    TRYV(deny_syscall(filter, "clone3", ENOSYS));
    TRYV(deny_syscall(filter, "clone", EPERM,
                      processes == Processes::kDenied
                          ? SCMP_A0(SCMP_CMP_MASKED_EQ, CLONE_THREAD, 0)
                          : SCMP_A0(SCMP_CMP_MASKED_EQ, CLONE_NEWUSER, CLONE_NEWUSER)));
  }
  if (processes == Processes::kDenied)
    for (const std::string& name : split(kProcessSyscalls, ' ')) TRYV(deny_syscall(filter, name.c_str()));
  for (const char* group : kDeniedSyscalls)
    for (const std::string& name : split(group, ' ')) TRYV(deny_syscall(filter, name.c_str()));
  if (const int set = seccomp_attr_set(filter, SCMP_FLTATR_CTL_TSYNC, 1); set != 0)
    return fail(sys_error(-set, "seccomp"));
  const int loaded = seccomp_load(filter);
  if (loaded != 0) return fail(sys_error(-loaded, "seccomp"));
  return {};
}

void bind_resolver_files(TreeJob& tree) {
  for (const char* path :
       {"/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf", "/etc/host.conf", "/etc/gai.conf"})
    if (exists(path)) tree.binds.push_back({path, path, true});
}

Result<> lift_restriction(const std::string& mount_point, uint64_t attribute) {
  mount_attr attributes{.attr_clr = attribute};
  if (::mount_setattr(AT_FDCWD, mount_point.c_str(), AT_RECURSIVE, &attributes, sizeof attributes) != 0)
    return fail(sys_error(errno, "mount_setattr", mount_point));
  return {};
}

// Writes the files to the root, which is a tmpfs that has had room only for mount points.
Result<> write_sandbox_files(const std::map<std::string, std::string>& files) {
  size_t size_bytes = 2 << 20;
  for (const auto& [path, content] : files) size_bytes += content.size();
  const std::string options = "size=" + std::to_string(size_bytes);
  if (::mount(nullptr, "/", nullptr, MS_REMOUNT | MS_NOSUID | MS_NODEV | MS_NOEXEC, options.c_str()) != 0)
    return fail(sys_error(errno, "mount", "/"));
  for (const auto& [path, content] : files) {
    TRYV(make_dirs(path.substr(0, path.rfind('/'))));
    TRYV(write_file(path, content));
  }
  return {};
}

}  // namespace

Result<> enter_sandbox(const TreeJob& tree, XattrAccess attributes,
                       const std::function<void()>& start_threads) {
  (void)in_user_namespace();  // the result is cached, because the sandbox has no /proc
  const Fd user_ns(tree.user_ns.empty() ? -1 : ::open(tree.user_ns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!user_ns && !tree.user_ns.empty())
    return sandbox_error("panal-unpack", sys_error(errno, "open", tree.user_ns));
  if (auto changed = change_root(tree, NetworkAccess::kNone); !changed)
    return sandbox_error("panal-unpack", changed.error());
  if (user_ns)
    if (auto entered = enter_user_namespace(user_ns); !entered)
      return sandbox_error("panal-unpack", entered.error());
  TRYV(set_limits());
  TRYV(keep_capabilities(capabilities_for(attributes)));
  // New threads inherit all of the above, and the filter is applied to every thread.
  if (start_threads) start_threads();
  return install_seccomp_filter(NetworkAccess::kNone);
}

Result<> enter_network_sandbox(const std::string& dir) {
  TreeJob tree{.root = dir, .read_only = true};
  bind_resolver_files(tree);
  if (auto changed = change_root(tree, NetworkAccess::kHost); !changed)
    return sandbox_error("panal-unpack", changed.error());
  TRYV(set_limits());
  TRYV(keep_capabilities(0));
  return install_seccomp_filter(NetworkAccess::kHost);
}

Result<> enter_program_sandbox(const ProgramSandbox& sandbox) {
  if (::unshare(CLONE_NEWUTS | CLONE_NEWIPC) != 0) return fail(sys_error(errno, "unshare"));
  if (::sethostname(sandbox.hostname.data(), sandbox.hostname.size()) != 0)
    return fail(sys_error(errno, "sethostname"));
  std::vector<TreeBind> code = sandbox.programs;
  for (const char* dir : {"/lib", "/lib64", "/usr/lib", "/usr/lib64"})
    if (exists(dir)) code.push_back({dir, dir, true});
  TreeJob tree{.binds = sandbox.binds};
  tree.binds.insert(tree.binds.end(), code.begin(), code.end());
  tree.binds.push_back({"/dev/null", "/dev/null", false});
  bind_resolver_files(tree);
  std::erase_if(tree.binds, [&sandbox](const TreeBind& bind) { return sandbox.files.contains(bind.target); });
  TRYV(change_root(tree, NetworkAccess::kHost));

  for (const TreeBind& bind : code) TRYV(lift_restriction(bind.target, MOUNT_ATTR_NOEXEC));
  TRYV(lift_restriction("/dev/null", MOUNT_ATTR_NODEV));
  TRYV(write_sandbox_files(sandbox.files));
  TRYV(set_limits());
  // The filter sets no_new_privs, so a program does not regain root's other capabilities.
  TRYV(keep_capabilities(sandbox.has_file_capabilities ? capabilities_for(XattrAccess::kUser) : 0));
  return install_seccomp_filter(NetworkAccess::kHost, Processes::kAllowed);
}

}  // namespace panal
