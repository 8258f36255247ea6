// Turns a project into the writes that deploy it. A preview, the leader and the single writes all take these
// steps. This code does no I/O.
#pragma once
#include <set>

#include "base/json.h"
#include "compose/plan/convergence.h"
#include "compose/project.h"
#include "model/stack.h"
#include "model/task_devices.h"

namespace panal::compose {

// A service, secret or config that the swarm has.
struct StackObject {
  std::string id = {}, version = {};
  Labels labels = {};
  JsonObject spec = {};
};
using StackObjects = std::map<std::string, StackObject>;  // by name

// The image that a service will run.
struct PinnedImage {
  std::string reference = {};
  std::string name = {};                 // for kStackImageLabel
  std::vector<Platform> platforms = {};  // empty: as the file says
  std::string registry_auth = {};
};

// All that the steps depend on, besides the project.
struct StackSnapshot {
  StackObjects services = {}, secrets = {}, configs = {};
  std::map<std::string, Json> networks = {};    // those of the project that exist, as inspected, by name
  std::set<std::string> compose_networks = {};  // the names that a Compose project of the stack's name holds
  std::vector<DeviceOffer> device_offers = {};
  std::string deploy_user = {};  // set if the user has the role deploy, which hides networks without a grant
  std::map<std::string, Result<std::string>> files = {};  // the content of secrets and configs, by path
  std::map<std::string, PinnedImage> images = {};         // by service; the default is the file's image
};

struct StepOptions {
  std::vector<std::string> services = {};               // in deployment order; empty selects all
  std::map<std::string, RecreatePolicy> recreate = {};  // by service; the default is kIfChanged
  bool prune = false;                                   // removes services that are no longer in the file
  bool prune_disabled = true;                           // `prune` also removes services of inactive profiles
  bool wait_for_dependencies = true;

  // Returns the names that the deployed services have in the file, in order.
  std::vector<std::string> selected_services(const Project& project) const;
  RecreatePolicy recreate_policy(const std::string& service) const;
};

enum class StepKind { kService, kNetwork, kSecret, kConfig };
std::string_view kind_name(StepKind kind);

struct StackStep {
  StepKind kind = StepKind::kService;
  std::string name = {};
  std::optional<StackObject> current = {};  // unset: a creation
  Json spec = nullptr;  // null: a removal. Its references to secrets and configs count by name.
  std::string registry_auth = {};
  std::vector<StepDependency> dependencies = {};  // those that the write waits for
  std::vector<StepDependency> declared = {};      // all of `depends_on`, which the revision stores
  bool is_optional = false;  // No service mounts this secret or config, so a failure is only a warning.
  bool goes_first = true;    // This removal may precede the deployment's success.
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

struct ProjectSteps {
  StackSteps steps = {};
  std::vector<std::string> kept = {};  // the services that RecreatePolicy::kNever leaves without a step
  std::vector<std::string> warnings = {};
  // The external networks that the user may only lack a grant for. A dry run goes on, so that it lists all
  // denials.
  std::vector<Error> hidden_networks = {};
  bool uses_devices = false;
};
Result<ProjectSteps> make_stack_steps(const Project& project, const StepOptions& options,
                                      const StackSnapshot& snapshot);

// Returns the member `Steps` of POST /panal/stacks/STACK/deploy.
JsonArray encode_steps(const StackSteps& steps);
bool fits_one_request(const StackSteps& steps);

}  // namespace panal::compose
