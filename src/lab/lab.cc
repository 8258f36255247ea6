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

static const std::string kLabs = "/var/lib/panal-lab/";
static const std::string kNamespaces = "/run/netns/";
static const std::string kState = "lab.json";
static const std::string kStep = "step.json";

Lab::Lab(std::string name, std::string bin_dir)
    : name_(std::move(name)), bin_(std::move(bin_dir)), dir_(kLabs + name_) {}

bool Lab::alive(const LabNode& n) const { return is_alive(n.daemon, n.daemon_start); }

std::string Lab::network_of(const std::string& part) const { return kNamespaces + ns_name(part); }

template <class A>
void fields(A& a, LabNode& n) {
  a("Number", n.number);
  a("Name", n.name);
  a("Manager", n.manager);
  a("Holder", n.holder);
  a("Daemon", n.daemon);
  a("HolderStart", n.holder_start);
  a("DaemonStart", n.daemon_start);
  a.opt("Unfinished", n.unfinished);
  a.opt("Alone", n.alone);
  a.opt("Cut", n.cut);
}

template <class A>
void fields(A& a, LabStep& s) {
  a("Name", s.name);
  a("Process", s.process);
  a("ProcessStart", s.process_start);
}

Result<> Lab::load() {
  nodes_.clear();
  auto text = read_file(dir_ + "/" + kState);
  if (!text)
    return fail(Code::kNotFound, "lab \"" + name_ + "\" does not exist; create it with `panal lab up`");
  TRY(nodes_, from_text<std::vector<LabNode>>(*text));
  return {};
}

Result<> Lab::save() { return write_file_atomic(dir_ + "/" + kState, to_text(nodes_)); }

// One command at a time changes which nodes there are; the kernel lets go when its process ends. The file
// goes with the playground, so who has waited for it looks whether it is still the one.
Result<Fd> Lab::lock_changes() {
  TRYV(make_dirs(kLabs));
  const std::string file = kLabs + "." + name_;
  for (;;) {
    Fd lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", file));
    struct stat held{}, named{};
    const bool known = ::fstat(lock.get(), &held) == 0 && ::stat(file.c_str(), &named) == 0;
    if (known && held.st_ino == named.st_ino) return lock;
  }
}

void Lab::unlock_changes() { ::unlink((kLabs + "." + name_).c_str()); }

// Another command may start another node meanwhile.
Result<> Lab::edit(const std::function<void(std::vector<LabNode>&)>& change) {
  const std::string file = dir_ + "/lock";
  const Fd lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", file));
  TRYV(load());
  change(nodes_);
  return save();
}

Result<> Lab::save_node(const LabNode& n) {
  return edit([&n](std::vector<LabNode>& nodes) {
    for (auto& known : nodes)
      if (known.number == n.number) known = n;
  });
}

Result<> Lab::tell_step(const std::string& name) {
  return write_file_atomic(dir_ + "/" + kStep, to_text(LabStep{name, ::getpid(), start_time(::getpid())}));
}

std::string Lab::step() const {
  const auto text = read_file(dir_ + "/" + kStep);
  const auto step = from_text<LabStep>(text ? *text : "{}");
  return step && is_alive(step->process, step->process_start) ? step->name : "";
}

Result<LabNode> Lab::find(const std::string& name) const {
  for (const auto& n : nodes_)
    if (n.name == name || std::to_string(n.number) == name) return n;
  return fail(Code::kNotFound, "no such node: " + name + "; use `panal lab ls` to list the lab's nodes");
}

