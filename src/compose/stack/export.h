// Converts the services of a stack back to a Compose file. It does no I/O.
#pragma once
#include "base/json.h"
#include "base/yaml_tree.h"
#include "model/stack.h"

namespace panal::compose {

struct DeployedStack {
  std::string name;
  JsonArray specs;                                       // of its services, with the names of their networks
  JsonArray networks;                                    // as GET /networks lists them
  std::map<std::string, std::string> secret_names = {};  // of secrets and configs, by ID
  std::map<std::string, std::vector<StepDependency>> dependencies = {};  // by the name of the service
};

// Returns the Compose fields of one service. Networks, volumes, secrets and configs have their full names.
JsonObject export_service(const Json& spec);
// Secrets and configs are external in the result, because the swarm does not return a secret's content.
YamlNode export_stack(const DeployedStack& stack);

}  // namespace panal::compose
