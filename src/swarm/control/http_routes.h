// Validates the routing labels of services, and creates the overlay network for routed services without one.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Fails for a label that is invalid or conflicts with another service's, and otherwise returns the warnings
// for the user. `current` is null for a new service. An update that only keeps errors passes, so that a
// service can still be scaled or repaired. `image_port` is the only_exposed_port() of the image, if that is
// known.
Result<std::vector<std::string>> check_service_routes(const Store& store, const ServiceSpec& spec,
                                                      const Service* current,
                                                      std::optional<uint16_t> image_port = std::nullopt);

// Adds the creation of kHttpIngressNetwork to a command that writes one service, if the service needs it.
Result<Command> with_http_network(const Context& context, Command command);

// Returns true if a user's command changes the routing labels of a service, or creates their network.
// Removing all of those labels does not count. The leader commits such commands one at a time, because any
// two may claim the same host.
bool changes_routes(const Store& store, const Command& command);
// Repeats check_service_routes() on the leader, where no concurrent request can claim the same host. It fails
// with out_of_sequence() if kHttpIngressNetwork was created or removed since the command was built.
Result<> recheck_routes(const Store& store, const Command& command);

}  // namespace panal::control
