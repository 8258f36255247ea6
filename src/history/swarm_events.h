// Finds the events in a command of the replicated store. It does no I/O.
#pragma once
#include "model/history.h"
#include "store/store.h"

namespace panal::history {

class SwarmEventMapper {
 public:
  // Call it before the store applies the command, and applied() only if that has succeeded.
  void prepare(const Store& before, const Command& command);
  std::vector<TimelineEvent> applied(const Store& after);

 private:
  struct OpenDeployment {
    std::string stack, id;
  };
  std::vector<TimelineEvent> events_;
  std::optional<OpenDeployment> deployment_;  // which the command may end
};

// Returns the incarnations whose records belong to the stack as it is now.
std::vector<std::string> current_incarnations(const Store& store, const std::string& stack);

}  // namespace panal::history
