// Tasks as lists show them, for services, stacks and nodes.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// Names of services and nodes by their ids, asked for once.
class SwarmNames {
 public:
  explicit SwarmNames(Engine& engine) : engine_(engine) {}
  std::string service(const std::string& id);
  std::string node(const std::string& id);
  /// "web.1", or "web.NODEID" of a global service.
  std::string task(const Json& task, bool resolve);

 private:
  Engine& engine_;
  std::map<std::string, std::string> services_, nodes_;
};

enum class TaskIds { kWhole, kShort };  // what -q shows
Result<int> print_tasks(Session& s, std::vector<Json> tasks, TaskIds quiet);

}  // namespace panal::cli
