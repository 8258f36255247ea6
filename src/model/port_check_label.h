// The label that switches off the check for closed ports, on a service or on a container.
#pragma once
#include <map>
#include <string>

#include "base/result.h"
#include "model/device_labels.h"
#include "model/workload_verdict.h"

namespace panal {

// An invalid value leaves the check on.
inline bool wants_port_check(const std::map<std::string, std::string>& labels) {
  const auto label = labels.find(kCheckPortsLabel);
  return label == labels.end() || parse_yes_no(label->second).value_or(true);
}

inline Result<> validate_port_check_label(const std::map<std::string, std::string>& labels) {
  const auto label = labels.find(kCheckPortsLabel);
  if (label == labels.end() || parse_yes_no(label->second).has_value()) return {};
  return fail(Code::kInvalid, "label " + label->first + ": the value must be yes or no");
}

}  // namespace panal
