// Validates service specs, so that an invalid one is rejected when it is written instead of failing in its
// tasks.
#pragma once
#include "api/api.h"
#include "node/swarm_node.h"

namespace panal {

// Replaces network names with IDs. Stack files use names, whereas clients that edit a spec expect IDs. Older
// releases stored whichever they received.
ServiceSpec with_network_ids(const Store& store, ServiceSpec spec);
// Refers to predefined networks by name, because their IDs differ on each node.
void normalize_predefined_networks(const ApiDeps& deps, ServiceSpec& spec);
Result<> check_networks(const ApiDeps& deps, const Manager& manager, const ServiceSpec& spec);
// Validates the template of a secret or config. `driver` is "golang" or empty.
Result<> check_templating(const Store& store, const std::string& driver, const std::string& data);
// Checks that the templates in a service's secrets and configs can be expanded for its tasks.
Result<> check_templated_files(const Store& store, const ServiceSpec& spec);
// Validates privileges, swap and generic resources.
Result<> check_task_options(const TaskSpec& task);
/// Rejects a spec whose tasks no node could start.
Result<> check_tasks_can_start(const ServiceSpec& spec);
/// Returns a warning for each option that Docker accepts, but that has no effect.
std::vector<std::string> ignored_options(const ServiceSpec& spec);

}  // namespace panal
