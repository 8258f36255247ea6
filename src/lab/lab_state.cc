#include "lab/lab_state.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/json.h"
#include "base/text.h"
#include "lab/process.h"
#include "lab/rootless_holder.h"

namespace panal {

static const std::string kStateFile = "lab.json";
static const std::string kSitesFile = "sites.json";
static const std::string kProgressFile = "step.json";

// The progress of `up` or `down`. The record is stale if its process no longer exists.
struct LabProgress {
  std::string name;  // "nodes", "swarm", "images" or "end"
  int pid = 0;
  uint64_t pid_start_time = 0;
};

// A site with a router, as sites.json stores it.
struct StoredLabSite {
  LabSite site;
  std::string nat;
};

template <class A>
void fields(A& a, StoredLabSite& stored) {
  a("Name", stored.site.name);
  a("Number", stored.site.number);
  a("NAT", stored.nat);
  a("MTU", stored.site.mtu);
  a.opt("NoFragments", stored.site.drops_fragments);
  a.opt("NoUDP", stored.site.drops_udp);
}

template <class A>
void fields(A& a, LabNode& node) {
  a("Number", node.number);
  a("Name", node.name);
  a("Manager", node.is_manager);
  a("Site", node.site);
  // "Holder" is the stored name of the init process, which holds the mount namespace.
  a("Holder", node.init_pid);
  a("Daemon", node.daemon_pid);
  a("HolderStart", node.init_start_time);
  a("DaemonStart", node.daemon_start_time);
  a.opt("Unfinished", node.is_unfinished);
  a.opt("Alone", node.is_standalone);
  a.opt("Cut", node.is_disconnected);
  a.opt("PoweredOff", node.is_powered_off);
}

template <class A>
void fields(A& a, LabProgress& progress) {
  a("Name", progress.name);
  a("Process", progress.pid);
  a("ProcessStart", progress.pid_start_time);
}

Result<Fd> lock_file(const std::string& path, int operation) {
  Fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), operation) != 0) return fail(sys_error(errno, "lock", path));
  return lock;
}

bool is_running(const LabNode& node) { return is_process_alive(node.daemon_pid, node.daemon_start_time); }

bool is_reachable(const LabNode& node) { return is_running(node) && !node.is_disconnected; }

static std::vector<LabSite> built_in_sites() { return {{.name = kLanSite}, {.name = kPublicSite}}; }

LabState::LabState(std::string name)
    : name_(std::move(name)), dir_(labs_dir() + "/" + name_), sites_(built_in_sites()) {}

Result<LabNode> LabState::find(const std::string& name) const {
  for (const LabNode& node : nodes_)
    if (node.is_named(name)) return node;
  return fail(Code::kNotFound, "no such node: " + name + "; use `panal lab ls` to list the lab's nodes");
}

Result<LabSite> LabState::find_site(const std::string& name) const {
  if (const auto found = std::ranges::find(sites_, name, &LabSite::name); found != sites_.end())
    return *found;
  return fail(Code::kNotFound, "no such site: " + name + "; use `panal lab site ls` to list the lab's sites");
}

std::vector<std::string> LabState::node_names_at(const LabSite& site) const {
  std::vector<std::string> names;
  for (const LabNode& node : nodes_)
    if (node.site == site.name) names.push_back(node.name);
  return names;
}

std::string LabState::netns_path(const std::string& part) const {
  return lab_netns_dir() + "/panal-" + name_ + "-" + part;
}

std::string LabState::client_netns_path(const LabSite& site) const {
  return netns_path(site.has_router() ? "site" + std::to_string(site.number) : kLabSwitch);
}

bool LabState::owns_netns(const std::string& path) const {
  const std::string prefix = netns_path("");
  if (!path.starts_with(prefix)) return false;
  const std::string part = path.substr(prefix.size());  // "x-switch" belongs to the lab NAME-x
  const bool has_numbered_prefix = part.starts_with("node") || part.starts_with("site");
  return part == kLabSwitch || (has_numbered_prefix && parse_int(part.substr(4)));
}

