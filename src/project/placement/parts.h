// Splits a project into its swarm services and its containers at home, and orders the two. This code does no
// I/O.
#pragma once
#include "compose/plan/requests.h"
#include "compose/stack/steps.h"
#include "project/placement/placement.h"

namespace panal::compose {

// A bridge network cannot span nodes, so the swarm services get an overlay network beside it. The containers
// at home join both. They need no restart for that, and reach each other without the swarm.
inline const std::string kOverlaySuffix = "_swarm";

struct SwarmPart {
  Project project;                           // It has only the swarm services, and what they use.
  std::map<std::string, std::string> files;  // the content of the configs and secrets that replace mounts
};
SwarmPart make_swarm_part(const Project& project, const ProjectPlaces& places, ProjectForm form,
                          const Digest& digest);

// Returns the project as the converger at home needs it. The swarm creates its overlay networks.
Project make_home_part(Project project);
// Returns the aliases of a service at home, by the name of each overlay network that it has to join.
std::map<std::string, std::vector<std::string>> find_overlay_aliases(
    const Project& project, const std::set<std::string>& swarm_services, const std::string& service);

struct ProjectOrder {
  std::vector<std::string> swarm_services;
  std::vector<HomeStep> home_steps;  // The first one precedes all swarm services, even if it is empty.
};
// Each service follows its dependencies, in as few steps at home as possible.
ProjectOrder order_parts(const Project& project, const ProjectPlaces& places);
// Lets the writes of swarm services wait for their dependencies at home.
void add_home_dependencies(const Project& project, const ProjectPlaces& places, StackSteps& steps);

}  // namespace panal::compose
