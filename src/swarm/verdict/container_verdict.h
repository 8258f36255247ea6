// Decides from a node's facts whether a container that is no task works. This code does no I/O.
#pragma once
#include "model/problem_subject.h"
#include "model/workload_verdict.h"
#include "swarm/verdict/port_fault.h"

namespace panal {

struct NodeContainer {
  std::string node_id = {};  // empty outside a swarm
  std::string node = {};     // its name
  bool is_node_down = false;
  ContainerFacts facts = {};
};

// Judges the facts as they are, however old.
WorkloadVerdict judge_container_facts(const ContainerFacts& container);
// Adds the node. The state is unknown while the node is down.
WorkloadVerdict judge_container(const NodeContainer& container);

// Returns nullopt unless the container runs, and its listeners are known.
std::optional<PortFault> find_port_fault(const ContainerFacts& container);

// Returns the name that the container's HTTP routes have as their source.
std::string route_source_name(const ContainerFacts& container);
// The replicas of a Compose service are one subject, because they share their routes.
inline ProblemSubject container_subject(const std::string& node_id, const std::string& source_name) {
  return ProblemSubject::container(node_id + "/" + source_name);
}

template <class A>
void fields(A& a, NodeContainer& container) {
  a("NodeID", container.node_id);
  a("Node", container.node);
  a.opt("NodeDown", container.is_node_down);
  a("Facts", container.facts);
}

}  // namespace panal