Result<> LabState::load() {
  nodes_.clear();
  sites_ = built_in_sites();
  const auto text = read_file(dir_ + "/" + kStateFile);
  if (!text)
    return fail(Code::kNotFound, "lab \"" + name_ + "\" does not exist; create it with `panal lab up`" +
                                     (::geteuid() == 0 ? "" : ", or use sudo if root has created it"));
  TRY(nodes_, decode_json<std::vector<LabNode>>(*text));
  return load_sites();
}

Result<> LabState::load_sites() {
  const auto text = read_file(dir_ + "/" + kSitesFile);
  if (!text) return {};  // The file is created with the first router.
  TRY(auto stored_sites, decode_json<std::vector<StoredLabSite>>(*text));
  for (StoredLabSite& stored : stored_sites) {
    TRY(stored.site.nat, parse_nat(stored.nat));
    sites_.push_back(stored.site);
  }
  return {};
}

Result<> LabState::save_sites() const {
  std::vector<StoredLabSite> stored;
  for (const LabSite& site : sites_)
    if (site.has_router()) stored.push_back({site, nat_name(site.nat)});
  return write_file_atomic(dir_ + "/" + kSitesFile, encode_json(stored));
}

Result<> LabState::add_site(const LabSite& site) {
  sites_.push_back(site);
  return save_sites();
}

Result<> LabState::remove_site(const std::string& name) {
  std::erase_if(sites_, [&](const LabSite& site) { return site.name == name; });
  return save_sites();
}

Result<> LabState::save() const { return write_file_atomic(dir_ + "/" + kStateFile, encode_json(nodes_)); }

Result<> LabState::create(std::vector<LabNode> nodes) {
  TRYV(make_dirs(dir_, 0700));
  nodes_ = std::move(nodes);
  return save();
}

Result<> LabState::update_nodes(const std::function<void(std::vector<LabNode>&)>& change) {
  TRY(const Fd lock, lock_file(dir_ + "/lock", LOCK_EX));
  TRYV(load());
  change(nodes_);
  return save();
}

Result<> LabState::update_node(LabNode& node, const std::function<void(LabNode&)>& change) {
  return update_nodes([&](std::vector<LabNode>& nodes) {
    const auto stored = std::ranges::find(nodes, node.number, &LabNode::number);
    if (stored == nodes.end()) return;
    change(*stored);
    node = *stored;
  });
}

Result<> LabState::check_is_lab_dir() const {
  if (list_dir_or_empty(dir_).empty() || exists(dir_ + "/" + kStateFile)) return {};
  return fail(Code::kConflict, dir_ + " is not a lab directory (it has no " + kStateFile +
                                   ") and was left unchanged; choose another lab with --name");
}

// Removes lab.json last, so that an interrupted removal still recognizes the directory and can resume.
Result<> LabState::destroy() {
  TRYV(check_is_lab_dir());
  nodes_.clear();
  sites_ = built_in_sites();
  for (const std::string& name : list_dir_or_empty(dir_))
    if (name != kStateFile) TRYV(remove_tree(dir_ + "/" + name));
  return remove_tree(dir_);
}

// Removing the lab unlinks the lock file, so a waiter checks that it has locked the current file.
Result<Fd> LabState::lock_changes() const {
  TRYV(make_dirs(labs_dir()));
  const std::string path = labs_dir() + "/." + name_;
  for (;;) {
    TRY(Fd lock, lock_file(path, LOCK_EX));
    struct stat held{};
    struct stat current{};
    const bool has_stat = ::fstat(lock.get(), &held) == 0 && ::stat(path.c_str(), &current) == 0;
    if (has_stat && held.st_ino == current.st_ino) return lock;
  }
}

void LabState::remove_lock_file() const { ::unlink((labs_dir() + "/." + name_).c_str()); }

Result<> LabState::publish_step(const std::string& step) const {
  if (!exists(dir_ + "/" + kStateFile)) return {};
  return write_file_atomic(dir_ + "/" + kProgressFile,
                           encode_json(LabProgress{step, ::getpid(), process_start_time(::getpid())}));
}

Result<> LabState::clear_step() const { return remove_tree(dir_ + "/" + kProgressFile); }

std::string LabState::current_step() const {
  const auto text = read_file(dir_ + "/" + kProgressFile);
  const auto progress = decode_json<LabProgress>(text ? *text : "{}");
  return progress && is_process_alive(progress->pid, progress->pid_start_time) ? progress->name : "";
}

}  // namespace panal
