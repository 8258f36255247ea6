// What a service cannot have is refused when it is written, never by its tasks. services.cc has the rest.
#pragma once
#include "api/api.h"
#include "node/swarm_node.h"

namespace panal {

/// A spec names its networks by id, as clients do that change them; stack files name them by name. Earlier
/// releases kept what they were given.
ServiceSpec with_network_ids(const Store& store, ServiceSpec spec);
/// Predefined ones have another id on each node: their names stand for them.
void normalize_predefined_networks(const ApiDeps& deps, ServiceSpec& spec);
Result<> check_networks(const ApiDeps& deps, const Manager& manager, const ServiceSpec& spec);
/// Of a secret or config; `driver`: "golang" or none.
Result<> check_templating(const Store& store, const std::string& driver, const std::string& data);
/// Whether the templates of a service's secrets and configs can be filled in for its tasks.
Result<> check_templated_files(const Store& store, const ServiceSpec& spec);
/// Privileges, swap and generic resources.
Result<> check_task_options(const TaskSpec& task);
/// Rejects a spec whose tasks no node could start.
Result<> check_tasks_can_start(const ServiceSpec& spec);
/// Returns a warning for each option that Docker accepts, but that has no effect.
std::vector<std::string> ignored_options(const ServiceSpec& spec);

}  // namespace panal
