// The `depends_on` graph of a project. Services are sorted topologically, in time linear in the number of
// services and dependencies.
#pragma once
#include <string>
#include <vector>

#include "base/yaml_tree.h"

namespace panal::compose {

// What a dependent service waits for.
enum class Condition {
  kStarted,    // service_started
  kHealthy,    // service_healthy
  kCompleted,  // service_completed_successfully
};

// One entry of `depends_on`.
struct Dependency {
  std::string service;
  Condition condition = Condition::kStarted;
  bool is_required = true;  // if false, an absent or failed dependency causes at most a warning
  bool restart = false;     // the dependent service restarts with its dependency
};

std::vector<Dependency> dependencies_of(const YamlNode& service);
// Parses a container's `depends_on` label, which lists "SERVICE:CONDITION:RESTART" separated by commas.
std::vector<Dependency> parse_depends_on_label(std::string_view text);
// Returns the services whose network, IPC or PID namespace the service runs in.
std::vector<std::string> namespace_owners(const YamlNode& service);

enum class DependencyEdges {
  kAll,
  kConditions,  // omits `service_started`, because a stack may have cycles of those
};

struct ServiceOrder {
  std::vector<std::string> names;  // every service, after its dependencies except where they form a cycle
  std::vector<std::string> cycle;  // the first cycle found, such as a, b, a; empty if there is none
};

ServiceOrder order_services(const YamlNode& services, DependencyEdges edges);
// Returns the service names, sorted so that each service follows its dependencies, except where they form a
// cycle.
std::vector<std::string> dependency_order(const YamlNode& services);

}  // namespace panal::compose
