#include "sim/moves.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/services/specs.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

static constexpr Duration kRecoveryTime = 15s;
// A swarm that has recovered must be silent on the LAN after this time.
static constexpr Duration kSearchEndTime = 1s, kSilenceTime = 5s;

static std::string name(const SimNode& node) { return "n" + std::to_string(node.index + 1); }

std::string find_stale_address(SimWorld& world, const Store& store) {
  const SimNode* leader = world.leader();
  if (!leader) return "no leader";
  for (const auto& node : world.nodes) {
    if (!node->is_member()) continue;
    const std::string& ip = world.network.ip(node->index);
    const Node* object = store.node(node->node_id());
    if (!object || object->address != ip) return "the store has an old address of " + name(*node);
    if (!node->process || !node->process->swarm.is_connected()) return name(*node) + " has no session";
    if (node->machine->data_address != ip) return name(*node) + " sends overlay traffic from an old address";

    for (const auto& other : world.nodes) {
      if (!other->is_member() || !other->machine->tables) continue;
      for (const Node& row : other->machine->tables->mesh_nodes)
        if (row.meta.id == node->node_id() && row.address != ip)
          return "the tables of " + name(*other) + " have an old address of " + name(*node);
    }

    const std::string manager_address = HostPort{ip, kManagementPort}.text();
    // In the tunnel, Raft does not use the addresses in its configuration.
    const bool uses_tunnel = store.cluster.transport.uses_tunnel();
    for (const raft::Server& server : leader->manager()->replica().configuration())
      if (server.id == node->raft_id() &&
          ((server.address != manager_address && !uses_tunnel) || object->manager_address != manager_address))
        return "the Raft group has an old address of " + name(*node);
  }
  return "";
}

// ---- Moving

std::vector<int> Moves::draw_machines() {
  const auto kind = random_.below(5);
  const SimNode* leader = world_.leader();
  if (kind == 0) return {random_.pick(world_.nodes)->index};
  if (kind == 1 && leader) return {leader->index};

  std::vector<int> machines;
  for (const auto& node : world_.nodes)
    if (kind == 2 ? node->role() == NodeRole::kManager : kind != 3 || random_.chance(0.5))
      machines.push_back(node->index);
  return machines;
}

// A router that has lost its leases hands out the same addresses in another order.
std::vector<std::string> Moves::draw_addresses(const std::vector<int>& machines) {
  std::vector<std::string> addresses;
  const bool reuses_addresses = machines.size() > 1 && random_.chance(0.4);
  for (const int machine : machines) {
    const int lease = leases_++;
    addresses.push_back(reuses_addresses ? world_.network.ip(machine)
                                         : fmt::format("10.1.{}.{}", 1 + lease / 250, 1 + lease % 250));
  }
  if (reuses_addresses) std::ranges::rotate(addresses, addresses.begin() + 1);
  return addresses;
}

// Each machine has no address for up to `max_gap`.
void Moves::move(const std::vector<int>& machines, Duration max_gap) {
  const std::vector<std::string> addresses = draw_addresses(machines);
  for (size_t i = 0; i < machines.size(); ++i) {
    const int machine = machines[i];
    pending_[machine] = addresses[i];
    world_.set_ip(machine, "");
    world_.loop.call_after(random_.between(Duration(1ms), max_gap), [this, machine] {
      world_.set_ip(machine, std::move(pending_.extract(machine).mapped()));
    });
  }
}

void Moves::inject() {
  std::vector<int> machines = draw_machines();
  std::erase_if(machines, [this](int machine) { return pending_.contains(machine); });
  move(machines, random_.chance(0.7) ? Duration(50ms) : Duration(5s));
}

// ---- Trials

std::string Moves::run_trial(const Store& store) {
  return random_.chance(0.15) ? try_lost_literal_address(store) : try_move(store);
}

// A new leader whose clock is ahead finds that the waiting time of an automatic rebalance has passed.
static bool may_rebalance(const SimWorld& world, const Service& service) {
  return !world.manager_clocks_accurate && service.spec.labels.contains(kRebalanceLabel);
}

// Returns the containers that must survive a move, each with the number of its current run.
static std::map<std::string, uint64_t> lasting_containers(const SimWorld& world, const Store& store) {
  std::map<std::string, uint64_t> containers;
  for (const auto& node : world.nodes)
    for (const auto& [id, container] : node->machine->containers)
      if (const Service* service = store.service(container.service_id);
          container.running && service && runs_indefinitely(service->spec) && !may_rebalance(world, *service))
        containers[id] = container.run_id;
  return containers;
}

