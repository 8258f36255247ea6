// Describes a deployment for a client that waits, and for the list of problems. It decides nothing.
#pragma once
#include "swarm/stacks/judge.h"

namespace panal::stacks {

struct ServiceProgress {
  std::string text;         // such as "converged" or "waiting for shop_db"
  bool is_pending = false;  // It needs more than the rest of its monitor period.
};
// Returns the progress by the name of the service. It calls `read_reports` for the written services that
// DeploymentPlan::judged of the current plan names.
std::map<std::string, ServiceProgress> describe_progress(const Store& store, const StackHistory& history,
                                                         const StackDeployment& deployment,
                                                         const ReadReports& read_reports, WallTime now);

// Returns a running job or one-time command that the deployment or its undo waits for, or null.
const Service* find_awaited_job(const Store& store, const StackHistory& history,
                                const StackDeployment& deployment);

}  // namespace panal::stacks
