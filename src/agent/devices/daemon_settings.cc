#include "agent/devices/daemon_settings.h"

#include "base/path.h"
#include "container/devices/devices.h"
#include "model/device_offer.h"

namespace panal {

// The settings are part of the node's description, which every manager stores.
static constexpr size_t kMaxPolicyEntries = 64;
static constexpr size_t kMaxPatternBytes = 128;

static Result<> check_pattern(const std::string& pattern) {
  const auto invalid = [&](const std::string& reason) {
    return fail(Code::kInvalid, "invalid entry \"" + pattern + "\": " + reason);
  };
  if (pattern.size() > kMaxPatternBytes) return invalid("it is too long");
  if (pattern.find_first_of("[]{}") != std::string::npos) return invalid("the only wildcards are * and ?");
  if (is_cdi_name(pattern)) {
    if (pattern.find_first_of("*?") < pattern.find('='))
      return invalid("a CDI name can have wildcards only after the =");
    return {};
  }
  if (pattern == "/" || pattern != "/" + clean_path(pattern))
    return invalid(
        "expected an absolute path without .. or a trailing slash, or a CDI name such as nvidia.com/gpu=*");
  return {};
}

template <class Check>
static Result<> check_list(const std::string& setting, const std::vector<std::string>& entries, Check check) {
  if (entries.size() > kMaxPolicyEntries)
    return fail(Code::kInvalid, setting + " has more than " + std::to_string(kMaxPolicyEntries) + " entries");
  for (const std::string& entry : entries)
    if (const auto valid = check(entry); !valid) return fail(wrap(setting, valid.error()));
  return {};
}

Result<> check_device_policy(const DevicePolicy& policy) {
  TRYV(check_list("service-devices", policy.exclusive, check_pattern));
  TRYV(check_list("service-shared-devices", policy.shared, check_pattern));
  return check_list("service-device-cgroup-rules", policy.cgroup_rules, parse_device_rule);
}

}  // namespace panal
