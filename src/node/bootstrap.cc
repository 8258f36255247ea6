#include "node/bootstrap.h"

#include "swarm/allocator/allocator.h"

namespace panal {

static constexpr Duration kBecomeVoterTimeout = 20s;
static constexpr Duration kBecomeLeaderTimeout = 10s;

// Returns the ingress network of a new swarm. Its subnet avoids the routes of the first node, `self`.
static Result<ClusterNetwork> make_ingress(const ClusterSettings& settings, const Node& self, std::string id,
                                           WallTime now) {
  ClusterNetwork ingress;
  ingress.meta.id = std::move(id);
  ingress.network.name = kIngressName;
  ingress.network.driver = "overlay";
  ingress.network.scope = "swarm";
  ingress.network.ingress = true;
  ingress.network.created = now;

  // choose_overlay_subnet() needs a store, which the swarm does not have yet.
  Store store;
  store.cluster = settings;
  store.nodes[self.meta.id] = self;
  TRYV(choose_overlay_subnet(store, ingress));
  return ingress;
}

static Node as_worker(Node node) {
  node.spec.role = NodeRole::kWorker;
  node.raft_id = 0;
  node.manager_address.clear();
  return node;
}

// Returns true if `self` takes the place of a manager of the backup, whose entry holds nothing that a user
// could need. That entry would make the hostname ambiguous, and block every CA rotation.
static bool is_replaced_by(const Store& store, const Node& manager, const Node& self) {
  return manager.description.hostname == self.description.hostname && manager.address == self.address &&
         manager.spec.labels.empty() && manager.local_volumes.empty() && manager.bind_mounts.empty() &&
         store.indexes.volumes_by_node(manager.meta.id).empty();
}

// Returns a mesh index for the node that restores a backup. A node's mesh index determines its tunnel
// address, and 0 means that it has none. The restored leader gives the lowest free indices to such nodes, so
// this skips those.
static uint32_t unused_mesh_index(const Store& store) {
  std::multiset<uint32_t> used;
  for (const auto& [id, node] : store.nodes) used.insert(node.mesh_index);
  size_t reserved = used.count(0);
  for (uint32_t index = 1;; ++index)
    if (!used.contains(index) && reserved-- == 0) return index;
}

// The manager does not announce every change, so this also polls.
static Task<bool> wait_for_manager(Loop& loop, Manager& manager, bool (Manager::*condition)() const,
                                   Duration timeout) {
  const MonoTime deadline = loop.now() + timeout;
  while (!(manager.*condition)() && loop.now() < deadline) (void)co_await manager.changed().wait(loop, 100ms);
  co_return (manager.*condition)();
}

Task<Result<>> SwarmBootstrap::join(Admission admission) {
  assign_identity(std::move(admission.membership));
  CO_TRYV(deps_.identity.use_credentials(std::move(admission.credentials)));
  CO_TRYV(deps_.identity.save());
  if (admission.tunnel_remote) CO_TRYV(co_await deps_.swarm_transport.join(*admission.tunnel_remote));
  if (deps_.membership().role == NodeRole::kWorker) co_return deps_.listener.listen();

  CO_TRYV(deps_.host.start(RaftStartMode::kJoin));
  CO_TRYV(deps_.listener.listen());
  CO_TRYV(co_await deps_.client.join_raft_group());

  // Wait until this manager has the swarm's state and votes, because the user's next command may stop the
  // manager that it replaces. After the timeout, it continues to catch up in the background.
  const ManagerPtr manager = deps_.host.manager();
  (void)co_await wait_for_manager(deps_.loop, *manager, &Manager::is_voter, kBecomeVoterTimeout);
  co_return Result<>{};
}

Task<Result<>> SwarmBootstrap::create(InitOptions options) {
  CO_TRYV(co_await begin_membership(options, options.cluster_id));
  const Membership& membership = deps_.identity.membership();

  // A swarm always starts with a generated root. One that the user supplies replaces it by a rotation.
  CO_TRY(const KeyPair root, deps_.crypto.create_ca(/*serial_number=*/""));
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(/*key=*/""));
  options.spec.meta.id = membership.cluster_id;
  options.spec.ca_certificate = root.certificate;
  options.spec.ca_key = root.key;
  CO_TRY(const std::string certificate,
         deps_.crypto.sign(csr.certificate, root, membership.node_id, "manager", membership.cluster_id,
                           deps_.loop.wall_now(), Duration(options.spec.cert_expiry_ns)));
  CO_TRYV(deps_.identity.use_credentials({certificate, csr.key, root.certificate}));
  CO_TRYV(deps_.identity.save());

