#include "cli/options/key_values.h"

#include <algorithm>
#include <cstdlib>

#include "base/fd.h"
#include "base/go_number.h"
#include "base/shell_words.h"
#include "base/text_encoding.h"

namespace panal::cli {

// Appends a NAME=VALUE or NAME entry, and removes any earlier entry of that name.
static void set_variable(std::vector<std::string>& values, const std::string& entry) {
  const std::string name = entry.substr(0, entry.find('='));
  std::erase_if(values, [&](const std::string& old) { return old.substr(0, old.find('=')) == name; });
  values.push_back(entry);
}

// Returns the lines of an --env-file or --label-file, without blank lines and comments. Values are taken
// literally, including quotes and trailing spaces.
static Result<std::vector<std::string>> read_key_value_file(const std::string& file) {
  auto bytes = read_file(file);
  if (!bytes) return fail(bytes.error());
  TRY(const std::string text, decode_text_file(*bytes));
  std::vector<std::string> out;
  size_t line_number = 0;
  for (std::string line : split(text, '\n')) {
    ++line_number;
    if (line.ends_with('\r')) line.pop_back();
    line.erase(0, std::min(line.find_first_not_of(" \t\v\f"), line.size()));
    if (line.empty() || line[0] == '#') continue;
    const std::string name = line.substr(0, line.find('='));
    if (name.empty())
      return fail(Code::kInvalid, file + ": line " + std::to_string(line_number) +
                                      ": no variable name on line '" + line + "'");
    if (name.find_first_of(" \t") != name.npos)
      return fail(Code::kInvalid, file + ": line " + std::to_string(line_number) + ": variable '" + name +
                                      "' contains whitespaces");
    out.push_back(line);
  }
  return out;
}

Result<std::vector<std::string>> collect_env(const Args& args, std::string_view flag, bool keep_unset) {
  std::vector<std::string> out;
  const auto lookup_variable = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    return value ? std::optional(name + "=" + value) : std::nullopt;
  };
  for (const auto& file : args.get_list("env-file")) {
    TRY(const auto lines, read_key_value_file(file));
    for (const auto& line : lines)
      if (const auto entry = line.contains('=') ? std::optional(line) : lookup_variable(line))
        set_variable(out, *entry);
  }
  for (const auto& text : args.get_list(flag)) {
    if (text.empty() || text[0] == '=')
      return invalid_flag_value("-e, --env", text, "invalid environment variable: " + text);
    const auto entry = text.contains('=') ? std::optional(text) : lookup_variable(text);
    if (entry || keep_unset) set_variable(out, entry.value_or(text));
  }
  return out;
}

Result<JsonObject> collect_key_values(const Args& args, std::string_view flag, std::string_view file_flag) {
  JsonObject out;
  const auto add = [&](const std::string& text) {
    const size_t equals = text.find('=');
    out[text.substr(0, equals)] = equals == text.npos ? "" : text.substr(equals + 1);
  };
  if (!file_flag.empty())
    for (const auto& file : args.get_list(file_flag)) {
      TRY(const auto lines, read_key_value_file(file));
      for (const auto& line : lines) add(line);
    }
  for (const auto& text : args.get_list(flag)) add(text);
  return out;
}

Result<std::vector<std::string>> split_csv_fields(const std::string& text) {
  std::vector<std::string> out(1);
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    // Inside quotes, two quote characters stand for one.
    if (text[i] == '"' && quoted && i + 1 < text.size() && text[i + 1] == '"')
      out.back() += text[i++];
    else if (text[i] == '"')
      quoted = !quoted;
    else if (text[i] == ',' && !quoted)
      out.emplace_back();
    else
      out.back() += text[i];
  }
  if (quoted) return fail(Code::kInvalid, "parse error: unterminated quote in '" + text + "'");
  return out;
}

Result<std::pair<std::string, std::string>> split_key_value_field(const std::string& field) {
  const size_t equals = field.find('=');
  if (equals == field.npos)
    return fail(Code::kInvalid, "invalid field '" + field + "' must be a key=value pair");
  return std::pair{lower(field.substr(0, equals)), field.substr(equals + 1)};
}

Json to_json_array(const std::vector<std::string>& values) {
  JsonArray out;
  for (const auto& text : values) out.push_back(Json(text));
  return out;
}

JsonObject& ensure_object(JsonObject& parent, std::string_view key) {
  Json& member = parent[key];
  return member.is_object() ? member.get_object() : member.emplace_object();
}

Result<Ulimit> parse_ulimit(const std::string& text) {
  const size_t equals = text.find('=');
  if (equals == text.npos || equals == 0) return fail(Code::kInvalid, "invalid ulimit argument: " + text);
  constexpr std::string_view kTypes[] = {"as",      "core",     "cpu",        "data",   "fsize", "locks",
                                         "memlock", "msgqueue", "nice",       "nofile", "nproc", "rss",
                                         "rtprio",  "rttime",   "sigpending", "stack"};
  if (std::ranges::find(kTypes, text.substr(0, equals)) == std::end(kTypes))
    return fail(Code::kInvalid, "invalid ulimit type: " + text.substr(0, equals));
  const std::string limits = text.substr(equals + 1);
  const size_t colon = limits.find(':');
  const auto soft = parse_go_decimal(limits.substr(0, colon));
  const auto hard = colon == limits.npos ? soft : parse_go_decimal(limits.substr(colon + 1));
  if (!soft || !hard) return fail(Code::kInvalid, "invalid ulimit argument: " + text);
  // A limit of -1 means unlimited.
  if (*hard != -1 && (*soft == -1 || *soft > *hard))
    return fail(Code::kInvalid, "ulimit soft limit must be less than or equal to hard limit: " +
                                    std::to_string(*soft) + " > " + std::to_string(*hard));
  return Ulimit{.name = text.substr(0, equals), .soft = *soft, .hard = *hard};
}

std::string normalize_capability(const std::string& text) {
  const std::string name = upper(trim(text));
  return name == "ALL" || name == "RESET" || name.starts_with("CAP_") ? name : "CAP_" + name;
}

Result<std::vector<std::string>> parse_command_flag(const std::string& text) {
  auto words = split_shell_words(text, ShellSyntax::kFlag);
  if (!words) return fail(Code::kInvalid, "invalid command line string");
  return std::move(*words);
}

}  // namespace panal::cli
