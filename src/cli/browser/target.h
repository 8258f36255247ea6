// Finds out what the name in a request of the web UI stands for.
#pragma once
#include "cli/compose/operations/context.h"
#include "client/projects.h"
#include "model/project_jobs.h"

namespace panal::browser {

struct Target {
  std::string name;
  client::ProjectInfo info;  // empty without a swarm
  std::string node_id;       // of the home, or of containers that Compose runs; empty: this node

  bool is_deployed() const { return info.service_count > 0; }
  bool is_stack() const { return is_deployed() && !info.home; }
};

Result<Target> find_target(const compose::Context& ctx, const ProjectJob& job);

}  // namespace panal::browser
