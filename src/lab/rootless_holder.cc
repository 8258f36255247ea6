#include "lab/rootless_holder.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/json.h"
#include "base/text.h"
#include "client/config.h"
#include "client/process.h"
#include "lab/lab_state.h"
#include "lab/process.h"
#include "lab/rootless_prerequisites.h"

namespace panal {

namespace {

constexpr const char* kLabsDirVariable = "PANAL_LAB_DIR";  // set inside the holder's namespaces
// systemd-run would expand variables in its own arguments.
constexpr const char* kScopeArgumentsVariable = "PANAL_LAB_ARGUMENTS";
bool is_in_own_scope = false;  // NOLINT: set once, before anything runs

// The name of a lab cannot start with an underscore.
std::string holder_dir() { return labs_dir() + "/_holder"; }

// Returns 0 if no holder runs.
int find_holder() {
  const auto record = split(read_file(holder_dir() + "/pid").value_or(""), ' ');
  if (record.size() != 2) return 0;
  const int pid = static_cast<int>(parse_int(record[0]).value_or(0));
  return is_process_alive(pid, static_cast<uint64_t>(parse_int(record[1]).value_or(0))) ? pid : 0;
}

// A process can move between the user's cgroups, but not from the cgroup of its login session into them.
Result<> exec_in_scope(const std::string& bin_dir, const std::vector<std::string>& arguments) {
  ::setenv(kScopeArgumentsVariable, encode_json(arguments).c_str(), 1);
  ::execlp("systemd-run", "systemd-run", "--user", "--scope", "--quiet", "--collect",
           "--property=Delegate=yes", (bin_dir + "/panal").c_str(), "lab", nullptr);
  return fail(sys_error(errno, "exec", "systemd-run"));
}

Result<> move_to_cgroup(const std::string& dir, int pid) {
  TRYV(make_dirs(dir, 0755));
  return write_file(dir + "/cgroup.procs", std::to_string(pid));
}

// A cgroup that still has processes refuses, and containers then run without limits.
void enable_controllers(const std::string& cgroup) {
  const std::string names = read_file(cgroup + "/cgroup.controllers").value_or("");
  for (const std::string& name : split(trim(names), ' '))
    (void)write_file(cgroup + "/cgroup.subtree_control", "+" + name);
}

// Returns when the child has its namespaces.
Result<int> fork_holder() {
  TRY(auto status_pipe, make_pipe());
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    ::setsid();
    (void)!::chdir("/");
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWCGROUP) != 0) {
      (void)write_all(status_pipe.second.get(), sys_error(errno, "create a user namespace").message);
      ::_exit(1);
    }
    ::prctl(PR_SET_NAME, "panal-lab-user");
    ::close_range(0, ~0U, 0);
    for (;;) ::pause();
  }
  status_pipe.second.reset();
  TRY(const std::string error, read_all(status_pipe.first.get()));
  if (!error.empty()) return fail(Code::kForbidden, error + "; run panal lab as root instead");
  return pid;
}

// Maps root to the user's own ID, and all other IDs to the subordinate ones.
Result<> map_ids(const std::string& program, int pid, uint32_t own_id, const IdRange& range) {
  TRY(const auto result,
      client::capture_output({.argv = {program, std::to_string(pid), "0", std::to_string(own_id), "1", "1",
                                       std::to_string(range.host_id), std::to_string(range.count)}}));
  if (result.exit.code == 0) return {};
  return fail(Code::kForbidden, program + " has failed; run panal lab as root instead");
}

Result<> enter_holder_namespaces(int holder) {
  ::setenv(kLabsDirVariable, labs_dir().c_str(), 1);
  std::error_code ignored_error;
  const std::string cwd = std::filesystem::current_path(ignored_error);
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, holder, 0)));
  if (!process || ::setns(process.get(), CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWCGROUP) != 0)
    return fail(sys_error(errno, "enter the namespaces of process", std::to_string(holder)));
  (void)!::chdir(cwd.c_str());  // setns() has reset the working directory.
  return {};
}

Result<> mount_holder_view() {
  // The kernel refuses to mount a file system directly onto itself, so a tmpfs lies in between.
  if (::mount("tmpfs", "/sys/fs/cgroup", "tmpfs", 0, nullptr) != 0 ||
      ::mount("cgroup2", "/sys/fs/cgroup", "cgroup2", 0, nullptr) != 0)
    return fail(sys_error(errno, "mount", "/sys/fs/cgroup"));
  // Only the real root can load AppArmor profiles, so the daemons must not find AppArmor.
  const char* apparmor = "/sys/kernel/security/apparmor";
  if (exists(apparmor) && ::mount("tmpfs", "/sys/kernel/security", "tmpfs", MS_RDONLY, nullptr) != 0)
    return fail(sys_error(errno, "hide", apparmor));
  return {};
}

