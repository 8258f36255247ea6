// Turns the services of a loaded project into those of a release, and describes them. This code does no I/O.
#pragma once
#include "compose/stack/diff.h"
#include "project/model/release.h"

namespace panal::project {

// Fills in the services, networks and volumes. The release must have its `swarm_services`.
Result<> resolve_services(const compose::Project& project, const ServiceImages& images, Release& release);
// Decodes a stored release, and resolves one of 0.22. It has no `files`.
Result<Release> read_release(const HomeRelease& stored);
// A later release of Panal may reject what an earlier one has loaded. This then returns it unresolved.
Result<Release> read_release_or_inputs(const HomeRelease& stored);
// Sorts the services so that each follows its owners.
void order_by_owners(std::vector<ResolvedService>& services);

// Returns the sources of the service's bind mounts, also of those that a volume's options make.
std::vector<std::string> list_bind_sources(const compose::Project& project, const YamlNode& service);
// Returns those, and the files of its secrets and configs.
std::vector<std::string> list_mounted_paths(const compose::Project& project, const YamlNode& service);
// Returns the sources of all bind mounts that a container may write to.
std::set<std::string> list_writable_paths(const compose::Project& project);
// Returns the local directories and files that its build reads.
std::vector<std::string> list_build_paths(const compose::Project& project, const YamlNode& service);

// Returns what the swarm needs to know. `extra` is whatever else restarts the service when it changes.
HomeService describe_home_service(const compose::Project& project, const ResolvedService& service,
                                  const std::string& extra);
// Names the fields that differ. It shows no value that may be a secret.
std::vector<compose::FieldChange> diff_compose_services(const YamlNode& before, const YamlNode& after);

}  // namespace panal::project
