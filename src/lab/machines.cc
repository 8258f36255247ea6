#include "lab/machines.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/fd.h"
#include "base/text.h"
#include "client/system.h"
#include "lab/process.h"
#include "lab/rootless_holder.h"
#include "sys/netlink/namespaces.h"
#include "sys/volumes/freezer.h"

namespace panal {

namespace {

namespace fs = std::filesystem;

Result<> mount_tmpfs(const std::string& name, const std::string& target) {
  if (!exists(target)) TRYV(make_dirs(target, 0755));
  if (::mount(name.c_str(), target.c_str(), "tmpfs", 0, "mode=755,size=16m") == 0) return {};
  return fail(sys_error(errno, "mount", target));
}

// Bind-mounts recursively. A missing path is not an error.
Result<> bind_mount(const std::string& source, const std::string& target) {
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0) return {};
  if (errno == ENOENT) return {};  // Entries of /run can vanish at any time.
  return fail(sys_error(errno, "mount", source));
}

Result<> move_mount(const std::string& from, const std::string& to) {
  if (::mount(from.c_str(), to.c_str(), nullptr, MS_MOVE, nullptr) == 0) return {};
  return fail(sys_error(errno, "mount", to));
}

// Makes the entry appear at `target`. It copies a symlink and bind-mounts anything else.
Result<> mirror_entry(const fs::directory_entry& entry, const std::string& target) {
  if (entry.is_symlink()) {
    std::error_code error;
    fs::copy_symlink(entry.path(), target, error);
    return {};
  }
  if (entry.is_directory()) {
    TRYV(make_dirs(target, 0755));
  } else {
    TRYV(write_file(target, ""));
  }
  return bind_mount(entry.path(), target);
}

// This function and the next must run in the node's mount namespace, and have no effect outside it.
//
// On a host with hybrid cgroups, which mounts both v1 and v2, hides the v2 (unified) hierarchy, because crun
// rejects that layout. The daemon would do the same in a mount namespace of its own; doing it once here lets
// every run of the node's daemon see the same mounts. `dir` is the node's directory.
Result<> mount_private_cgroup_view(const std::string& dir) {
  struct statfs fs_info{};
  // The number is CGROUP2_SUPER_MAGIC, the file system type of cgroup v2.
  const bool hybrid = ::statfs("/sys/fs/cgroup/unified", &fs_info) == 0 && fs_info.f_type == 0x63677270;
  if (!hybrid) return {};
  // The view is a tmpfs with only the cgroup v1 controllers. It is built aside and then moved over the
  // original.
  const std::string view = dir + "/cgroup";
  TRYV(mount_tmpfs("cgroup", view));
  for (const auto& entry : fs::directory_iterator("/sys/fs/cgroup")) {
    const std::string controller = entry.path().filename();
    if (controller == "unified" || !entry.is_directory() || entry.is_symlink()) continue;
    TRYV(mirror_entry(entry, view + "/" + controller));
  }
  return move_mount(view, "/sys/fs/cgroup");
}

// Replaces /run with a mirror of the host's in which docker.sock links to the node's socket.
Result<> mount_private_run_dir(const std::string& dir, const std::string& socket) {
  const std::string view = dir + "/run-view";
  std::error_code error;
  const std::string run = fs::canonical("/var/run", error);
  if (error) return fail(sys_error(error.value(), "stat", "/var/run"));
  TRYV(mount_tmpfs("run", view));
  for (const auto& entry : fs::directory_iterator(run)) {
    const std::string name = entry.path().filename();
    if (name != "docker.sock") TRYV(mirror_entry(entry, view + "/" + name));
  }

  const std::string link = view + "/docker.sock";
  if (::symlink(socket.c_str(), link.c_str()) != 0) return fail(sys_error(errno, "symlink", link));
  return move_mount(view, run);
}

void redirect_to_null(int fd) {
  const int null = ::open("/dev/null", O_RDWR);
  ::dup2(null, fd);
  if (null != fd) ::close(null);
}

// Blocks a child that will outlive this command until its PID has been stored. If the command is killed
// before that, the child exits, so no untracked process remains.
class StartGate {
 public:
  static Result<StartGate> make() {
    TRY(auto pipe, make_pipe());
    return StartGate(std::move(pipe));
  }
  // Runs in the child. It returns when the parent calls release(), and exits if the parent closes the pipe
  // first.
  void wait_or_exit() {
    char byte = 0;
    pipe_.second.reset();
    if (::read(pipe_.first.get(), &byte, 1) != 1) ::_exit(1);
  }
  void release() { (void)!::write(pipe_.second.get(), "y", 1); }

