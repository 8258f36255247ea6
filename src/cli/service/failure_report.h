// Reads what a user needs to know about a service's failed tasks: their nodes and their last lines. Whatever
// cannot be read is left out.
#pragma once
#include "cli/service/failures.h"
#include "client/swarm.h"

namespace panal::cli {

using LogRequest = std::function<Result<>(const client::LogOptions&, const client::BodySink&)>;
// Returns the end of a container's or a task's log, ready for a terminal.
std::vector<std::string> read_last_lines(bool has_tty, const LogRequest& request);

// Holds a service's first and latest failure, so that they outlast the tasks.
class FailureReport {
 public:
  void record(const client::Client& client, const client::ServiceInfo& service, const FailureSeries& series);
  std::vector<std::string> lines() const;

 private:
  std::optional<TaskFailure> first_, latest_;
};

// Returns the lines that explain the failure or the rollback of the service's latest change.
std::vector<std::string> explain_failure(const client::Client& client, const client::ServiceInfo& service);

}  // namespace panal::cli