// Without multicast, the managers need a member that has kept its address. A worker that has moved needs a
// manager that has not.
static bool needs_multicast(const SimWorld& world, const std::vector<int>& machines) {
  bool has_fixed_manager = false, has_fixed_worker = false, has_moved_worker = false;
  for (const auto& node : world.nodes) {
    if (!node->is_member()) continue;
    const bool moves = std::ranges::count(machines, node->index) > 0;
    if (node->role() == NodeRole::kManager)
      has_fixed_manager |= !moves;
    else
      (moves ? has_moved_worker : has_fixed_worker) = true;
  }
  return !has_fixed_manager && (has_moved_worker || !has_fixed_worker);
}

std::string Moves::try_move(const Store& store) {
  const std::vector<int> machines = draw_machines();
  const bool is_locked = !store.cluster.unlock_key.empty();
  const bool restarts_daemons = !is_locked && random_.chance(0.4);
  world_.lan.forwards_multicast = needs_multicast(world_, machines) || random_.chance(0.5);
  world_.note(fmt::format("---- trial: {} machines move, their daemons {}, multicast is {}", machines.size(),
                          restarts_daemons ? "restart" : "keep running",
                          world_.lan.forwards_multicast ? "on" : "off"));
  if (SimNode& node = *random_.pick(world_.nodes); node.is_member() && random_.chance(0.3)) {
    const std::string option = random_.chance(0.5) ? "eth0" : SimNetwork::host_name(node.index);
    if (auto problem = advertise(node, option); !problem.empty()) return problem;
  }

  const auto containers = lasting_containers(world_, store);
  if (restarts_daemons)
    for (const int machine : machines) world_.crash(machine, SimWorld::Crash::kProcess);
  move(machines, 500ms);
  world_.run_for(500ms);
  for (const int machine : machines) world_.restart(machine);
  if (auto problem = await_recovery(store); !problem.empty()) return problem;

  world_.run_for(kSearchEndTime);
  const uint64_t datagrams = world_.lan.datagrams;
  world_.run_for(kSilenceTime);
  if (world_.lan.datagrams != datagrams) return "a node keeps searching for managers after the recovery";
  const auto survivors = lasting_containers(world_, store);
  return std::ranges::includes(survivors, containers) ? "" : "a move has restarted a task";
}

std::string Moves::try_lost_literal_address(const Store& store) {
  SimNode& node = *random_.pick(world_.nodes);
  const bool is_reported =
      node.role() == NodeRole::kWorker || store.indexes.nodes_by_raft_id.all().size() == 1;
  if (!node.is_member() || !is_reported) return "";
  world_.note("---- trial: " + name(node) + " loses its literal address");
  const std::string literal = world_.network.ip(node.index);
  if (auto problem = advertise(node, literal); !problem.empty()) return problem;

  move({node.index}, 500ms);
  const auto is_down = [&] {
    const Node& object = *store.node(node.node_id());
    return object.state == NodeState::kDown && object.message.contains(literal + ",") &&
           object.message.contains("panal swarm update --advertise-addr " + world_.network.ip(node.index));
  };
  if (!world_.run_until(is_down, kRecoveryTime)) return name(node) + " is not down with the remedy";
  if (auto problem = advertise(node, world_.network.ip(node.index)); !problem.empty()) return problem;
  const auto is_ready = [&] { return store.node(node.node_id())->state == NodeState::kReady; };
  return world_.run_until(is_ready, kRecoveryTime) ? await_recovery(store) : name(node) + " stays down";
}

static Task<void> update_advertise_address(SwarmNode& swarm, std::string option,
                                           std::shared_ptr<std::optional<Result<>>> result) {
  *result = co_await swarm.driver().update_addresses(
      {.listen = {}, .advertise = option, .data_path = {}, .bridges = {}});
}

// Like `panal swarm update --advertise-addr`.
std::string Moves::advertise(SimNode& node, const std::string& option) {
  const auto result = std::make_shared<std::optional<Result<>>>();
  node.process->scope.spawn(update_advertise_address(node.process->swarm, option, result));
  if (!world_.run_until([&] { return result->has_value(); }, kRecoveryTime)) return "the update does not end";
  return **result ? "" : "the update of the address failed: " + (*result)->error().message;
}

std::string Moves::await_recovery(const Store& store) {
  std::string problem, marked_down;
  const auto has_recovered = [&] {
    for (const auto& [id, node] : store.nodes)
      if (node.state == NodeState::kDown) marked_down = node.description.hostname;
    problem = find_stale_address(world_, store);
    return problem.empty();
  };
  if (!world_.run_until(has_recovered, kRecoveryTime)) return "not recovered from a move: " + problem;
  return marked_down.empty() ? "" : marked_down + " was marked down during a move";
}

}  // namespace panal::sim
