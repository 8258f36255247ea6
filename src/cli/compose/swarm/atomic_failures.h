// Collects the failed tasks of a stack while an atomic deployment runs. Afterwards it would be too late: the
// rollback removes new services together with their tasks and logs.
#pragma once
#include <map>
#include <set>

#include "cli/service/failure_report.h"

namespace panal::compose {

class AtomicFailures {
 public:
  AtomicFailures(const client::Client& client, std::string stack)
      : client_(client), stack_(std::move(stack)) {}

  // The first call must precede the deployment. The failures that it finds are not reported.
  void poll();
  std::vector<std::string> lines() const;

 private:
  Result<> collect(bool is_first);

  const client::Client& client_;
  std::string stack_;
  bool has_polled_ = false;
  std::set<std::string> earlier_failures_;
  std::map<std::string, cli::FailureReport> reports_;  // by service name
};

}  // namespace panal::compose
