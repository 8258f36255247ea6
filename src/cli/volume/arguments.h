// What the commands for the `panal` volume driver share.
#pragma once
#include "base/text.h"
#include "cli/command/tables.h"

namespace panal::cli {

inline constexpr Flag kVolumeListFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only names"},
};

inline const std::string& volume_argument(const Session& session) { return session.args.positional[0]; }

// Returns an empty string if there is only one argument.
inline std::string second_argument(const Session& session) {
  return session.args.positional.size() > 1 ? session.args.positional[1] : "";
}

}  // namespace panal::cli
