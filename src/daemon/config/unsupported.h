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

struct ForeignSetting {
  const char *key, *flag;
  SettingKind kind;
  const char* only;  // as JSON: the value that says what is so anyway; "": none does
  enum class Otherwise { kNoEffect, kRefused } otherwise;
  const char* why;
  char letter = 0;  // of the short flag
};
std::span<const ForeignSetting> foreign_settings();

/// Takes out of `values` what Panal goes on without, and says so.
Result<std::vector<std::string>> settle_foreign_settings(JsonObject& values);

/// As Go prints a value of the configuration.
std::string go_text(const Json& value);

}  // namespace panal
