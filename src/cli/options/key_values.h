// Variables, labels and other pairs, from flags and from files.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

/// Files first, then flags; a later value of a name replaces the earlier one. A name alone takes this shell's
/// value. `unset`: whether a name that has none here takes the image's away, as for containers.
Result<std::vector<std::string>> collect_env(const Args& args, std::string_view flag, bool keep_unset);
/// KEY=VALUE of flags, and of the files of another flag.
Result<JsonObject> collect_key_values(const Args& args, std::string_view flag,
                                      std::string_view file_flag = {});
Json to_json_array(const std::vector<std::string>& values);
/// "nofile=1024:2048".
Result<Json> parse_ulimit(const std::string& text);
/// "NET_ADMIN" and "cap_net_admin" are the same.
std::string normalize_capability(const std::string& text);
/// Words as a shell has them, with quotes and backslashes.
Result<std::vector<std::string>> split_shell_words(const std::string& text);

}  // namespace panal::cli
