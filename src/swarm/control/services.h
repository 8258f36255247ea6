// Creates, updates, rebalances and removes services. Every spec must go through normalize_service_spec()
// first.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Fills in the defaults, so that two notations of one spec compare equal and never cause a rolling update. It
// also refers to predefined networks by name, because their IDs differ on each node.
void normalize_service_spec(const Context& context, ServiceSpec& spec);
// Replaces network names with IDs. Stack files use names, whereas clients that edit a spec expect IDs. Older
// releases stored whichever they received.
ServiceSpec with_network_ids(const Store& store, ServiceSpec spec);

// Creation has two steps, because the caller may have to resolve the image in between. new_service()
// validates the spec and assigns an ID. create_service() checks that the objects that it refers to still
// exist.
Result<Service> new_service(const Context& context, ServiceSpec spec);
Result<Command> create_service(const Context& context, const Service& service);

struct ServiceUpdate {
  uint64_t version = 0;             // of the service, as the client read it
  std::optional<ServiceSpec> spec;  // nullopt: roll back to the previous spec
  std::string registry_auth = {};   // empty: keep the credentials of the current or the previous spec
  bool uses_previous_auth = false;  // selects the previous spec (registryAuthFrom=previous-spec)
  bool is_deployment = false;       // The spec comes from a stack file.
};
Result<Command> update_service(const Context& context, const std::string& name, const ServiceUpdate& update);

// Starts a one-time rebalance, which moves tasks to less loaded nodes; see swarm/policy/rebalance.h.
Result<Command> rebalance_service(const Context& context, const std::string& name);

// Removes only the service. The planner then stops and deletes its tasks.
Result<Command> remove_service(const Context& context, const std::string& name);

}  // namespace panal::control
