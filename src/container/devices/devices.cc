#include "container/devices/devices.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

bool is_valid_device_access(const std::string& text) {
  return !text.empty() && text.size() <= 3 && text.find_first_not_of("rwm") == std::string::npos &&
         std::ranges::all_of(text, [&](char c) { return std::ranges::count(text, c) == 1; });
}

Result<DeviceRule> parse_device_rule(const std::string& text) {
  const auto invalid = [&text] {
    return fail(Code::kInvalid, "invalid device cgroup rule format: '" + text.substr(0, 256) + "'");
  };
  const auto fields = split(text, ' ');
  if (fields.size() != 3 || fields[0].size() != 1 ||
      std::string("acb").find(fields[0][0]) == std::string::npos || !is_valid_device_access(fields[2]))
    return invalid();
  const size_t colon = fields[1].find(':');
  if (colon == std::string::npos) return invalid();
  DeviceRule rule;
  rule.type = fields[0][0];
  rule.access = fields[2];
  const auto parse_number = [](const std::string& digits, std::optional<int64_t>& into) {
    if (digits == "*") return true;
    if (digits.empty() || digits.size() > 9 || digits.find_first_not_of("0123456789") != std::string::npos)
      return false;
    into = parse_int(digits);
    return true;
  };
  if (!parse_number(fields[1].substr(0, colon), rule.major) ||
      !parse_number(fields[1].substr(colon + 1), rule.minor))
    return invalid();
  return rule;
}

}  // namespace panal
