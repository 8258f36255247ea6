#include "cli/build/progress/subrequest.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "cli/build/progress/display.h"
#include "cli/format/table.h"
#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

namespace {

std::string format_targets(const Json& result) {
  TableRows rows{{"TARGET", "DESCRIPTION"}};
  for (const auto& target : array_at(result, {"targets"})) {
    std::string name = string_at(target, {"name"});
    if (string_at(target, {"default"}) == "true") name += name.empty() ? "(default)" : " (default)";
    rows.push_back({name, string_at(target, {"description"})});
  }
  return format_table(rows, {.gap = 1});
}

// Formats the result of --call outline: the target, and the build arguments, secrets and SSH keys it uses.
std::string format_outline(const Json& result) {
  const std::string name = string_at(result, {"name"}), description = string_at(result, {"description"});
  std::string out;
  if (!name.empty() || !description.empty()) {
    TableRows header{{"TARGET:", name.empty() ? "(default)" : name}};
    if (!description.empty()) header.push_back({"DESCRIPTION:", description});
    out += format_table(header) + "\n";
  }
  TableRows arguments{{"BUILD ARG", "VALUE", "DESCRIPTION"}};
  for (const auto& entry : array_at(result, {"args"}))
    arguments.push_back(
        {string_at(entry, {"name"}), string_at(entry, {"value"}), string_at(entry, {"description"})});
  // A table that has only its heading row is left out.
  if (arguments.size() > 1) out += format_table(arguments) + "\n";
  for (const auto& [field, heading] : {std::pair{"secrets", "SECRET"}, {"ssh", "SSH"}}) {
    TableRows rows{{heading, "REQUIRED"}};
    for (const auto& entry : array_at(result, {field}))
      rows.push_back({string_at(entry, {"name"}), string_at(entry, {"required"})});
    if (rows.size() > 1) out += format_table(rows) + "\n";
  }
  return out;
}

// Formats the lint warnings of --check, each with an excerpt of the Dockerfile, whose text is in the result.
std::string format_checks(const Json& result, const std::string& dockerfile) {
  const auto& warnings = array_at(result, {"warnings"});
  if (warnings.empty()) return "Check complete, no warnings found.\n";
  std::string out = warnings.size() == 1 ? "Check complete, 1 warning has been found!\n"
                                         : "Check complete, " + std::to_string(warnings.size()) +
                                               " warnings have been found!\n";
  const auto& sources = array_at(result, {"sources"});
  const std::string text =
      sources.empty() ? "" : base64_decode(string_at(sources.front(), {"data"})).value_or("");
  for (const auto& entry : warnings) {
    const std::string url = string_at(entry, {"url"});
    out += "\nWARNING: " + string_at(entry, {"ruleName"}) + (url.empty() ? "" : " - " + url) + "\n" +
           string_at(entry, {"detail"}) + "\n";
    const auto& ranges = array_at(entry, {"location", "ranges"});
    if (!ranges.empty())
      out +=
          format_source_excerpt(dockerfile, text, static_cast<int>(int_at(ranges.front(), {"start", "line"})),
                                static_cast<int>(int_at(ranges.back(), {"end", "line"})));
  }
  return out;
}

}  // namespace

int print_subrequest_result(const std::map<std::string, std::string>& metadata,
                            const std::string& dockerfile) {
  const auto value = [&](const char* name) {
    const auto found = metadata.find(name);
    return found == metadata.end() ? std::string() : found->second;
  };
  // The client formats the JSON result, whose members show which subrequest it belongs to. The frontend's own
  // text is the fallback.
  const auto result = parse_json(value("result.json"));
  std::string out = value("result.txt");
  if (result && result->is_object()) {
    const JsonObject& fields = result->get_object();
    out = fields.contains("warnings")  ? format_checks(*result, dockerfile)
          : fields.contains("targets") ? format_targets(*result)
                                       : format_outline(*result);
  }
  std::fputs(escape_control_characters(out).c_str(), stdout);
  return static_cast<int>(parse_int(value("result.statuscode")).value_or(0));
}

}  // namespace panal::cli
