#include "lab/lab.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/json.h"
#include "base/text.h"
#include "lab/image/demo_images.h"
#include "lab/process.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static const std::string kLabsDir = "/var/lib/panal-lab/";
static const std::string kNetnsDir = "/run/netns/";
static const std::string kStateFile = "lab.json";
static const std::string kProgressFile = "step.json";

Lab::Lab(std::string name, std::string bin_dir)
    : name_(std::move(name)), bin_dir_(std::move(bin_dir)), dir_(kLabsDir + name_) {}

bool Lab::is_running(const LabNode& node) const {
  return is_process_alive(node.daemon_pid, node.daemon_start_time);
}

std::string Lab::netns_path(const std::string& part) const { return kNetnsDir + netns_name(part); }

template <class A>
void fields(A& a, LabNode& node) {
  a("Number", node.number);
  a("Name", node.name);
  a("Manager", node.is_manager);
  a("Holder", node.holder_pid);
  a("Daemon", node.daemon_pid);
  a("HolderStart", node.holder_start_time);
  a("DaemonStart", node.daemon_start_time);
  a.opt("Unfinished", node.is_unfinished);
  a.opt("Alone", node.is_standalone);
  a.opt("Cut", node.is_disconnected);
}

template <class A>
void fields(A& a, LabProgress& progress) {
  a("Name", progress.name);
  a("Process", progress.pid);
  a("ProcessStart", progress.pid_start_time);
}

Result<> Lab::load() {
  nodes_.clear();
  auto text = read_file(dir_ + "/" + kStateFile);
  if (!text)
    return fail(Code::kNotFound, "lab \"" + name_ + "\" does not exist; create it with `panal lab up`");
  TRY(nodes_, decode_json<std::vector<LabNode>>(*text));
  return {};
}

Result<> Lab::save() { return write_file_atomic(dir_ + "/" + kStateFile, encode_json(nodes_)); }

// Serializes the commands that add or remove nodes. The kernel releases the lock when the process exits.
// Removing the lab unlinks the lock file, so a waiter checks that it has locked the current file.
Result<Fd> Lab::lock_changes() {
  TRYV(make_dirs(kLabsDir));
  const std::string file = kLabsDir + "." + name_;
  for (;;) {
    Fd lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", file));
    struct stat held{}, current{};
    const bool has_stat = ::fstat(lock.get(), &held) == 0 && ::stat(file.c_str(), &current) == 0;
    if (has_stat && held.st_ino == current.st_ino) return lock;
  }
}

void Lab::unlock_changes() { ::unlink((kLabsDir + "." + name_).c_str()); }

// Reloads the state under a lock, because another command may be starting or stopping another node.
Result<> Lab::update_nodes(const std::function<void(std::vector<LabNode>&)>& change) {
  const std::string file = dir_ + "/lock";
  const Fd lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", file));
  TRYV(load());
  change(nodes_);
  return save();
}

Result<> Lab::save_node(const LabNode& node) {
  return update_nodes([&node](std::vector<LabNode>& nodes) {
    for (auto& stored : nodes)
      if (stored.number == node.number) stored = node;
  });
}

Result<> Lab::publish_step(const std::string& name) {
  return write_file_atomic(dir_ + "/" + kProgressFile,
                           encode_json(LabProgress{name, ::getpid(), process_start_time(::getpid())}));
}

std::string Lab::current_step() const {
  const auto text = read_file(dir_ + "/" + kProgressFile);
  const auto progress = decode_json<LabProgress>(text ? *text : "{}");
  return progress && is_process_alive(progress->pid, progress->pid_start_time) ? progress->name : "";
}

Result<LabNode> Lab::find(const std::string& name) const {
  for (const auto& node : nodes_)
    if (node.name == name || std::to_string(node.number) == name) return node;
  return fail(Code::kNotFound, "no such node: " + name + "; use `panal lab ls` to list the lab's nodes");
}

