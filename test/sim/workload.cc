#include "sim/workload.h"

#include <algorithm>

#include "base/log.h"
#include "model/cluster_json.h"
#include "node/unlock_key.h"
#include "sim/control.h"
#include "sim/policies/policy_checker.h"
#include "sim/services/specs.h"
#include "swarm/control/networks.h"
#include "swarm/control/nodes.h"
#include "swarm/control/services.h"
#include "swarm/control/swarm_settings.h"
#include "swarm/policy/manager_count.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/task_template.h"

namespace panal::sim {

static constexpr size_t kMaxServices = 6;

Workload::Workload(SimWorld& world, RaftChecker& raft, const FaultPlan& plan)
    : world_(world), raft_(raft), plan_(plan), random_(world.random.fork(11)) {}

void Workload::begin() {
  running_ = true;
  schedule_next();
}

void Workload::schedule_next() {
  world_.loop.call_after(random_.between(Duration(50ms), Duration(3s)), [this] {
    if (!running_) return;
    std::vector<SimNode*> managers;
    for (auto& n : world_.nodes)
      if (n->manager()) managers.push_back(n.get());
    if (!managers.empty()) send_random_request(*random_.pick(managers));
    schedule_next();
  });
}

std::optional<Command> Workload::create_service(SimNode& manager_node) {
  const control::Context context = control_context(manager_node);
  ServiceSpec spec = random_spec(random_, context.store);
  spec.name = "s" + std::to_string(++names_);
  world_.registry.pin(spec);
  control::normalize_service_spec(context, spec);
  const auto service = if_valid(control::new_service(context, std::move(spec)));
  return service ? if_valid(control::create_service(context, *service)) : std::nullopt;
}

void Workload::drain_database() {
  SimNode* leader = world_.leader();
  if (!leader) return;
  ServiceSpec spec;
  spec.name = "s" + std::to_string(++names_);
  spec.task.container.image = "app:1";
  spec.task.container.mounts = {random_data_mount(random_)};
  world_.registry.pin(spec);
  const control::Context context = control_context(*leader);
  control::normalize_service_spec(context, spec);
  const Service service = control::new_service(context, std::move(spec)).value();
  submit(*leader, control::create_service(context, service).value(), "request");

  const Store& store = raft_.store_checker().store();
  const auto find_task = [&] { return find_last_writer(store, service); };
  const auto is_recorded = [&] {
    return find_local_volume(store, service.spec.task.container.mounts[0].source, service.spec.name);
  };
  if (!world_.run_until([&] { return is_recorded() && find_task() && world_.leader(); }, 30s)) return;
  Node node = *store.node(find_task()->node_id);
  node.spec.availability = Availability::kDrain;
  Command drain;
  drain.put(Kind::kNode, node, node.meta.version);
  submit(*world_.leader(), std::move(drain), "request");
  world_.run_for(10s);
}

ServiceSpec Workload::replacement_spec(const control::Context& context, const ServiceSpec& current) {
  ServiceSpec spec = random_spec(random_, context.store, current.mode);
  spec.name = current.name;
  world_.registry.pin(spec);
  if (is_job(spec.mode)) spec.task.container.image = "batch:1";
  if (random_.chance(0.5)) {
    spec.task.networks = current.task.networks;
    spec.ports = current.ports;
  }
  control::normalize_service_spec(context, spec);
  return spec;
}

std::optional<Command> Workload::change_service(SimNode& manager_node) {
  const control::Context context = control_context(manager_node);
  if (context.store.services.empty()) return std::nullopt;
  const Service& service = pick_object(context.store.services, random_);
  const auto roll = random_.below(10);
  if (roll < 2) return if_valid(control::remove_service(context, service.meta.id));

  control::ServiceUpdate update{.version = service.meta.version, .spec = service.spec};
  if (roll < 5 && service.spec.mode == ServiceMode::kReplicated)
    update.spec->replicas = random_.below(8);
  else if (roll == 5 && service.previous)
    update.spec.reset();  // Rolls back.
  else if (roll == 6)
    update.spec->task.force_update += random_.chance(0.5);  // Resumes a paused update, or forces a new one.
  else
    update.spec = replacement_spec(context, service.spec);
  return if_valid(control::update_service(context, service.meta.id, update));
}

std::optional<Command> Workload::change_node(SimNode& manager_node) {
  static constexpr Availability kChoices[] = {Availability::kActive, Availability::kActive,
                                              Availability::kPause, Availability::kDrain};
  const control::Context context = control_context(manager_node);
  if (context.store.nodes.empty()) return std::nullopt;
  const Node& node = pick_object(context.store.nodes, random_);
  NodeSpec spec = node.spec;
  spec.availability = kChoices[random_.below(4)];
  return if_valid(control::update_node(context, node.meta.id, node.meta.version, spec));
}

// As the API requires, a node that has left is first demoted, and removed once it is down.
Command Workload::remove_departed(const Store& store, const Node& node) {
  Command c;
  if (node.spec.role == NodeRole::kManager) {
    Node n = node;
    n.spec.role = NodeRole::kWorker;
    c.put(Kind::kNode, n, node.meta.version);
  } else if (node.state == NodeState::kDown) {
    c.remove(Kind::kNode, node.meta.id);
    keep_local_volume_records(store, node, c);
  }
  return c;
}

// Returns true if a majority of the voters remains, even if they do not learn that this manager has left.
bool Workload::can_remove(const SimNode& leaver) const {
  const auto stays = [&](raft::Id id) {
    return std::ranges::any_of(world_.nodes, [&](const auto& n) {
      return n.get() != &leaver && n->manager() && n->raft_id() == id && !forced_out_.contains(n->index);
    });
  };
  return std::ranges::all_of(world_.nodes, [&](const auto& n) {
    if (!n->manager()) return true;
    size_t voters = 0, remaining = 0;
    for (const auto& s : n->manager()->replica().configuration())
      if (s.role == raft::Role::kVoter) {
        ++voters;
        remaining += stays(s.id);
      }
    return remaining > voters / 2;
  });
}

// A manager is normally demoted before it leaves. It leaves by force only if no fault can affect the others.
void Workload::leave(SimNode& n, size_t managers) {
  if (!n.process) return;
  if (n.role() == NodeRole::kWorker && !n.manager()) return world_.leave(n, false);
  if (!plan_.keeps_managers_available() || managers <= 3 || !can_remove(n)) return;
  forced_out_.insert(n.index);
  world_.leave(n, true);
}

std::optional<Command> Workload::change_members(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  std::vector<SimNode*> members, non_members;
  for (auto& n : world_.nodes)
    if (n->is_member() || n->is_joining())
      members.push_back(n.get());
    else if (n->process)
      non_members.push_back(n.get());
  size_t managers = 0;
  for (const auto& [id, n] : store.nodes) managers += n.spec.role == NodeRole::kManager;
  if (!non_members.empty() && random_.chance(plan_.stop_during_join ? 0.5 : 0.2)) {
    world_.join(manager_node, *random_.pick(non_members),
                random_.chance(0.5) && managers < 5 ? NodeRole::kManager : NodeRole::kWorker);
    return std::nullopt;
  }
  const auto roll = random_.below(8);
  if (roll < 2) {
    if (members.size() > 3) leave(*random_.pick(members), managers);
    return std::nullopt;
  }
  if (store.nodes.empty()) return std::nullopt;
  const control::Context context = control_context(manager_node);
  const Node& node = pick_object(store.nodes, random_);
  if (std::ranges::none_of(members,
                           [&](const SimNode* member) { return member->node_id() == node.meta.id; })) {
    Command command = remove_departed(store, node);
    return command.empty() ? std::nullopt : std::optional(std::move(command));
  }
  const bool is_worker = node.spec.role == NodeRole::kWorker;
  if (roll == 2 && is_worker && node.raft_id == 0 && members.size() > 3)
    return if_valid(control::remove_node(context, node.meta.id, control::NodeRemoval::kForce));
  if (is_worker && managers >= 5) return std::nullopt;
  NodeSpec spec = node.spec;
  spec.role = is_worker ? NodeRole::kManager : NodeRole::kWorker;
  return if_valid(control::update_node(context, node.meta.id, node.meta.version, spec));
}

void Workload::demote(SimNode& leader, const std::vector<SimNode*>& managers) {
  Command command;
  for (const SimNode* manager : managers) {
    Node node = *leader.manager()->store().node(manager->node_id());
    node.spec.role = NodeRole::kWorker;
    command.put(Kind::kNode, node, node.meta.version);
  }
  submit(leader, std::move(command), "request");
}

// Like `docker swarm ca --rotate`, to a generated root or to the external CA.
std::optional<Command> Workload::rotate_ca(SimNode& manager_node) {
  const control::Context context = control_context(manager_node);
  control::SwarmUpdate update = control::unchanged_swarm(context.store);
  if (update.version == 0) return std::nullopt;  // The API would wait for this manager to catch up.
  CaConfig config{{}, update.settings.external_cas, true};
  if (random_.chance(0.4)) {
    const std::string& external_root = world_.external_ca.ca.certificate;
    config = {{external_root, ""}, {{"cfssl", SimExternalCa::kUrl, external_root, {}}}, false};
  }
  update.apply_ca_config = [&](ClusterSettings& settings) {
    return manager_node.process->swarm.ca().apply_config(context.store, config, settings);
  };
  return if_valid(control::update_swarm(context, std::move(update)));
}

// Like `docker swarm update --autolock` and `docker swarm unlock-key --rotate`.
std::optional<Command> Workload::change_autolock(SimNode& manager_node) {
  const control::Context context = control_context(manager_node);
  control::SwarmUpdate update = control::unchanged_swarm(context.store);
  if (update.version == 0) return std::nullopt;  // The manager has not caught up.
  update.autolock = !update.autolock || random_.chance(0.6);
  update.rotate_unlock_key = true;
  update.spare_unlock_key = make_unlock_key(context.entropy);
  return if_valid(control::update_swarm(context, std::move(update)));
}

std::optional<Command> Workload::create_network(SimNode& manager_node) {
  const control::Context context = control_context(manager_node);
  if (context.store.networks.size() > 3) return std::nullopt;
  Network requested;
  requested.name = "net" + std::to_string(++names_);
  requested.driver = "overlay";
  const auto network = if_valid(control::new_network(context, std::move(requested)));
  return network ? if_valid(control::create_network(context, *network)) : std::nullopt;
}

// Uses the features that Panal adds to Docker Swarm.
std::optional<Command> Workload::use_extensions(SimNode& manager_node) {
  if (plan_.manager_loss && !manager_node.manager()->store().cluster.labels.contains(kManagersLabel))
    return make_all_nodes_candidates(manager_node.manager()->store());
  const auto roll = random_.below(12);
  if (roll == 0) world_.demand.shift(random_);
  if (roll == 1 || roll > 9) world_.registry.push(Registry::random_image(random_));
  if (roll < 2 || roll > 9) return std::nullopt;
  if (roll < 4) return random_rebalance_request(manager_node, random_);
  if (roll < 6 && plan_.membership && !plan_.manager_loss)
    return random_manager_policy_write(manager_node, random_);
  return random_secret_write(manager_node, random_);
}

void Workload::send_random_request(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  const auto roll = random_.below(10);
  std::optional<Command> command;
  SimNode* const leader = random_.chance(0.3) ? world_.leader() : nullptr;
  if (leader)
    command = use_extensions(*leader);
  else if (plan_.membership && random_.chance(0.1))
    command = change_members(manager_node);
  else if (plan_.ca_rotation && random_.chance(0.05))
    command = rotate_ca(manager_node);
  else if (plan_.autolock && random_.chance(0.08))
    command = change_autolock(manager_node);
  else if (roll == 0)
    command = change_node(manager_node);
  else if (roll == 1)
    command =
        random_.chance(0.3) ? random_removal(world_, manager_node, random_) : create_network(manager_node);
  else if (store.services.size() < kMaxServices && (roll < 5 || store.services.empty()))
    command = create_service(manager_node);
  else
    command = change_service(manager_node);
  // Tools such as Terraform create networks concurrently, so the second request does not see the first.
  if (!leader && roll == 1 && command && names_ % 2 == 0)
    if (auto concurrent = create_network(manager_node))
      submit(manager_node, std::move(*concurrent), "request");
  if (command) submit(leader ? *leader : manager_node, std::move(*command), "request");
}

void Workload::submit(SimNode& manager_node, Command command, std::string label) {
  ++submitted;
  command.time = manager_node.process->loop.wall_now() + Duration(submitted);  // Makes every request unique.
  manager_node.process->scope.spawn(run_request(&manager_node, std::move(command), std::move(label)));
}

Task<void> Workload::run_request(SimNode* manager_node, Command command, std::string label) {
  const int number = submitted;
  log::info(fmt::format("{} {}: {}", label, number, encode(command).substr(0, 160)));
  CHECK(encode(*decode_command(encode(command))) == encode(command));
  const ManagerPtr m = manager_node->manager();
  const MonoTime submitted_at = manager_node->process->loop.now();
  auto done = co_await m->propose(command);
  if (label == "repair") repairing_ = false;
  if (manager_node->process->dying) co_return;  // The client's connection is gone.
  log::info(
      fmt::format("{} {} {}", label, number, done ? "acknowledged" : "refused: " + done.error().message));
  if (!done) {
    ++rejected;
    co_return;
  }
  ++acknowledged;
  // After its deadline, a manager may acknowledge a write that it has not applied yet.
  raft_.record_ack(
      *manager_node, command,
      manager_node->process->loop.now() - submitted_at < 15s ? m->replica().applied() : UINT64_MAX);
}

// Returns true if the node was removed, or if none of the managers that it knows is still a manager. As in
// Docker Swarm, a user must make such a node leave.
bool Workload::is_stranded(const SimNode& n, const SimNode& leader) const {
  if (!n.process || !n.is_member() || n.is_joining() || n.process->swarm.is_connected()) return false;
  if (!leader.manager()->store().node(n.node_id())) return true;
  const auto known = n.process->swarm.membership().managers;
  const auto is_known = [&](const raft::Server& server) {
    const auto& ids = leader.manager()->store().indexes.nodes_by_raft_id(std::to_string(server.id));
    return server.id == n.raft_id() || std::ranges::any_of(known, [&](const auto& manager) {
             return ids.contains(manager.first) || manager.second == server.address;
           });
  };
  return std::ranges::none_of(leader.manager()->replica().configuration(), is_known);
}

// Whether the service would wait forever, because its data is on a node that is gone or that it must not use.
static bool has_unreachable_data(const Store& store, const Service& service) {
  if (volume_affinity(store, service.spec) != VolumeAffinity::kDefault) return false;
  const auto is_unreachable = [&](const std::string& name) {
    const auto data = find_local_volume(store, name, service.spec.name);
    return data &&
           (!data->node || data->has_rejoined || !satisfies_placement(service.spec.task, *data->node));
  };
  return std::ranges::any_of(local_data_names(store, make_sample_task(service.spec)), is_unreachable);
}

// Sets the label that the waiting tasks name as the way out.
static void give_up_unreachable_data(const Store& store, Command& command) {
  for (const auto& [id, stored] : store.services) {
    if (!has_unreachable_data(store, stored)) continue;
    Service service = stored;
    service.spec.labels[kVolumeAffinityLabel] = "preferred";
    command.put(Kind::kService, service, stored.meta.version);
  }
}

bool Workload::repair() {
  SimNode* leader = world_.leader();
  if (!leader || repairing_) return false;
  Command c;
  bool clean = true;
  for (auto& n : world_.nodes)
    if (is_stranded(*n, *leader)) {
      clean = false;
      MonoTime& requested_at = leave_requested_at_[n->index];
      if (world_.timeline.now - requested_at < 5s) continue;
      requested_at = world_.timeline.now;
      world_.leave(*n, true);
    }
  // Concurrent demotions can leave no manager in the store. Promote the leader, which could not step down.
  const auto& nodes = leader->manager()->store().nodes;
  if (std::ranges::none_of(nodes, [](const auto& n) {
        return n.second.spec.role == NodeRole::kManager && n.second.raft_id != 0;
      })) {
    Node n = nodes.at(leader->node_id());
    n.spec.role = NodeRole::kManager;
    c.put(Kind::kNode, n, n.meta.version);
    repairing_ = true;
    submit(*leader, std::move(c), "repair");
    return false;
  }
  for (const auto& [id, node] : nodes) {
    if (std::ranges::none_of(world_.nodes, [&](const auto& n) { return n->node_id() == id; })) {
      clean = false;
      // A removal also writes the swarm's settings, which a command may do only once.
      if (c.empty()) c = remove_departed(leader->manager()->store(), node);
    } else if (node.spec.availability != Availability::kActive) {
      Node n = node;
      n.spec.availability = Availability::kActive;
      c.put(Kind::kNode, n, node.meta.version);
    }
  }
  give_up_unreachable_data(leader->manager()->store(), c);
  if (c.empty()) return clean;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

bool Workload::remove_unstable_services() {
  SimNode* leader = world_.leader();
  if (!leader || repairing_) return false;
  Command c;
  for (const auto& [id, s] : leader->manager()->store().services)
    if (!runs_indefinitely(s.spec) && !has_schedule(s.spec)) c.remove(Kind::kService, id);
  if (c.empty()) return true;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

}  // namespace panal::sim
