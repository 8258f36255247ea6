// Prints task lists for `service ps`, `stack ps` and `node ps`.
#pragma once
#include "cli/command/session.h"
#include "client/swarm.h"

namespace panal::cli {

// Resolves service and node IDs to names and caches the results. An ID that cannot be resolved is its own
// name.
class NameResolver {
 public:
  explicit NameResolver(const client::Client& client) : client_(client) {}
  std::string service_name(const std::string& id);
  std::string node_name(const std::string& id);
  // Returns a name such as "web.1", or "web.NODEID" for a task of a global service. Without `resolve`, the
  // service's ID replaces its name.
  std::string task_name(const client::TaskInfo& task, bool resolve);

 private:
  const client::Client& client_;
  std::map<std::string, std::string> services_, nodes_;
};

enum class TaskIdFormat { kFull, kShort };  // how --quiet prints IDs
Result<int> print_tasks(Session& session, std::vector<client::TaskInfo> tasks, TaskIdFormat quiet_format);

}  // namespace panal::cli
