// Turns a project into the writes that deploy it. A preview, the leader and the single writes all take these
// steps.
#pragma once
#include "cli/compose/swarm/options.h"
#include "client/swarm.h"
#include "model/stack.h"

namespace panal::compose {

enum class StepKind { kService, kNetwork, kSecret, kConfig };
std::string_view kind_name(StepKind kind);

struct StackStep {
  StepKind kind = StepKind::kService;
  std::string name = {};
  std::optional<client::SwarmObject> current = {};  // unset: a creation
  Json spec = nullptr;  // null: a removal. Its references to secrets and configs count by name.
  client::Headers auth = {};
  std::vector<StepDependency> dependencies = {};
  bool is_optional = false;  // No service mounts this secret or config, so a failure is only a warning.
  bool goes_first = false;   // This removal does not wait for the deployment's success.
  std::string hint = {};     // a line for the error, if a Compose project has this network

  bool is_removal() const { return spec.is_null(); }
  // Returns a line such as "Creating service shop_web".
  std::string describe() const;
  std::string describe_skip(const std::string& reason) const;
  // Returns the spec of a secret or config with the label that permits new content, if the object is the
  // stack's own.
  JsonObject versioned_spec() const;
};
// Removals come first, then networks, secrets and configs, and then the services in dependency order.
using StackSteps = std::vector<StackStep>;

// Fails unless the daemon is a manager and a swarm can run the file. It warns about the options that a
// deployment ignores.
Result<> check_deployable(const Context& ctx, const Project& project, const DeployOptions& options);
// Returns the names that the deployed services have in the file, in order.
std::vector<std::string> deployed_services(const Project& project, const DeployOptions& options);
// Reads the stack's current objects and resolves the images, but builds and writes nothing.
Result<StackSteps> make_stack_steps(const Context& ctx, const Project& project, const DeployOptions& options);

// Returns the body of POST /panal/stacks/STACK/deploy.
JsonObject make_deploy_request(const StackSteps& steps, Atomic atomic);
bool fits_one_request(const StackSteps& steps);

}  // namespace panal::compose
