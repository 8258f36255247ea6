#include "lab/lab.h"

#include <signal.h>

#include <algorithm>

#include "lab/image/demo_images.h"
#include "lab/process.h"

namespace panal {

static LabNode make_node(int number, bool is_manager) {
  return {.number = number, .name = "node" + std::to_string(number), .is_manager = is_manager};
}

static int first_free_number(const std::vector<LabNode>& nodes) {
  int number = 1;
  while (std::ranges::find(nodes, number, &LabNode::number) != nodes.end()) ++number;
  return number;
}

Result<> Lab::up(int managers, int workers) {
  if (managers < 1 || workers < 0 || managers + workers > static_cast<int>(kMaxNodes))
    return fail(Code::kInvalid, "a lab must have at least one manager and at most 60 nodes");
  TRY(const Fd lock, state_.lock_changes());
  if (state_.load() &&
      std::ranges::any_of(state_.nodes(), [](const LabNode& node) { return is_running(node); }))
    return fail(Code::kConflict, "lab \"" + state_.name() +
                                     "\" is already running; use `panal lab ls` to list its nodes or "
                                     "`panal lab down` to remove it");
  TRYV(destroy());  // leftovers of an earlier lab

  std::vector<LabNode> nodes;
  for (int number = 1; number <= managers + workers; ++number)
    nodes.push_back(make_node(number, number <= managers));
  TRYV(state_.create(std::move(nodes)));
  auto result = create_nodes();
  if (!result) {
    (void)destroy();  // The original error matters more, and the next `up` or `down` cleans up again.
    state_.remove_lock_file();
  }
  return result;
}

Result<> Lab::create_nodes() {
  TRYV(state_.publish_step("nodes"));
  TRYV(machines_.create_switch());
  // Creating a node reloads the state, so this loop needs a copy.
  for (LabNode node : std::vector(state_.nodes())) TRYV(machines_.create(node));
  for (const LabNode& node : state_.nodes()) TRYV(machines_.wait_ready(node));
  TRYV(state_.publish_step("swarm"));
  TRYV(swarm_.init());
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
  TRYV(state_.publish_step("end"));
  return machines_.destroy_all();
}

Result<std::string> Lab::add(const NodeOptions& options) {
  TRY(const Fd lock, state_.lock_changes());
  TRYV(state_.load());
  if (!has_switch(state_))
    return fail(Code::kConflict,
                "the lab has been down since the host restarted; start it with `panal lab up`");
  // First remove the nodes that an interrupted `add` or `rm` has left behind.
  for (const LabNode& leftover : std::vector(state_.nodes())) {
    if (!leftover.is_unfinished) continue;
    TRYV(swarm_.demote(leftover));
    TRYV(delete_node(leftover));
  }
  if (state_.nodes().size() >= kMaxNodes)
    return fail(Code::kConflict, "a lab can have at most " + std::to_string(kMaxNodes) + " nodes");

  LabNode node = make_node(first_free_number(state_.nodes()), options.is_manager);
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
  if (!node.is_standalone) {
    TRY(const bool has_joined, swarm_.join_if_exists(node));
    node.is_standalone = !has_joined;
  }
  node.is_unfinished = false;
  return state_.save_node(node);
}

Result<> Lab::remove(const std::string& name) {
  TRY(const Fd lock, state_.lock_changes());
  TRYV(state_.load());
  TRY(LabNode node, state_.find(name));
  if (state_.nodes().size() == 1)
    return fail(Code::kConflict, node.name + " is the last node; use `panal lab down` to remove the lab");
  TRYV(swarm_.demote(node));
  node.is_unfinished = true;
  TRYV(state_.save_node(node));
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
  TRYV(machines_.spawn_daemon(node));
  return machines_.wait_ready(node);
}

Result<> Lab::stop(const std::string& name, int signal) {
  TRY(LabNode node, state_.find(name));
  if (!is_running(node)) return fail(Code::kConflict, node.name + " is not running");
  terminate_process(node.daemon_pid, node.daemon_start_time, signal);
  if (signal == SIGKILL) machines_.kill_containers(node);
  node.daemon_pid = 0;
  return state_.save_node(node);
}

Result<> Lab::set_link(const std::string& name, LinkState link) {
  TRY(LabNode node, state_.find(name));
  TRYV(machines_.set_link(node, link));
  node.is_disconnected = link == LinkState::kDown;
  return state_.save_node(node);
}

}  // namespace panal