  // A new swarm starts directly in the final phase of a switch to WireGuard. Its only node is the relay for
  // nodes without a direct path.
  if (options.transport == TransportKind::kWireGuard)
    options.spec.transport = {
        .phase = TransportPhase::kWireGuard, .generation = 1, .relay = membership.node_id};
  CO_TRY(Node self,
         co_await prepare_own_node(options.availability, options.spec.transport, /*free_index=*/1));

  CO_TRYV(deps_.host.start(RaftStartMode::kBootstrap));
  CO_TRYV(deps_.listener.listen());
  if (!co_await wait_for_leadership())
    co_return fail(Code::kTimeout, "the new swarm failed to start: check the daemon log");
  CO_TRY(Command command, co_await make_initial_objects(std::move(options), std::move(self)));
  co_return co_await deps_.host.manager()->propose(std::move(command));
}

// Returns the command that creates the cluster settings, this node and the ingress network.
Task<Result<Command>> SwarmBootstrap::make_initial_objects(InitOptions options, Node self) {
  Command command;
  command.time = deps_.loop.wall_now();

  ClusterSettings settings = std::move(options.spec);
  CO_TRY(const CaConfig ca_config, co_await deps_.ca.validate_config(options.ca_config, settings));
  CO_TRYV(deps_.ca.apply_config(deps_.host.manager()->store(), ca_config, settings));
  settings.worker_secret = deps_.entropy.swarm_id();
  settings.manager_secret = deps_.entropy.swarm_id();
  if (!options.default_pool.empty()) settings.default_pool = options.default_pool;
  settings.subnet_size = options.subnet_size;

  CO_TRY(const ClusterNetwork ingress,
         make_ingress(settings, self, deps_.entropy.swarm_id(), deps_.loop.wall_now()));
  command.put(Kind::kCluster, settings);
  command.put(Kind::kNode, self);
  command.put(Kind::kNetwork, ingress);
  co_return command;
}

Task<Result<>> SwarmBootstrap::force_new_cluster() {
  CO_TRYV(deps_.host.start(RaftStartMode::kForceNew));
  if (!co_await wait_for_leadership())
    co_return fail(Code::kTimeout, "the new swarm failed to start: check the daemon log");

  const ManagerPtr manager = deps_.host.manager();
  Command command;
  command.time = deps_.loop.wall_now();
  for (const auto& [id, node] : manager->store().nodes)
    // Only managers have a Raft ID.
    if (id != deps_.identity.membership().node_id && node.raft_id != 0)
      command.put(Kind::kNode, as_worker(node));
  CO_TRYV(deps_.listener.listen());
  co_return co_await manager->propose(std::move(command));
}

