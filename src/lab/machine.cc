// Creates and destroys the simulated machine of a lab node: its namespaces, its link to the switch, its
// holder process and its daemon.
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/text.h"
#include "client/client.h"
#include "lab/lab.h"
#include "lab/mounts.h"
#include "lab/process.h"
#include "sys/netlink/rtnl.h"

namespace panal {

// Makes /run/netns a shared mount point, as `ip netns add` does. If that command created the mount later, it
// would hide the lab's namespaces, and down() could not remove them.
static Result<> prepare_namespaces() {
  const char* dir = "/run/netns";
  TRYV(make_dirs(dir, 0755));
  const auto share = [&] { return ::mount("", dir, "none", MS_SHARED | MS_REC, nullptr) == 0; };
  if (share()) return {};
  if (errno == EINVAL && ::mount(dir, dir, "none", MS_BIND | MS_REC, nullptr) == 0 && share()) return {};
  return fail(sys_error(errno, "mount", dir));
}

static std::string switch_port(const LabNode& node) { return "port" + std::to_string(node.number); }

Result<> Lab::create_switch() {
  TRYV(prepare_namespaces());
  TRYV(create_net_namespace(netns_path("switch")));
  TRY(auto ns_guard, NamespaceGuard::enter(netns_path("switch")));
  for (const char* table : {"iptables", "ip6tables", "arptables"})
    (void)write_file(std::string("/proc/sys/net/bridge/bridge-nf-call-") + table, "0");
  TRY(auto rtnl, Rtnl::open());
  TRYV(rtnl.set_up("lo"));
  TRYV(rtnl.add_bridge("lab0", 0, 1500));
  TRYV(rtnl.add_address("lab0", "10.88.0.254/24"));
  return rtnl.set_up("lab0");
}

Result<> Lab::create_node(LabNode& node) {
  const std::string ns = netns_path(node.name);
  TRYV(create_net_namespace(ns));
  Fd target(::open(ns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!target) return fail(sys_error(errno, "open", ns));
  {
    // The MAC address depends only on the node number, so neighbor caches stay valid when a node replaces a
    // removed one.
    std::string mac = "02:50:4c:00:00:00";
    const std::string_view digits = "0123456789abcdef";
    mac[15] = digits[static_cast<size_t>(node.number) >> 4 & 15];
    mac[16] = digits[static_cast<size_t>(node.number) & 15];
    TRY(auto ns_guard, NamespaceGuard::enter(netns_path("switch")));
    TRY(auto rtnl, Rtnl::open());
    TRYV(rtnl.add_veth(switch_port(node), "eth0", target.get(), mac, 1500, "lab0"));
  }
  {
    TRY(auto ns_guard, NamespaceGuard::enter(ns));
    TRY(auto rtnl, Rtnl::open());
    TRYV(rtnl.set_up("lo"));
    TRYV(rtnl.add_address("eth0", address(node) + "/24"));
    TRYV(rtnl.set_up("eth0"));
  }
  TRYV(make_dirs(dir_ + "/" + node.name, 0700));
  TRYV(spawn_holder(node));
  return spawn_daemon(node);
}

static void redirect_to_null(int fd) {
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

// The holder owns the node's mount namespace. Its mounts therefore survive daemon restarts and disappear when
// the holder exits.
Result<> Lab::spawn_holder(LabNode& node) {
  TRY(auto ready, make_pipe());
  TRY(auto gate, StartGate::make());
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid == 0) {
    ::setsid();
    auto prepare = [&]() -> Result<> {
      if (::unshare(CLONE_NEWNS) != 0) return fail(sys_error(errno, "unshare"));
      if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return fail(sys_error(errno, "mount", "/"));
      Fd ns(::open(netns_path(node.name).c_str(), O_RDONLY | O_CLOEXEC));
      if (!ns || ::setns(ns.get(), CLONE_NEWNET) != 0) return fail(sys_error(errno, "setns"));
      const std::string node_dir = dir_ + "/" + node.name;
      TRYV(mount_private_cgroup_view(node_dir));
      return mount_private_run_dir(node_dir, socket_path(node));
    };
    const auto result = prepare();
    const std::string status = result ? "ok" : result.error().message;
    (void)!::write(ready.second.get(), status.data(), status.size());
    ready.second.reset();
    gate.wait_or_exit();
    // The holder never calls exec, so it must close the inherited locks and pipes itself.
    ::close_range(3, ~0U, 0);
    for (int fd = 0; fd < 3; ++fd) redirect_to_null(fd);
    ::prctl(PR_SET_NAME, "panal-lab-node");
    if (!result) ::_exit(1);
    // The holder acts as the node's init process and reaps any orphaned descendants.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (;;) {
      if (::waitpid(-1, nullptr, 0) < 0) ::usleep(500'000);
    }
  }
  ready.second.reset();
  TRY(const std::string status, read_all(ready.first.get(), 4096));
  if (status != "ok")
    return fail(
        Code::kInternal,
        node.name + ": " + (status.empty() ? "the node's init process exited during startup" : status));
  node.holder_pid = pid;
  node.holder_start_time = process_start_time(pid);
  TRYV(save_node(node));
  gate.release();
  return {};
}

Result<> Lab::spawn_daemon(LabNode& node) {
  TRY(auto pid_pipe, make_pipe());
  TRY(auto gate, StartGate::make());
  const pid_t intermediate = ::fork();
  if (intermediate < 0) return fail(sys_error(errno, "fork"));
  if (intermediate == 0) {
    const std::string base = dir_ + "/" + node.name;
    Fd mnt(::open(("/proc/" + std::to_string(node.holder_pid) + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
    Fd net(::open(netns_path(node.name).c_str(), O_RDONLY | O_CLOEXEC));
    if (!mnt || !net || ::setns(net.get(), CLONE_NEWNET) != 0 || ::setns(mnt.get(), CLONE_NEWNS) != 0)
      ::_exit(1);
    const pid_t pid = ::fork();
    if (pid != 0) {  // The intermediate process exits, so init adopts the daemon.
      const std::string text = std::to_string(pid);
      (void)!::write(pid_pipe.second.get(), text.data(), text.size());
      ::_exit(0);
    }
    pid_pipe.second.reset();
    gate.wait_or_exit();
    ::setsid();
    const int log = ::open((base + "/log").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    redirect_to_null(0);
    ::dup2(log, 1);
    ::dup2(log, 2);
    const std::string program = bin_dir_ + "/panald";
    const std::string data = base + "/data";
    const std::string run = base + "/run";
    const std::string host = "unix://" + base + "/docker.sock";
    ::execl(program.c_str(), "panald", "--config-file", "/dev/null", "--node-name", node.name.c_str(),
            "--data-root", data.c_str(), "--exec-root", run.c_str(), "-H", host.c_str(), nullptr);
    ::dprintf(2, "%s: %s\n", program.c_str(), ::strerror(errno));
    ::_exit(127);
  }
  pid_pipe.second.reset();
  (void)::waitpid(intermediate, nullptr, 0);
  TRY(const std::string text, read_all(pid_pipe.first.get(), 64));
  node.daemon_pid = static_cast<int>(parse_int(text).value_or(0));
  node.daemon_start_time = process_start_time(node.daemon_pid);
  TRYV(save_node(node));
  gate.release();
  return {};
}

Result<> Lab::wait_ready(const LabNode& node) {
  for (int attempt = 0; attempt < 3000; ++attempt) {  // up to a minute, for a busy machine
    cli::Client client({.host = "unix://" + socket_path(node)}, {}, "");
    if (exists(socket_path(node)) && client.call("GET", "/_ping")) return {};
    if (!is_running(node)) break;
    ::usleep(20'000);
  }
  auto text = read_file(log_path(node));
  if (!text) return fail(wrap(node.name + " failed to start", text.error()));
  return fail(Code::kInternal,
              node.name + " failed to start: " +
                  std::string(trim(text->substr(text->size() > 400 ? text->size() - 400 : 0))));
}

// Kills the node's conmon processes, then the processes in its containers' cgroups, and removes those
// cgroups.
void Lab::kill_containers(const LabNode& node) {
  std::vector<std::string> ids;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(dir_ + "/" + node.name + "/data/containers", error))
    ids.push_back(entry.path().filename());
  const auto mentions_container = [&](const std::string& text) {
    for (const auto& id : ids)
      if (text.find("/panal/" + id) != std::string::npos || text.find(id) != std::string::npos) return true;
    return false;
  };
  for (int pass = 0; pass < 2; ++pass)
    for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
      const std::string name = entry.path().filename();
      if (!parse_int(name)) continue;
      const std::string file = pass == 0 ? "/cmdline" : "/cgroup";
      auto text = read_file("/proc/" + name + file, 1 << 20);
      if (!text) continue;
      const bool is_conmon = pass == 0 && text->find("conmon") != std::string::npos &&
                             text->find(dir_ + "/") != std::string::npos;
      if ((pass == 0 && is_conmon && mentions_container(*text)) ||
          (pass == 1 && text->find("/panal/") != std::string::npos && mentions_container(*text)))
        ::kill(std::atoi(name.c_str()), SIGKILL);
    }
  bool busy = true;  // A cgroup is busy until its last process has exited.
  for (int attempt = 0; busy && attempt < 100; ++attempt) {
    ::usleep(20'000);
    busy = false;
    for (const auto& controller : std::filesystem::directory_iterator("/sys/fs/cgroup", error))
      for (const auto& id : ids)
        busy |= ::rmdir((controller.path().string() + "/panal/" + id).c_str()) != 0 && errno == EBUSY;
  }
}

Result<> Lab::destroy_node(const LabNode& node) {
  terminate_process(node.daemon_pid, node.daemon_start_time, SIGKILL);
  kill_containers(node);
  terminate_process(node.holder_pid, node.holder_start_time, SIGKILL);
  {
    TRY(auto ns_guard, NamespaceGuard::enter(netns_path("switch")));
    TRY(auto rtnl, Rtnl::open());
    TRYV(rtnl.remove(switch_port(node)));
  }
  if (exists(netns_path(node.name))) TRYV(remove_net_namespace(netns_path(node.name)));
  Result<> removed;
  for (int attempt = 0; attempt < 50; ++attempt) {  // The node's last processes may still be exiting.
    removed = remove_tree(dir_ + "/" + node.name);
    if (removed) break;
    ::usleep(50'000);
  }
  return removed;
}

}  // namespace panal
