// Checks that a single replica leaves its `local` volume or bind mount only with a label, and never silently.
// It follows the tasks by itself, and does not read the managers' records of the volumes.
#pragma once
#include "store/store.h"

namespace panal::sim {

class AffinityChecker {
 public:
  // Call this with the store before the change. Returns the violation, or an empty string.
  std::string check_task_write(const Store& store, const ClusterTask& next);

 private:
  // By service ID: the machine on which the service's only task ran, and its mount's source. A service has no
  // entry while several of its tasks could have written, because its data then has no single location.
  std::map<std::string, std::pair<std::string, std::string>> data_node_;
};

}  // namespace panal::sim
