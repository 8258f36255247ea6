#include "swarm/control/nodes.h"

#include "model/release.h"
#include "swarm/control/lookup.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/policy/manager_count.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/spec/label_scope.h"
#include "swarm/volumes/mounts.h"

namespace panal::control {

// A demotion must pass the context's check, if it has one.
static Result<> check_role_change(const Context& context, const Node& node, NodeRole role) {
  if (role == node.spec.role) return {};
  if (role == NodeRole::kManager)
    return check_peer_release(node.description.hostname, node.description.engine_version);
  return context.check_demotion ? context.check_demotion(node) : Result<>{};
}

Result<Command> update_node(const Context& context, const std::string& name, uint64_t version,
                            const NodeSpec& spec) {
  TRY(const Node* current, find_node(context.store, name));
  TRYV(check_role_change(context, *current, spec.role));
  TRYV(check_label_scope(spec.labels, current->spec.labels, LabelScope::kNode));
  // This only validates the value of the label panal.manager.
  if (spec.labels != current->spec.labels) TRYV(parse_manager_candidate(spec.labels));
  if (spec.labels != current->spec.labels) TRYV(check_http_ingress_node_label(spec.labels));
  TRYV(check_publish_label(*current, spec.labels));
  TRYV(check_floating_address_label(*current, spec.labels));
  TRYV(check_volume_replicas_label(*current, spec.labels));
  Node node = *current;
  node.spec = spec;
  return replacement(context, Kind::kNode, std::move(node), version);
}

// Fails if the node is the primary of a cluster volume with data. Removing it forces a failover, or loses the
// only copy.
static Result<> check_is_no_primary(const Store& store, const Node& node) {
  for (const auto& id : store.indexes.volumes_by_node(node.meta.id))
    if (const ClusterVolume& volume = *store.volume(id);
        volume.primary == node.meta.id && volume.has_data && !volume.removal)
      return failed_precondition(
          "node " + node.meta.id + " is the primary of volume " + volume.name +
          ": first move it or fail it over, or use --force to accept the loss of the writes that no " +
          "replica has, which \"panal volume status\" shows");
  return {};
}

Result<Command> remove_node(const Context& context, const std::string& name, NodeRemoval mode) {
  TRY(const Node* node, find_node(context.store, name));
  const std::string& id = node->meta.id;
  if (node->raft_id != 0 && node->spec.role == NodeRole::kManager)
    return failed_precondition("node " + id +
                               " is a cluster manager and is a member of the raft cluster. It must be "
                               "demoted to worker before removal");
  if (node->state == NodeState::kReady && mode != NodeRemoval::kForce)
    return failed_precondition("node " + id + " is not down and can't be removed");
  if (mode != NodeRemoval::kForce) TRYV(check_is_no_primary(context.store, *node));
  Command command = removal(context, Kind::kNode, id);
  // The records of the node's local volumes move to the cluster settings, so that the scheduler still knows
  // where their data was.
  keep_local_volume_records(context.store, *node, command);
  return command;
}

}  // namespace panal::control
