// Tasks as lists show them, for services, stacks and nodes.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// Names of services and nodes by their ids, asked for once.
class NameResolver {
 public:
  explicit NameResolver(Client& client) : client_(client) {}
  std::string service_name(const std::string& id);
  std::string node_name(const std::string& id);
  /// "web.1", or "web.NODEID" of a global service.
  std::string task_name(const Json& task, bool resolve);

 private:
  Client& client_;
  std::map<std::string, std::string> services_, nodes_;
};

enum class TaskIdFormat { kFull, kShort };  // what -q shows
Result<int> print_tasks(Session& session, std::vector<Json> tasks, TaskIdFormat quiet_format);

}  // namespace panal::cli
