#include "sys/network/routing_mesh.h"

#include <algorithm>

#include "base/log.h"
#include "sys/netlink/namespaces.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/mesh_ipv6.h"
#include "sys/network/mesh_sandbox.h"
#include "sys/network/mesh_task_link.h"
#include "sys/nft/conntrack.h"
#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

// Keeps only the nodes that use the same underlay as this one, either the host's network or the WireGuard
// tunnel. The host would send a packet for a tunnel address to its default gateway, in plain text.
static void remove_nodes_on_other_underlay(MeshTable& table) {
  const Underlay underlay = underlay_of(table.self.node_address);
  std::erase_if(table.nodes,
                [&](const MeshNode& node) { return underlay_of(node.node_address) != underlay; });
}

Task<Result<bool>> RoutingMesh::ensure(MeshTable table) {
  remove_nodes_on_other_underlay(table);
  auto lock = co_await host_rules_.mutex().lock(loop_);
  CO_TRY(const bool was_replaced, co_await replace_stale_device(table));
  auto work = [sandbox = sandbox_, table]() -> Result<MeshStatus> {
    TRY(const MeshStatus status, ensure_mesh_sandbox(sandbox, table));
    TRY(auto rtnl, Rtnl::open());
    // Earlier releases created the interface without a group.
    TRYV(rtnl.set_group(kMeshGatewayInterface, nft::kBridgeGroup));
    return status;
  };
  CO_TRY(const MeshStatus status, co_await blocking(loop_, work));
  // A new sandbox has no routes to the tasks yet, so its ports stay closed until set_table().
  if (!status.links) table.ports.clear();
  if (!status.sandbox_rules) CO_TRYV(co_await load_rules(table));
  if (status.sandbox_rules && !status.rules) CO_TRYV(co_await host_rules_.load(mesh_host_ruleset(table)));

  const auto repair = [this] { return repair_rules(); };
  if (!watch_) {
    RulesetWatch::Options options{
        .ns_path = sandbox_, .tables = {kMeshTable, kMeshSteeringTable}, .repair = repair};
    CO_TRY(watch_, co_await RulesetWatch::start(loop_, scope_, host_rules_.mutex(), std::move(options)));
  }
  host_rules_.watch_table(kMeshTable, repair);
  firewall_.add_interface(kMeshGatewayInterface, firewall::HostFirewall::Ownership::kOwn);

  // A repair before the first set_table() needs a table too. An intact mesh keeps serving, so it gets the
  // whole table. Otherwise, only the settings that the rules depend on are recorded.
  const bool is_complete = status.rules && status.links && !was_replaced;
  if (is_complete) {
    table_ = table;
  } else if (table_.subnet.empty()) {
    table_.subnet = table.subnet;
    table_.port = table.port;
    table_.mtu = table.mtu;
    table_.self = table.self;
  }
  co_return is_complete;
}

Task<Result<>> RoutingMesh::set_table(MeshTable table) {
  remove_nodes_on_other_underlay(table);
  // An unchanged table is not programmed again, because each nftables change costs an RCU grace period.
  if (is_programmed_ && table_ == table) co_return Result<>{};
  const StaleMeshFlows stale = stale_mesh_flows(table_, table);
  // The host forwards IPv6 only once a port needs it and the host has a global address for clients to reach.
  if (std::ranges::any_of(table.ports, &MeshPort::ipv6) && mesh6::has_global_address())
    firewall_.require_forwarding(firewall::IpVersion::k6);
  co_await firewall_.sync();

  auto lock = co_await host_rules_.mutex().lock(loop_);
  if (!is_programmed_ || table.self != table_.self) CO_TRYV(co_await replace_stale_device(table));
  auto work = [sandbox = sandbox_, table, stale] { return program_mesh(sandbox, table, stale); };
  table_ = std::move(table);  // Even on failure, so that a repair applies the newest table.
  is_programmed_ = false;
  auto programmed = co_await blocking(loop_, work);
  is_programmed_ = programmed.has_value();
  if (!stale.removed_targets.empty())
    scope_.spawn(nft::purge_conntrack_later(loop_, sandbox_, stale.removed_targets));
  co_return programmed;
}