 private:
  explicit StartGate(std::pair<Fd, Fd> pipe) : pipe_(std::move(pipe)) {}
  std::pair<Fd, Fd> pipe_;
};

Result<> enter_namespace(const std::string& path, int type) {
  const Fd ns(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!ns) return fail(sys_error(errno, "open", path));
  if (::setns(ns.get(), type) != 0) return fail(sys_error(errno, "setns", path));
  return {};
}

// The body of a node's init process, which runs until it is killed. It never calls exec, so it closes the
// inherited locks and pipes itself.
[[noreturn]] void run_init() {
  ::close_range(3, ~0U, 0);
  for (int fd = 0; fd < 3; ++fd) redirect_to_null(fd);
  // The process only keeps the node's mount namespace alive.
  ::prctl(PR_SET_NAME, "panal-lab-node");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  for (;;) {
    // waitpid() fails at once without children, so the sleep avoids a busy loop.
    if (::waitpid(-1, nullptr, 0) < 0) ::usleep(500'000);
  }
}

// Kills each process whose file in /proc/PID satisfies `matches`.
void kill_matching_processes(const std::string& file,
                             const std::function<bool(const std::string&)>& matches) {
  for (const std::string& name : list_dir_or_empty("/proc")) {
    const auto pid = parse_int(name);
    if (!pid) continue;
    const auto text = read_file("/proc/" + name + "/" + file, 1 << 20);
    if (text && matches(*text)) ::kill(static_cast<pid_t>(*pid), SIGKILL);
  }
}

bool is_same_file(const std::string& first, const std::string& second) {
  struct stat a{};
  struct stat b{};
  return ::stat(first.c_str(), &a) == 0 && ::stat(second.c_str(), &b) == 0 && a.st_dev == b.st_dev &&
         a.st_ino == b.st_ino;
}

// A cgroup is busy until its last process has exited, so this retries for up to 2 seconds.
void remove_container_cgroups(const std::vector<std::string>& ids) {
  // With cgroup v1, each subdirectory is a hierarchy. With cgroup v2, the directory itself is the only one.
  std::vector<std::string> hierarchies = list_dir_or_empty("/sys/fs/cgroup");
  hierarchies.emplace_back(".");
  bool is_busy = true;
  for (int attempt = 0; is_busy && attempt < 100; ++attempt) {
    ::usleep(20'000);
    is_busy = false;
    for (const std::string& controller : hierarchies)
      for (const std::string& id : ids)
        is_busy |= ::rmdir(("/sys/fs/cgroup/" + controller + "/panal/" + id).c_str()) != 0 && errno == EBUSY;
  }
}

// Killed processes can keep their mounts for a moment, so a removal is retried for up to 2.5 seconds.
Result<> retry_removal(const std::function<Result<>()>& remove) {
  Result<> removed = remove();
  for (int attempt = 1; !removed && attempt < 50; ++attempt) {
    ::usleep(50'000);
    removed = remove();
  }
  return removed;
}

}  // namespace

Result<> enter_node(const LabState& state, const LabNode& node) {
  TRYV(check_has_switch(state));
  TRYV(enter_namespace(state.netns_path(node.name), CLONE_NEWNET));
  return enter_namespace("/proc/" + std::to_string(node.init_pid) + "/ns/mnt", CLONE_NEWNS);
}

Result<> enter_site(const LabState& state, const LabSite& site) {
  TRYV(check_has_switch(state));
  return enter_namespace(state.client_netns_path(site), CLONE_NEWNET);
}

Result<> LabMachines::create(LabNode& node) {
  TRYV(network_.create_link(node));
  TRYV(make_dirs(state_.node_dir(node), 0700));
  TRYV(spawn_init(node));
  return spawn_daemon(node);
}

// Runs in the init process. It creates the node's mount namespace and joins its network namespace.
Result<> LabMachines::enter_init_namespaces(const LabNode& node) const {
  if (::unshare(CLONE_NEWNS) != 0) return fail(sys_error(errno, "unshare"));
  // The node's mounts must not propagate to the host, but those of the host still reach the node.
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
    return fail(sys_error(errno, "mount", "/"));
  TRYV(enter_namespace(state_.netns_path(node.name), CLONE_NEWNET));
  TRYV(mount_private_cgroup_view(state_.node_dir(node)));
  // A node with the battery of a laptop that runs the lab would count as roaming, and close its ports.
  if (const char* supplies = "/sys/class/power_supply"; !list_dir_or_empty(supplies).empty())
    TRYV(mount_tmpfs("supplies", supplies));
  return mount_private_run_dir(state_.node_dir(node), state_.socket_path(node));
}

// The init process owns the node's mount namespace. Its mounts therefore survive daemon restarts and
// disappear when the process exits.
Result<> LabMachines::spawn_init(LabNode& node) {
  TRY(auto status_pipe, make_pipe());
  TRY(auto gate, StartGate::make());
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    ::setsid();
    const Result<> entered = enter_init_namespaces(node);
    // The child reports "ok" or its error. The parent reads until all write ends of the pipe are closed.
    if (!write_all(status_pipe.second.get(), entered ? "ok" : entered.error().message) || !entered)
      ::_exit(1);
    status_pipe.second.reset();
    gate.wait_or_exit();
    run_init();
  }
  status_pipe.second.reset();
  TRY(const std::string status, read_all(status_pipe.first.get(), 4096));
  if (status != "ok")
    return fail(
        Code::kInternal,
        node.name + ": " + (status.empty() ? "the node's init process exited during startup" : status));
  TRYV(state_.update_node(node, [pid](LabNode& stored) {
    stored.init_pid = pid;
    stored.init_start_time = process_start_time(pid);
  }));
  gate.release();
  return {};
}

// Runs in the forked child, and replaces it with the node's panald, whose output goes to the node's log.
void LabMachines::exec_daemon(const LabNode& node) const {
  ::setsid();
  const int log = ::open(state_.log_path(node).c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  redirect_to_null(0);
  ::dup2(log, 1);
  ::dup2(log, 2);
  const std::string program = bin_dir_ + "/panald";
  const std::string data_root = state_.node_dir(node) + "/data";
  const std::string exec_root = state_.node_dir(node) + "/run";
  // The empty configuration file keeps the settings of the host's daemon out of the lab.
  ::execl(program.c_str(), "panald", "--config-file", "/dev/null", "--node-name", node.name.c_str(),
          "--data-root", data_root.c_str(), "--exec-root", exec_root.c_str(), "-H",
          state_.api_host(node).c_str(), nullptr);
  ::dprintf(2, "%s: %s\n", program.c_str(), ::strerror(errno));
  ::_exit(127);
}

// Forks twice, so that the daemon is not a child of this command. It joins the namespaces of the node's init
// process, but is not its descendant. The intermediate process reports the daemon's PID.
Result<> LabMachines::spawn_daemon(LabNode& node) {
  TRY(auto pid_pipe, make_pipe());
  TRY(auto gate, StartGate::make());
  const pid_t intermediate = ::fork();
  if (intermediate < 0) return fail(sys_error(errno, "fork"));
  if (intermediate == 0) {
    if (!enter_node(state_, node)) ::_exit(1);
    const pid_t pid = ::fork();
    if (pid != 0) ::_exit(write_all(pid_pipe.second.get(), std::to_string(pid)) ? 0 : 1);
    pid_pipe.second.reset();
    gate.wait_or_exit();
    exec_daemon(node);
  }
  pid_pipe.second.reset();
  ::waitpid(intermediate, nullptr, 0);
  TRY(const std::string text, read_all(pid_pipe.first.get(), 64));
  TRYV(state_.update_node(node, [&text](LabNode& stored) {
    stored.daemon_pid = static_cast<int>(parse_int(text).value_or(0));
    stored.daemon_start_time = process_start_time(stored.daemon_pid);
  }));
  gate.release();
  return {};
}

Result<> LabMachines::wait_ready(const LabNode& node) const {
  constexpr size_t kQuotedLogBytes = 400;
  bool is_ready = false;
  poll_until([&] {
    is_ready = client::Client({.host = state_.api_host(node)}, {}, "").system().ping().has_value();
    return is_ready || !is_running(node);
  });
  if (is_ready) return {};
  const auto log = read_file(state_.log_path(node));
  if (!log) return fail(wrap(node.name + " failed to start", log.error()));
  const std::string tail = log->substr(log->size() - std::min(log->size(), kQuotedLogBytes));
  return fail(Code::kInternal, node.name + " failed to start: " + std::string(trim(tail)));
}

void LabMachines::kill_background_processes(const LabNode& node) {
  kill_by_name(node, "panal-watchdog");  // It comes first, or it would freeze the containers again.
  kill_containers(node);
  kill_by_name(node, "wireguard-go");
}

// Kills each process named `program` in the node's network namespace. The namespace identifies the process,
// because each node may run it with the same arguments.
void LabMachines::kill_by_name(const LabNode& node, const std::string& program) const {
  for (const std::string& name : list_dir_or_empty("/proc")) {
    const auto pid = parse_int(name);
    if (!pid || !is_same_file("/proc/" + name + "/ns/net", state_.netns_path(node.name))) continue;
    if (read_file("/proc/" + name + "/comm").value_or("") != program + "\n") continue;
    terminate_process(static_cast<int>(*pid), process_start_time(static_cast<int>(*pid)), SIGKILL);
  }
}

// Kills the node's containers and removes their cgroups. conmon is killed first, so that it cannot record an
// exit that a real power loss would not record.
void LabMachines::kill_containers(const LabNode& node) {
  const std::vector<std::string> ids = list_dir_or_empty(state_.node_dir(node) + "/data/containers");
  const auto mentions_container = [&](const std::string& text) {
    return std::ranges::any_of(ids, [&](const std::string& id) { return text.contains(id); });
  };
  kill_matching_processes("cmdline", [&](const std::string& command) {
    return command.contains("conmon") && command.contains(state_.dir() + "/") && mentions_container(command);
  });
  // A container's processes are in the cgroup /panal/ID.
  kill_matching_processes("cgroup", [&](const std::string& cgroups) {
    return cgroups.contains("/panal/") && mentions_container(cgroups);
  });
  // With cgroup v1, frozen processes exit only when they are thawed.
  for (const std::string& id : ids) Freezer("/panal/" + id).thaw();
  remove_container_cgroups(ids);
}

Result<> LabMachines::destroy(const LabNode& node) {
  terminate_process(node.daemon_pid, node.daemon_start_time, SIGKILL);
  kill_background_processes(node);
  terminate_process(node.init_pid, node.init_start_time, SIGKILL);
  TRYV(network_.remove_link(node));
  return retry_removal([&] { return remove_tree(state_.node_dir(node)); });
}

// All daemons stop first, so that none of them starts tasks in place of those that are killed.
Result<> LabMachines::destroy_all() {
  for (const LabNode& node : state_.nodes())
    terminate_process(node.daemon_pid, node.daemon_start_time, SIGKILL);
  for (const LabNode& node : state_.nodes()) {
    kill_background_processes(node);
    terminate_process(node.init_pid, node.init_start_time, SIGKILL);
  }
  for (const std::string& name : list_dir_or_empty(lab_netns_dir())) {
    const std::string path = lab_netns_dir() + "/" + name;
    // A namespace that remains does not prevent the cleanup, and the next `up` or `down` tries again.
    if (state_.owns_netns(path)) (void)unpin_namespace(path);
  }
  return retry_removal([this] { return state_.destroy(); });
}

}  // namespace panal
