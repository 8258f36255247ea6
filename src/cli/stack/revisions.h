// The commands that work on the revisions of a stack, and `stack export`.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/swarm/plan.h"
#include "cli/service/progress.h"

namespace panal::cli {

Result<int> list_revisions(Session& session);
Result<int> diff_stack(Session& session);
Result<int> roll_back_stack(Session& session);
Result<int> export_stack(Session& session);

void print_plan(const compose::Plan& plan);
// Shows the progress of each service in turn, and returns the highest exit code. If `names` is set, it waits
// only for those services.
Result<int> wait_for_stack(const client::Client& client, const std::string& stack,
                           const ServiceWaitOptions& options, const std::set<std::string>* names = nullptr);

}  // namespace panal::cli