Result<> Lab::up(int managers, int workers) {
  if (managers < 1 || workers < 0 || managers + workers > static_cast<int>(kMaxNodes))
    return fail(Code::kInvalid, "a lab must have at least one manager and at most 60 nodes");
  TRY(const Fd lock, lock_changes());
  if (load()) {
    for (const auto& node : nodes_)
      if (is_running(node))
        return fail(Code::kConflict, "lab \"" + name_ +
                                         "\" is already running; use `panal lab ls` to list its nodes or "
                                         "`panal lab down` to remove it");
  }
  TRYV(destroy());  // leftovers of an earlier lab
  TRYV(make_dirs(dir_, 0700));
  nodes_.clear();
  for (int k = 1; k <= managers + workers; ++k)
    nodes_.push_back({.number = k, .name = "node" + std::to_string(k), .is_manager = k <= managers});
  TRYV(save());
  auto create = [&]() -> Result<> {
    TRYV(publish_step("nodes"));
    TRYV(create_switch());
    for (LabNode node : std::vector(nodes_)) TRYV(create_node(node));
    for (const auto& node : nodes_) TRYV(wait_ready(node));
    TRYV(publish_step("swarm"));
    TRYV(init_swarm());
    TRYV(publish_step("images"));
    TRYV(load_demo_images("unix://" + socket_path(nodes_[0]), dir_ + "/image"));
    return remove_tree(dir_ + "/" + kProgressFile);
  };
  auto result = create();
  if (!result) {
    (void)destroy();
    unlock_changes();
  }
  return result;
}

Result<> Lab::down() {
  TRY(const Fd lock, lock_changes());
  auto result = destroy();
  unlock_changes();
  return result;
}

// Removes lab.json last, so that an interrupted removal still recognizes the directory and can resume.
Result<> Lab::remove_state_dir() {
  for (const auto& name : list_dir(dir_))
    if (name != kStateFile) TRYV(remove_tree(dir_ + "/" + name));
  return remove_tree(dir_);
}

bool Lab::owns_namespace(const std::string& file) const {
  const std::string prefix = netns_name("");
  if (!file.starts_with(prefix)) return false;
  const std::string part = file.substr(prefix.size());  // "x-switch" belongs to the lab NAME-x
  return part == "switch" || (part.starts_with("node") && parse_int(part.substr(4)));
}

Result<> Lab::destroy() {
  if (!list_dir(dir_).empty() && !exists(dir_ + "/" + kStateFile))
    return fail(Code::kConflict, dir_ + " is not a lab directory (it has no " + kStateFile +
                                     ") and was left unchanged; choose another lab with --name");
  (void)load();
  if (exists(dir_ + "/" + kStateFile)) TRYV(publish_step("end"));
  for (const auto& node : nodes_) terminate_process(node.daemon_pid, node.daemon_start_time, SIGKILL);
  for (const auto& node : nodes_) {
    kill_containers(node);
    terminate_process(node.holder_pid, node.holder_start_time, SIGKILL);
  }
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(kNetnsDir, error)) {
    if (owns_namespace(entry.path().filename())) (void)remove_net_namespace(entry.path());
  }
  Result<> removed;
  for (int attempt = 0; attempt < 50; ++attempt) {  // The last processes in a namespace may still be exiting.
    removed = remove_state_dir();
    if (removed) break;
    ::usleep(50'000);
  }
  nodes_.clear();
  return removed;
}

Result<> Lab::start(const std::string& name) {
  TRY(LabNode node, find(name));
  if (is_running(node)) return fail(Code::kConflict, node.name + " is already running");
  TRYV(spawn_daemon(node));
  return wait_ready(node);
}

Result<> Lab::stop(const std::string& name, int signal) {
  TRY(LabNode node, find(name));
  if (!is_running(node)) return fail(Code::kConflict, node.name + " is not running");
  terminate_process(node.daemon_pid, node.daemon_start_time, signal);
  if (signal == SIGKILL) kill_containers(node);  // simulates a power loss
  node.daemon_pid = 0;
  return save_node(node);
}

Result<> Lab::set_link(const std::string& name, bool up) {
  TRY(LabNode node, find(name));
  {
    TRY(auto ns_guard, NamespaceGuard::enter(netns_path("switch")));
    TRY(auto rtnl, Rtnl::open());
    const std::string port = "port" + std::to_string(node.number);
    TRYV(up ? rtnl.set_up(port) : rtnl.set_down(port));
  }
  node.is_disconnected = !up;
  return save_node(node);
}

}  // namespace panal
