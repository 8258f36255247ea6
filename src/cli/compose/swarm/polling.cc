#include "cli/compose/swarm/polling.h"

#include <algorithm>

namespace panal::compose {

namespace {

class DeploymentReader {
 public:
  DeploymentReader(const client::StackApi& api, const std::string& id) : api_(api), id_(id) {}

  // Waits a moment for a change.
  Result<client::DeploymentInfo> read() {
    if (has_single_route_) {
      auto deployment = api_.deployment(id_, version_);
      if (deployment) version_ = deployment->version;
      if (deployment || !client::is_refusal(deployment.error())) return deployment;
      has_single_route_ = false;
    }
    std::this_thread::sleep_for(std::exchange(delay_, std::min(delay_ * 3 / 2, kDeploymentPollInterval)));
    TRY(auto list, api_.deployments());
    if (!list) {
      TRY(const client::StackHistoryInfo history, api_.history());
      list.emplace(1, history.atomic.value_or(client::DeploymentInfo{}));
    }
    const auto found = std::ranges::find(*list, id_, &StackDeployment::id);
    return found == list->end() ? client::DeploymentInfo{{.state = DeploymentState::kSuperseded}} : *found;
  }

 private:
  const client::StackApi& api_;
  const std::string& id_;
  std::string version_;
  bool has_single_route_ = true;  // A daemon before 0.18.0 has only the list.
  Duration delay_ = 10ms;
};

}  // namespace

Result<client::DeploymentInfo> poll_deployment(const client::StackApi& api, const std::string& id,
                                               const DeployOptions& options,
                                               const DeploymentObserver& observe) {
  for (DeploymentReader reader(api, id);;) {
    const auto deployment = read_despite_outage([&reader] { return reader.read(); }, options);
    if (deployment) {
      TRY(const bool continues, observe(*deployment));
      if (!continues) return deployment;
    }
    if (options.is_cancelled())
      return fail(Code::kCancelled, kLeftRunning, "interrupted; the swarm continues the deployment");
    if (!deployment)
      return fail(wrap("the swarm continues the deployment, but its result is unknown", deployment.error()));
  }
}

}  // namespace panal::compose
