#include "daemon/battery.h"

#include <algorithm>

#include "base/fd.h"
#include "base/text.h"

namespace panal {

static constexpr const char* kPowerSupplies = "/sys/class/power_supply/";

static bool has_attribute(const std::string& supply, const std::string& name, std::string_view value) {
  const std::string text = read_file(kPowerSupplies + supply + "/" + name).value_or("");
  return trim(text) == value;
}

bool has_battery() {
  return std::ranges::any_of(list_dir(kPowerSupplies), [](const std::string& supply) {
    return has_attribute(supply, "type", "Battery") && !has_attribute(supply, "scope", "Device");
  });
}

}  // namespace panal
