#include "cli/compose/swarm/polling.h"

namespace panal::compose {

Result<client::DeploymentInfo> poll_deployment(const client::StackApi& api, const std::string& id,
                                               const DeployOptions& options,
                                               const DeploymentObserver& observe) {
  std::string version, actor = "the swarm";
  for (;;) {
    auto deployment = read_despite_outage([&] { return api.deployment(id, version); }, options);
    // The history has dropped it, so others have followed.
    if (!deployment && deployment.error().code == Code::kNotFound)
      deployment = client::DeploymentInfo{{.state = DeploymentState::kSuperseded}};
    if (deployment) {
      version = deployment->version;
      if (deployment->plan.home) actor = "the server";
      TRY(const bool continues, observe(*deployment));
      if (!continues) return deployment;
    }
    if (options.is_cancelled())
      return fail(Code::kCancelled, kLeftRunning, "interrupted; " + actor + " continues the deployment");
    if (!deployment)
      return fail(wrap(actor + " continues the deployment, but its result is unknown", deployment.error()));
  }
}

}  // namespace panal::compose