Task<Result<>> SwarmBootstrap::restore(InitOptions options, Store backup, std::string snapshot) {
  CO_TRYV(co_await begin_membership(options, backup.cluster.meta.id));
  CO_TRY(const KeyPair csr, deps_.crypto.create_csr(/*key=*/""));
  CO_TRY(const std::string certificate,
         co_await deps_.ca.issue(backup.cluster, csr.certificate, deps_.identity.membership().node_id,
                                 NodeRole::kManager));
  CO_TRYV(deps_.identity.use_credentials({certificate, csr.key, ca_bundle(backup.cluster)}));
  CO_TRYV(deps_.identity.save());

  CO_TRY(Node self, co_await prepare_own_node(options.availability, backup.cluster.transport,
                                              unused_mesh_index(backup)));

  CO_TRYV(deps_.host.write_snapshot(backup.index, std::move(snapshot)));
  CO_TRYV(deps_.host.start(RaftStartMode::kForceNew));
  CO_TRYV(deps_.listener.listen());
  if (!co_await wait_for_leadership())
    co_return fail(Code::kTimeout, "the restored swarm failed to start: check the daemon log");

  const ManagerPtr manager = deps_.host.manager();
  Command command;
  command.time = deps_.loop.wall_now();
  for (const auto& [id, node] : manager->store().nodes) {
    // This node is the only member of the new Raft group, so the backup's managers become workers.
    if (node.raft_id == 0 && node.spec.role == NodeRole::kWorker) continue;
    if (is_replaced_by(manager->store(), node, self)) {
      command.remove(Kind::kNode, id);
      continue;
    }
    Node former_manager = as_worker(node);
    former_manager.state = NodeState::kDown;
    former_manager.message = "restored from a backup";
    former_manager.down_cause = DownCause::kFormerManager;
    command.put(Kind::kNode, std::move(former_manager));
  }
  command.put(Kind::kNode, std::move(self));
  co_return co_await manager->propose(std::move(command));
}

// Gives this node its addresses and new IDs as a manager. An empty `cluster_id` stands for a new swarm.
Task<Result<>> SwarmBootstrap::begin_membership(const InitOptions& options, std::string cluster_id) {
  CO_TRY(const NetworkFacts facts, co_await gather_network_facts(deps_.network, options.advertise));
  CO_TRY(const NodeAddresses addresses, choose_addresses(address_options(options), facts, /*observed=*/""));
  Membership membership{addresses};
  membership.node_id = options.node_id.empty() ? deps_.entropy.swarm_id() : options.node_id;
  membership.cluster_id = cluster_id.empty() ? deps_.entropy.swarm_id() : cluster_id;
  membership.role = NodeRole::kManager;
  membership.data_port = options.data_port;
  assign_identity(std::move(membership));
  co_return Result<>{};
}

void SwarmBootstrap::assign_identity(Membership membership) {
  (void)deps_.identity.remove_files();  // Usually there are none, but a crash may have left some.
  deps_.identity.observe(membership::IdentityAssigned{std::move(membership)});
  if (deps_.membership().role == NodeRole::kManager) deps_.host.assign_raft_id();
}

// A single voter becomes the leader as soon as it has written one entry.
Task<bool> SwarmBootstrap::wait_for_leadership() {
  const ManagerPtr manager = deps_.host.manager();
  co_return co_await wait_for_manager(deps_.loop, *manager, &Manager::is_leader, kBecomeLeaderTimeout);
}

// Returns this node's object. If the swarm has a WireGuard tunnel, this opens it. The tunnel address depends
// on the mesh index, which the leader cannot have allocated yet, so the node takes `free_index`.
Task<Result<Node>> SwarmBootstrap::prepare_own_node(Availability availability, TransportSettings transport,
                                                    uint32_t free_index) {
  const Membership& membership = deps_.identity.membership();
  Node node;
  node.meta.id = membership.node_id;
  node.spec.role = NodeRole::kManager;
  node.spec.availability = availability;
  node.description = deps_.agent.describe();
  node.address = membership.address;
  node.raft_id = membership.raft_id;
  node.manager_address = membership.manager_address();
  if (!transport.has_tunnel()) co_return node;

  node.mesh_index = free_index;
  CO_TRY(node.transport, co_await deps_.swarm_transport.create(std::move(transport), free_index));
  co_return node;
}

}  // namespace panal
