// Asks the nodes what they have.
#pragma once
#include "recovery/backups/context.h"
#include "recovery/backups/plan.h"

namespace panal {

Task<void> for_each_concurrently(size_t count, size_t limit, std::function<Task<void>(size_t)> work);

// Returns the request without the items of any one node.
NodeRequest make_list_request(const BackupContext& context, const BackupSettings& settings);
// `previous` and `forgotten` come from apply_decisions().
Task<std::vector<NodeSurveyResult>> survey_nodes(const BackupContext& context, NodeRequest request,
                                                 std::vector<BackupItem> previous,
                                                 std::map<std::string, std::vector<std::string>> forgotten,
                                                 Cancel cancel);

}  // namespace panal
