// The table of the daemon's settings. It maps configuration keys to flags, and provides the help text.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

enum class SettingKind {
  kBool,
  kBoolMap,
  kString,
  kNumber,
  kList,
  kMap,
  kDriverOptions,
  kPools,
  kUlimits,
  kFileOnly
};

struct Setting {
  const char *key, *flag;  // flag is "" if dockerd has none
  char shorthand;
  SettingKind kind;
};
// Finds a supported or unsupported setting by its key in the configuration file.
std::optional<Setting> find_setting_by_key(std::string_view key);
// Finds a setting by a flag such as "--host" or "-H".
std::optional<Setting> find_setting_by_flag(std::string_view flag);

std::string options_help();

}  // namespace panal
