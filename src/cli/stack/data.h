// Lists and removes the checkpoints of projects, and their data that was set aside.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/operations/context.h"
#include "project/state/data_sets.h"

namespace panal::cli {

struct NodeData : project::ListedData {
  std::string node_id, node;  // The ID is empty for the node that the client is connected to.

  WallTime time() const { return WallTime(Duration(set.time)); }
  std::vector<std::string> list_mounts() const;
};

struct DataList {
  std::vector<NodeData> sets;         // by project, and then the newest first
  std::vector<std::string> warnings;  // one for each node whose data is unknown
};

// A manager covers all nodes, and another daemon only its own.
Result<DataList> collect_data(const compose::Context& ctx);
Result<> remove_data_on_node(const compose::Context& ctx, const std::string& node_id,
                             const std::string& project, const std::string& id);

Result<int> list_stack_data(Session& session);
Result<int> remove_stack_data(Session& session);

}  // namespace panal::cli
