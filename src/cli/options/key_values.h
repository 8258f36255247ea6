// Parses environment variables, labels and other KEY=VALUE options from flags and files.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"
#include "model/limits.h"

namespace panal::cli {

// Returns the NAME=VALUE entries from --env-file and then from `flag`; a later value replaces an earlier one.
// A name without a value takes it from the client's environment. If a name in `flag` is unset there,
// `keep_unset` passes the bare name, which unsets the image's variable.
Result<std::vector<std::string>> collect_env(const Args& args, std::string_view flag, bool keep_unset);
// Collects KEY=VALUE pairs from the files that `file_flag` names, and then from `flag`.
Result<JsonObject> collect_key_values(const Args& args, std::string_view flag,
                                      std::string_view file_flag = {});
// Splits comma-separated fields. A field that contains a comma is quoted, as in CSV.
Result<std::vector<std::string>> split_csv_fields(const std::string& text);
// Splits one such field at its first "=". The key is converted to lower case.
Result<std::pair<std::string, std::string>> split_key_value_field(const std::string& field);
Json to_json_array(const std::vector<std::string>& values);
// Returns the member `key`, and creates it if necessary. Adding to `parent` invalidates the result.
JsonObject& ensure_object(JsonObject& parent, std::string_view key);
// Parses a value such as "nofile=1024:2048".
Result<Ulimit> parse_ulimit(const std::string& text);
// Converts "NET_ADMIN" or "cap_net_admin" to "CAP_NET_ADMIN".
// The keywords ALL and RESET get no prefix.
std::string normalize_capability(const std::string& text);
// Splits the value of a flag such as --entrypoint into arguments.
Result<std::vector<std::string>> parse_command_flag(const std::string& text);

}  // namespace panal::cli
