// A `swarm join` that continues in the background, because no manager has responded in time.
#pragma once
#include <string>

namespace panal {

struct PendingJoin {
  std::string address;     // of the manager that was called last
  std::string last_error;  // empty until the first call has ended
};

}  // namespace panal