// Replaces the VXLAN device of an existing sandbox if it is missing or has another local address, and returns
// true if it did. The caller holds the mutex.
Task<Result<bool>> RoutingMesh::replace_stale_device(MeshTable table) {
  if (!is_namespace(sandbox_)) co_return false;
  auto check = [device = mesh_device(sandbox_, table)] { return is_vxlan_current(device); };
  CO_TRY(const bool is_current, co_await blocking(loop_, check));
  if (is_current && !is_replacing_device_) co_return false;

  CO_TRYV(co_await release_device());
  CO_TRYV(
      co_await blocking(loop_, [sandbox = sandbox_, table] { return ensure_mesh_sandbox(sandbox, table); }));
  CO_TRYV(co_await load_steering_table());
  is_replacing_device_ = false;
  co_return true;
}

// Prepares the removal of the VXLAN device by deleting its nftables table "netdev steer". If the kernel
// deleted that table with the device, the RulesetWatch would reload all rules.
Task<Result<>> RoutingMesh::release_device() {
  is_programmed_ = false;
  is_replacing_device_ = true;
  co_return co_await load_in_sandbox(kDeleteSteeringTable);
}

Task<Result<>> RoutingMesh::stop_repairing(Underlay underlay) {
  auto lock = co_await host_rules_.mutex().lock(loop_);
  // Without a watch, there is no mesh to repair.
  if (!watch_ || underlay_of(table_.self.node_address) != underlay) co_return Result<>{};
  co_return co_await release_device();
}

Task<Result<>> RoutingMesh::attach(MeshAttachPlan plan) {
  auto work = [plan, sandbox = sandbox_, subnet = table_.subnet, mtu = table_.mtu] {
    return connect_task_to_mesh(sandbox, plan, subnet, mtu);
  };
  co_return co_await blocking(loop_, work);
}

Task<Result<>> RoutingMesh::remove() {
  if (!exists(sandbox_)) co_return Result<>{};
  auto lock = co_await host_rules_.mutex().lock(loop_);
  table_ = {};
  is_programmed_ = false;
  firewall_.remove_interface(kMeshGatewayInterface);
  host_rules_.unwatch_table(kMeshTable);
  stop();
  watch_.reset();

  auto work = [sandbox = sandbox_] { return delete_mesh_sandbox(sandbox); };
  CO_TRYV(co_await blocking(loop_, work));
  // Declaring the table first lets the deletion succeed if it does not exist.
  co_return co_await host_rules_.load("table inet mesh { }\ndelete table inet mesh\n");
}

void RoutingMesh::stop() {
  if (watch_) watch_->close();
}

Task<Result<>> RoutingMesh::load_rules(MeshTable table) {
  CO_TRYV(co_await host_rules_.load(mesh_host_ruleset(table)));
  if (co_await load_in_sandbox(mesh_sandbox_ruleset(table))) co_return Result<>{};
  // One transaction is too large for a user namespace, and not every kernel accepts its steering table.
  for (const std::string& part : mesh_sandbox_ruleset_parts(table)) CO_TRYV(co_await load_in_sandbox(part));
  co_return co_await load_steering_table();
}

Task<Result<>> RoutingMesh::load_steering_table() {
  const auto loaded = co_await load_in_sandbox(nft::mesh_steering_table());
  if (loaded) co_return loaded;
  log::info("the routing mesh uses policy routing, because the kernel rejects its egress rule",
            {{"error", loaded.error().message}});
  co_return co_await load_in_sandbox(nft::mesh_routed_steering_tables());
}

// Once there is a watch, the load goes through it, so that it is not taken for another program's change.
Task<Result<>> RoutingMesh::load_in_sandbox(std::string ruleset) {
  if (watch_) co_return co_await watch_->load(std::move(ruleset));
  co_return co_await run_nft(loop_, sandbox_, std::move(ruleset));
}

// Reloads the rules on the host and in the sandbox. The caller holds the mutex.
Task<Result<>> RoutingMesh::repair_rules() {
  // The subnet is empty before ensure() and after remove().
  if (table_.subnet.empty()) co_return Result<>{};
  CO_TRYV(co_await load_rules(table_));
  auto work = [sandbox = sandbox_, table = table_] { return program_mesh_elements(sandbox, table); };
  co_return co_await blocking(loop_, work);
}

Task<Result<bool>> RoutingMesh::repair_links() {
  auto lock = co_await host_rules_.mutex().lock(loop_);
  if (!is_programmed_) co_return false;
  auto work = [sandbox = sandbox_, table = table_] { return restore_mesh_links(sandbox, table); };
  CO_TRY(const MeshStatus status, co_await blocking(loop_, work));
  if (!status.rules) CO_TRYV(co_await repair_rules());
  co_return !status.links;
}

}  // namespace panal
