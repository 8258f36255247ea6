#include "lab/lab.h"

#include <signal.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "lab/image/demo_images.h"
#include "lab/process.h"

namespace panal {

static LabNode make_node(int number, bool is_manager) {
  return {.number = number, .name = "node" + std::to_string(number), .is_manager = is_manager};
}

// Returns the lowest positive number that none of the nodes or sites has.
template <class T>
static int first_free_number(const std::vector<T>& items) {
  int number = 1;
  while (std::ranges::find(items, number, &T::number) != items.end()) ++number;
  return number;
}

// Validates the options, and returns the nodes of a new lab with their sites. The managers come first.
static Result<std::vector<LabNode>> plan_nodes(const LabOptions& options) {
  const int count = options.managers + options.workers;
  if (options.managers < 1 || options.workers < 0 || count > static_cast<int>(Lab::kMaxNodes))
    return fail(Code::kInvalid, "a lab must have at least one manager and at most 60 nodes");
  std::vector<LabNode> nodes;
  for (int number = 1; number <= count; ++number)
    nodes.push_back(make_node(number, number <= options.managers));

  std::set<int> placed;
  for (const LabOptions::Placement& placement : options.placements) {
    TRYV(check_site_name(placement.site));
    const auto node =
        std::ranges::find_if(nodes, [&](const LabNode& item) { return item.is_named(placement.node); });
    if (node == nodes.end())
      return fail(Code::kInvalid,
                  "no such node: " + placement.node + "; the lab's last node is " + nodes.back().name);
    if (!placed.insert(node->number).second)
      return fail(Code::kInvalid, node->name + " is listed in --site more than once");
    node->site = placement.site;
  }
  return nodes;
}

Result<> Lab::up(const LabOptions& options) {
  TRY(std::vector<LabNode> nodes, plan_nodes(options));
  TRY(const Fd lock, state_.lock_changes());
  if (state_.load() &&
      std::ranges::any_of(state_.nodes(), [](const LabNode& node) { return is_running(node); }))
    return fail(Code::kConflict, "lab \"" + state_.name() +
                                     "\" is already running; use `panal lab ls` to list its nodes or "
                                     "`panal lab down` to remove it");
  TRYV(destroy());  // leftovers of an earlier lab

  TRYV(state_.create(std::move(nodes)));
  auto result = create_nodes(options);
  if (!result) {
    (void)destroy();  // The original error matters more, and the next `up` or `down` cleans up again.
    state_.remove_lock_file();
  }
  return result;
}

Result<> Lab::create_nodes(const LabOptions& options) {
  TRYV(state_.publish_step("nodes"));
  TRYV(network_.create_switch());
  // Each router has its uplink at the public site, so that site comes first.
  if (!options.placements.empty()) TRYV(network_.ensure_public_site());
  for (const LabOptions::Placement& placement : options.placements)
    if (!state_.find_site(placement.site))
      TRYV(create_site({.name = placement.site, .nat = NatKind::kPlain}));
  // Creating a node reloads the state, so this loop needs a copy.
  for (LabNode node : std::vector(state_.nodes())) TRYV(machines_.create(node));
  for (const LabNode& node : state_.nodes()) TRYV(machines_.wait_ready(node));
  TRYV(state_.publish_step("swarm"));
  TRYV(swarm_.init(options.transport));
  TRYV(state_.publish_step("images"));
  TRYV(load_demo_images(state_.api_host(state_.nodes().front()), state_.dir() + "/image"));
  return state_.clear_step();
}

Result<> Lab::down() {
  TRY(const Fd lock, state_.lock_changes());
  auto result = destroy();
  state_.remove_lock_file();
  return result;
}

Result<> Lab::destroy() {
  TRYV(state_.check_is_lab_dir());
  (void)state_.load();  // Without stored nodes, only namespaces can be left.
  // The web UI shows the step "end" as a lab that is stopping.
  TRYV(state_.publish_step("end"));
  return machines_.destroy_all();
}

Result<Fd> Lab::begin_change() {
  TRY(Fd lock, state_.lock_changes());
  TRYV(state_.load());
  TRYV(check_has_switch(state_));
  return lock;
}

Result<std::string> Lab::add(const NodeOptions& options) {
  TRY(const Fd lock, begin_change());
  TRYV(state_.find_site(options.site));
  // The state always lists the public site, but its bridge is created on first use.
  if (options.site == kPublicSite) TRYV(network_.ensure_public_site());
  // First remove the nodes that an interrupted `add` or `rm` has left behind.
  for (const LabNode& leftover : std::vector(state_.nodes())) {
    if (!leftover.is_unfinished) continue;
    TRYV(swarm_.demote(leftover));
    TRYV(delete_node(leftover));
  }
  if (state_.nodes().size() >= kMaxNodes)
    return fail(Code::kConflict, "a lab can have at most " + std::to_string(kMaxNodes) + " nodes");

  LabNode node = make_node(first_free_number(state_.nodes()), options.is_manager);
  node.site = options.site;
  node.is_unfinished = true;
  node.is_standalone = options.is_standalone;
  TRYV(state_.update_nodes([&node](std::vector<LabNode>& nodes) {
    nodes.insert(std::ranges::upper_bound(nodes, node.number, {}, &LabNode::number), node);
  }));
  if (const auto created = create_added_node(node); !created) {
    // If the cleanup fails, the node stays unfinished, and the next `add` removes it.
    (void)swarm_.demote(node);
    (void)delete_node(node);
    return fail(created.error());
  }
  return node.name;
}

Result<> Lab::create_added_node(LabNode& node) {
  TRYV(machines_.create(node));
  TRYV(machines_.wait_ready(node));
  bool has_joined = false;
  if (!node.is_standalone) {
    TRY(has_joined, swarm_.join_if_exists(node));
  }
  return state_.update_node(node, [has_joined](LabNode& stored) {
    stored.is_standalone = !has_joined;
    stored.is_unfinished = false;
  });
}

Result<> Lab::remove(const std::string& name) {
  TRY(const Fd lock, state_.lock_changes());
  TRYV(state_.load());
  TRY(LabNode node, state_.find(name));
  if (state_.nodes().size() == 1)
    return fail(Code::kConflict, node.name + " is the last node; use `panal lab down` to remove the lab");
  // A manager must leave the Raft group while it is still running, or the swarm could lose its quorum.
  TRYV(swarm_.demote(node));
  TRYV(state_.update_node(node, [](LabNode& stored) { stored.is_unfinished = true; }));
  return delete_node(node);
}

Result<> Lab::delete_node(const LabNode& node) {
  TRYV(machines_.destroy(node));
  TRYV(swarm_.remove(node));
  return state_.update_nodes([&node](std::vector<LabNode>& nodes) {
    std::erase_if(nodes, [&](const LabNode& stored) { return stored.number == node.number; });
  });
}

Result<> Lab::start(const std::string& name) {
  TRY(LabNode node, state_.find(name));
  if (is_running(node)) return fail(Code::kConflict, node.name + " is already running");
  TRYV(check_has_switch(state_));
  TRYV(state_.update_node(node, [](LabNode& stored) { stored.is_powered_off = false; }));
  TRYV(network_.reconcile_link(node));
  TRYV(machines_.spawn_daemon(node));
  return machines_.wait_ready(node);
}

Result<> Lab::stop(const std::string& name, int signal) {
  TRY(LabNode node, state_.find(name));
  if (!is_running(node)) return fail(Code::kConflict, node.name + " is not running");
  terminate_process(node.daemon_pid, node.daemon_start_time, signal);
  // A power loss also takes down the node's link and the processes that outlive its daemon.
  if (signal == SIGKILL) {
    TRYV(state_.update_node(node, [](LabNode& stored) { stored.is_powered_off = true; }));
    TRYV(network_.reconcile_link(node));
    machines_.kill_background_processes(node);
  }
  return state_.update_node(node, [](LabNode& stored) { stored.daemon_pid = 0; });
}

Result<> Lab::set_link(const std::string& name, LinkState link) {
  TRY(LabNode node, state_.find(name));
  TRYV(check_has_switch(state_));
  node.is_disconnected = link == LinkState::kDown;
  TRYV(network_.reconcile_link(node));
  return state_.update_node(node,
                            [link](LabNode& stored) { stored.is_disconnected = link == LinkState::kDown; });
}

Result<> Lab::add_site(LabSite site) {
  TRYV(check_site_name(site.name));
  TRY(const Fd lock, begin_change());
  if (state_.find_site(site.name)) return fail(Code::kConflict, "site " + site.name + " already exists");
  TRYV(network_.ensure_public_site());
  return create_site(std::move(site));
}

// A site is stored only when its router works. The next site with this number, or `down`, removes the
// remains of an interrupted call.
Result<> Lab::create_site(LabSite site) {
  site.number = first_free_number(state_.sites());
  if (site.number > kMaxRouters)
    return fail(Code::kConflict,
                "a lab can have at most " + std::to_string(kMaxRouters) + " sites behind NAT");
  TRYV(network_.create_router(site));
  return state_.add_site(site);
}

Result<> Lab::remove_site(const std::string& name) {
  TRY(const Fd lock, begin_change());
  TRY(const LabSite site, state_.find_site(name));
  if (!site.has_router()) return fail(Code::kInvalid, "site " + name + " is built in and cannot be removed");
  if (const auto nodes = state_.node_names_at(site); !nodes.empty())
    return fail(Code::kConflict, "site " + name + " is in use by " + join(nodes, ", ") +
                                     "; move its nodes with `panal lab move NODE SITE` first");
  TRYV(state_.remove_site(name));
  return network_.remove_router(site);
}

// The site is stored last, so repeating an interrupted move completes it.
Result<> Lab::move(const std::string& name, const std::string& site) {
  TRY(const Fd lock, begin_change());
  TRY(LabNode node, state_.find(name));
  TRYV(state_.find_site(site));
  // The state always lists the public site, but its bridge is created on first use.
  if (site == kPublicSite) TRYV(network_.ensure_public_site());
  node.site = site;
  TRYV(network_.attach(node));
  return state_.update_node(node, [&site](LabNode& stored) { stored.site = site; });
}

}  // namespace panal
