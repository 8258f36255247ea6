// Docker's settings that Panal does not have. A configuration that served a Docker machine starts Panal: what
// has no effect here is told, and the start ends only where containers or the machine would be less protected
// than that configuration says.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "daemon/config/setting_table.h"

namespace panal {

struct UnsupportedSetting {
  const char *key, *flag;
  SettingKind kind;
  const char* accepted_value;  // as JSON: the value that says what is so anyway; "": none does
  enum class Action { kWarn, kReject } action;
  const char* reason;
  char shorthand = 0;  // of the short flag
};
std::span<const UnsupportedSetting> unsupported_settings();

/// Takes out of `values` what Panal goes on without, and says so.
Result<std::vector<std::string>> filter_unsupported_settings(JsonObject& values);

/// As Go prints a value of the configuration.
std::string format_setting_value(const Json& value);

}  // namespace panal
