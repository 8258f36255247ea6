// Finds the containers, networks and volumes of a project by their Compose labels.
#pragma once
#include "cli/compose/operations/context.h"
#include "compose/plan/selection.h"

namespace panal::compose {

// Selects the resources that have the project's label.
client::Filters project_filter(const std::string& project);
// Returns "" if the label is absent.
std::string label_value(const client::StringMap& labels, const std::string& name);
ProjectContainer to_project_container(const client::ContainerSummary& summary);

// Returns all containers of a project, including one-off containers, sorted by service and replica number.
// With a `volume`, it returns only those that mount it.
Result<std::vector<ProjectContainer>> list_project_containers(const Context& ctx, const std::string& project,
                                                              const std::string& volume = "");

// The next three functions exclude one-off containers.
using ContainersByService = std::map<std::string, std::vector<ProjectContainer>>;
ContainersByService group_by_service(const std::vector<ProjectContainer>& containers);
Result<ContainersByService> list_containers_by_service(const Context& ctx, const std::string& project);
Result<std::vector<ProjectContainer>> list_service_containers(const Context& ctx, const std::string& project,
                                                              const std::string& service);

Result<std::vector<ProjectResource>> list_project_networks(const Context& ctx, const std::string& project);
Result<std::vector<ProjectResource>> list_project_volumes(const Context& ctx, const std::string& project);

// Returns the names of a container's anonymous volumes by mount path.
Result<std::map<std::string, std::string>> list_anonymous_volumes(const Context& ctx, const std::string& id);

}  // namespace panal::compose
