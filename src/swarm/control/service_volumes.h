// Validates how services use cluster volumes. A cluster volume has one primary node and one writer, so its
// services have at most one task at a time.
#pragma once
#include "swarm/control/context.h"
#include "swarm/volumes/declared_options.h"

namespace panal::control {

// Rejects a spec that cannot use its cluster volumes.
Result<> check_service_volumes(const Store& store, const ServiceSpec& spec);

enum class SpecOrigin { kRequest, kDeployment, kRollback };
// Adds the writes that create the spec's missing volumes and apply its options to a command that writes the
// service. `current` is null for a new service.
Result<> add_volume_changes(const Context& context, const ServiceSpec& spec, const Service* current,
                            SpecOrigin origin, Command& command);
// Adds the writes that restore the options of the services' volumes, one for each volume.
Result<> add_volume_rollbacks(const Store& store, const std::vector<SpecRollback>& rollbacks,
                              Command& command);
// Returns a warning if the service's volumes cannot get their replicas or cannot fail over together, or an
// empty string.
std::string replica_warning(const Store& store, const ServiceSpec& spec);

// Fails if the volume's options need a newer release or too many snapshots. What `current`, the stored
// volume, already has is accepted.
Result<> check_new_options(const ClusterVolume& volume, const ClusterVolume* current);
// Fails if `name` is the one under which a removed volume is kept.
Result<> check_is_not_removed(const Store& store, const std::string& name);
// Fails if a service mounts another kind of volume with this name, which a new cluster volume would hide.
Result<> check_name_is_unused(const Store& store, const std::string& name);
// Returns the node on which a service uses or last used the local volume, or null. An adoption converts
// a node's local volume into a cluster volume of the same name.
const Node* find_adoption_node(const Store& store, const std::string& name);
// Fails if a service that mounts the local volume could not use it as a cluster volume, or if two services
// have separate volumes of this name on different nodes.
Result<> check_services_can_adopt(const Store& store, const std::string& name);

}  // namespace panal::control
