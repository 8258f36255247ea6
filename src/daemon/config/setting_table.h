// Names of the daemon's settings, in the file and as flags.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

enum class SettingKind {
  kSwitch,
  kSwitches,
  kText,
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
  char letter;
  SettingKind kind;
};
/// One of Panal's own or one that only Docker has (foreign.h).
std::optional<Setting> setting_of_key(std::string_view key);
/// "--host" or "-H".
std::optional<Setting> setting_of_flag(std::string_view flag);

std::string options_help();

}  // namespace panal