Result<> Lab::up(int managers, int workers) {
  if (managers < 1 || workers < 0 || managers + workers > static_cast<int>(kMostNodes))
    return fail(Code::kInvalid, "a lab must have at least one manager and at most 60 nodes");
  TRY(const Fd lock, lock_changes());
  if (load()) {
    for (const auto& n : nodes_)
      if (alive(n))
        return fail(Code::kConflict, "lab \"" + name_ +
                                         "\" is already running; use `panal lab ls` to list its nodes or "
                                         "`panal lab down` to remove it");
  }
  TRYV(clear());  // what an earlier life left
  TRYV(make_dirs(dir_, 0700));
  nodes_.clear();
  for (int k = 1; k <= managers + workers; ++k)
    nodes_.push_back({.number = k, .name = "node" + std::to_string(k), .manager = k <= managers});
  TRYV(save());
  auto work = [&]() -> Result<> {
    TRYV(tell_step("nodes"));
    TRYV(make_switch());
    for (LabNode n : std::vector(nodes_)) TRYV(make_node(n));
    for (const auto& n : nodes_) TRYV(wait_ready(n));
    TRYV(tell_step("swarm"));
    TRYV(form_swarm());
    TRYV(tell_step("images"));
    TRYV(load_lab_images("unix://" + socket(nodes_[0]), dir_ + "/image"));
    return remove_tree(dir_ + "/" + kStep);
  };
  auto done = work();
  if (!done) {
    (void)clear();
    unlock_changes();
  }
  return done;
}

Result<> Lab::down() {
  TRY(const Fd lock, lock_changes());
  auto done = clear();
  unlock_changes();
  return done;
}

// What `up` has made carries lab.json to the end, so that a removal that was cut short can go on.
Result<> Lab::remove_folder() {
  for (const auto& name : list_dir(dir_))
    if (name != kState) TRYV(remove_tree(dir_ + "/" + name));
  return remove_tree(dir_);
}

bool Lab::owns_namespace(const std::string& file) const {
  const std::string prefix = ns_name("");
  if (!file.starts_with(prefix)) return false;
  const std::string part = file.substr(prefix.size());  // "x-switch" belongs to the playground NAME-x
  return part == "switch" || (part.starts_with("node") && parse_int(part.substr(4)));
}

Result<> Lab::clear() {
  if (!list_dir(dir_).empty() && !exists(dir_ + "/" + kState))
    return fail(Code::kConflict, dir_ + " is not a lab directory (it has no " + kState +
                                     ") and was left unchanged; choose another lab with --name");
  (void)load();
  if (exists(dir_ + "/" + kState)) TRYV(tell_step("end"));
  for (const auto& n : nodes_) end_process(n.daemon, n.daemon_start, SIGKILL);
  for (const auto& n : nodes_) {
    kill_containers(n);
    end_process(n.holder, n.holder_start, SIGKILL);
  }
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(kNamespaces, error)) {
    if (owns_namespace(entry.path().filename())) (void)remove_net_namespace(entry.path());
  }
  Result<> removed;
  for (int tries = 0; tries < 50; ++tries) {  // a namespace's last processes may still be on their way out
    removed = remove_folder();
    if (removed) break;
    ::usleep(50'000);
  }
  nodes_.clear();
  return removed;
}

Result<> Lab::start(const std::string& name) {
  TRY(LabNode n, find(name));
  if (alive(n)) return fail(Code::kConflict, n.name + " is already running");
  TRYV(spawn_daemon(n));
  return wait_ready(n);
}

Result<> Lab::stop(const std::string& name, int signal) {
  TRY(LabNode n, find(name));
  if (!alive(n)) return fail(Code::kConflict, n.name + " is not running");
  end_process(n.daemon, n.daemon_start, signal);
  if (signal == SIGKILL) kill_containers(n);  // as when a machine loses power
  n.daemon = 0;
  return save_node(n);
}

Result<> Lab::link(const std::string& name, bool up) {
  TRY(LabNode n, find(name));
  {
    TRY(auto inside, InNamespace::enter(network_of("switch")));
    TRY(auto rtnl, Rtnl::open());
    const std::string port = "port" + std::to_string(n.number);
    TRYV(up ? rtnl.set_up(port) : rtnl.set_down(port));
  }
  n.cut = !up;
  return save_node(n);
}

}  // namespace panal
