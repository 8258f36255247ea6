// A topological sort of services by `depends_on`, in time linear in the number of services and dependencies.
#pragma once
#include <string>
#include <vector>

#include "base/yaml_tree.h"

namespace panal::compose {

enum class DependencyEdges {
  kAll,
  kConditions,  // only dependencies with a condition other than `service_started`
};

struct ServiceOrder {
  std::vector<std::string> names;  // every service, after its dependencies except where they form a cycle
  std::vector<std::string> cycle;  // the first cycle found, such as a, b, a; empty if there is none
};

ServiceOrder order_services(const YamlNode& services, DependencyEdges edges);

}  // namespace panal::compose