// `cgroup` is the root of the holder's cgroup namespace. It must be empty to pass controllers on to
// containers.
Result<> set_up_holder(const RootlessHost& host, int holder, const std::string& cgroup) {
  for (const int pid : {holder, ::getpid()}) TRYV(move_to_cgroup(cgroup + "/daemons", pid));
  enable_controllers(cgroup);
  TRYV(map_ids("newuidmap", holder, ::geteuid(), host.subordinate_uids));
  TRYV(map_ids("newgidmap", holder, ::getegid(), host.subordinate_gids));
  TRYV(enter_holder_namespaces(holder));
  TRYV(mount_holder_view());
  return write_file_atomic(holder_dir() + "/pid",
                           std::to_string(holder) + " " + std::to_string(process_start_time(holder)));
}

Result<> start_holder(const RootlessHost& host) {
  const std::string parent = cgroup_dir_of(host, "self");
  const std::string cgroup = parent + "/panal-lab-" + std::to_string(::getpid());
  TRYV(move_to_cgroup(cgroup, ::getpid()));
  if (is_in_own_scope) enable_controllers(parent);
  TRY(const int holder, fork_holder());
  Result<> result = set_up_holder(host, holder, cgroup);
  if (!result) ::kill(holder, SIGKILL);
  return result;
}

}  // namespace

std::string labs_dir() {
  if (std::string dir = client::get_env(kLabsDirVariable); !dir.empty()) return dir;
  return ::geteuid() == 0 ? "/var/lib/panal-lab" : client::user_state_dir() + "/panal-lab";
}

std::string lab_netns_dir() {
  if (::geteuid() != 0) return "/proc/" + std::to_string(find_holder()) + "/root" + holder_dir() + "/netns";
  return client::get_env(kLabsDirVariable).empty() ? "/run/netns" : holder_dir() + "/netns";
}

std::vector<std::string> take_scope_arguments(const std::vector<std::string>& arguments) {
  const auto passed = decode_json<std::vector<std::string>>(client::get_env(kScopeArgumentsVariable));
  ::unsetenv(kScopeArgumentsVariable);
  is_in_own_scope = passed.has_value();
  return passed.value_or(arguments);
}

Result<HolderLease> HolderLease::join(const std::string& bin_dir, const std::vector<std::string>& arguments) {
  TRY(const RootlessHost host, examine_rootless_host());
  if (host.has_user_manager && !is_in_own_scope) TRYV(exec_in_scope(bin_dir, arguments));
  TRYV(make_dirs(holder_dir()));
  TRY(const Fd start_lock, lock_file(holder_dir() + "/start", LOCK_EX));
  if (const int holder = find_holder()) {
    TRYV(move_to_cgroup(cgroup_dir_of(host, std::to_string(holder)), ::getpid()));
    TRYV(enter_holder_namespaces(holder));
  } else {
    TRYV(start_holder(host));
  }
  TRY(Fd lease, lock_file(holder_dir() + "/lease", LOCK_SH));
  return HolderLease(std::move(lease));
}

HolderLease::~HolderLease() {
  if (!lock_) return;
  const auto start_lock = lock_file(holder_dir() + "/start", LOCK_EX);
  const auto is_lab = [](const std::string& name) {
    return !name.starts_with('.') && !name.starts_with('_');
  };
  if (!start_lock || ::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0 ||
      std::ranges::any_of(list_dir_or_empty(labs_dir()), is_lab))
    return;
  const int holder = find_holder();
  terminate_process(holder, process_start_time(holder), SIGKILL);
}

// A process with several threads cannot enter a user namespace. A child that shares the descriptor table
// therefore creates the socket, in place of one that the parent has reserved.
Result<Fd> open_lab_socket(const std::string& netns_path) {
  const Fd network(::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!network) return fail(sys_error(errno, "open", netns_path));
  const bool is_root = ::geteuid() == 0;
  const std::string user_path = "/proc/" + std::to_string(find_holder()) + "/ns/user";
  const Fd user(is_root ? -1 : ::open(user_path.c_str(), O_RDONLY | O_CLOEXEC));
  Fd socket(::fcntl(network.get(), F_DUPFD_CLOEXEC, 0));
  const auto pid = static_cast<pid_t>(::syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0));
  if (pid < 0) return fail(sys_error(errno, "clone"));
  if (pid == 0) {
    const bool has_entered =
        (is_root || ::setns(user.get(), CLONE_NEWUSER) == 0) && ::setns(network.get(), CLONE_NEWNET) == 0;
    const int created = has_entered ? ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
    const int error = created >= 0 && ::dup3(created, socket.get(), O_CLOEXEC) >= 0 ? 0 : errno;
    if (created >= 0) ::close(created);
    ::_exit(error);
  }
  TRY(const client::ProcessExit exit, client::wait_for_process(pid));
  if (exit.code != 0) return fail(sys_error(exit.code, "open a socket in", netns_path));
  return socket;
}

}  // namespace panal
