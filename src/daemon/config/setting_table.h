// Names of the daemon's settings, in the file and as flags.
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
  const char *key, *flag;  // in the file; on the command line ("" where dockerd has none)
  char shorthand;
  SettingKind kind;
};
/// One of Panal's own or one that only Docker has (foreign.h).
std::optional<Setting> find_setting_by_key(std::string_view key);
/// "--host" or "-H".
std::optional<Setting> find_setting_by_flag(std::string_view flag);

std::string options_help();

}  // namespace panal
