// The queue of Raft messages for one other manager.
#pragma once
#include <string>
#include <vector>

#include "raft/core.h"

namespace panal {

struct Outbox {
  std::vector<raft::Message> messages;
  std::string address;
  size_t calls_in_flight = 0;
  bool large_batch_in_flight = false, flush_scheduled = false;
  std::string log_error;  // From the last response: why that manager cannot write its Raft log.
};

}  // namespace panal
