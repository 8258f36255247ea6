// Turns the swarm services of a project into the steps of a deployment.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"
#include "project/model/messages.h"
#include "project/placement/parts.h"

namespace panal::deploy {

class SwarmPart {
 public:
  SwarmPart(const compose::Context& ctx, const compose::Project& project,
            const project::Preparation& preparation, compose::ProjectForm form, bool pulls,
            compose::DeployOptions options);

  // Whether the project has anything for the swarm.
  bool has_objects() const;
  const compose::Project& project() const { return project_; }
  const std::vector<HomeStep>& home_steps() const { return order_.home_steps; }
  // Only a project without a home is built here.
  Result<> build_images() const;
  // `request` is the member `Project` of the deployment's request.
  Result<compose::ProjectSteps> make_steps(const Json& request) const;
  Result<compose::Plan> preview(const Json& request) const;

 private:
  Result<compose::ProjectSteps> read_steps(const compose::Context& ctx) const;

  const compose::Context& ctx_;
  const compose::Project whole_;
  const compose::ProjectPlaces places_;
  const compose::ProjectOrder order_;
  compose::Project project_;
  compose::DeployOptions options_;
};

}  // namespace panal::deploy
