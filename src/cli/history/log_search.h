// Implements --history and --grep for `logs`, `service logs` and `compose logs`.
#pragma once
#include "cli/command/command.h"
#include "client/client.h"

namespace panal::cli {

inline constexpr Flag kLogHistoryFlags[] = {
    {"history", 0, FlagType::kBool,
     "Include the logs of replaced containers on all nodes; --tail then counts all lines (default 1000)"},
    {"grep", 0, FlagType::kString, "Show only lines that match this regular expression; implies --history"},
};

inline bool searches_log_history(const Args& args) { return args.get_bool("history") || args.has("grep"); }
// Prints the newest lines of all `names` together, the oldest first.
Result<int> search_log_history(const client::Client& client, const Args& args,
                               const std::vector<std::string>& names);

}  // namespace panal::cli
