#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/go_number.h"
#include "base/text.h"
#include "base/time.h"
#include "compose/normalize/values.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

bool is_pull_policy(const std::string& text) {
  static constexpr std::string_view kPolicies[] = {"always",  "never",   "build", "if_not_present",
                                                   "missing", "refresh", "daily", "weekly"};
  return std::ranges::find(kPolicies, text) != std::end(kPolicies) ||
         (text.starts_with("every_") && parse_duration(text.substr(6), DurationSyntax::kCompose));
}

bool is_restart_policy(const std::string& text) {
  static constexpr std::string_view kPolicies[] = {"", "no", "always", "on-failure", "unless-stopped"};
  constexpr std::string_view kCounted = "on-failure:";
  return std::ranges::find(kPolicies, text) != std::end(kPolicies) ||
         (text.starts_with(kCounted) && parse_go_decimal(text.substr(kCounted.size())));
}

// Validates a string against the field's allowed values. A field that accepts numbers converts them to
// strings.
Result<> normalize_string(YamlNode& node, const FieldContext& ctx) {
  const Field& field = ctx.field;
  if (!node.is_string()) {
    if (!field.accepts_numbers || node.is_null()) {
      const std::string hint = node.is_null() ? "" : ": put " + node.text + " in quotes";
      return ctx.invalid(node, "must be a string" + hint);
    }
    node.kind = Kind::kString;
  }
  if (field.name == "pull_policy" && !is_pull_policy(node.text))
    return ctx.invalid(
        node,
        "must be always, never, missing, build, daily, weekly or every_DURATION, not \"" + node.text + "\"");
  if (field.name == "pull_policy" && node.text == "if_not_present") node.text = "missing";
  if (field.name == "restart" && !is_restart_policy(node.text))
    return ctx.invalid(node, "must be no, always, on-failure, on-failure:NUMBER or unless-stopped, not \"" +
                                 node.text + "\"");
  if (field.allowed_values.empty()) return {};
  const std::vector<std::string> allowed = split(field.allowed_values, ' ');
  if (std::ranges::find(allowed, node.text) != allowed.end()) return {};
  return ctx.invalid(node, "must be one of " + join(allowed, ", ") + ", not \"" + node.text + "\"");
}

Result<> normalize_bool(YamlNode& node, const FieldContext& ctx) {
  bool is_legacy = false;
  const auto value = node.is_null() ? std::nullopt : parse_yaml_bool(node.text, is_legacy);
  if (!value) return ctx.invalid(node, "must be true or false, not \"" + node.text + "\"");
  // `is_legacy` is set for spellings other than true and false, such as "yes" and "on".
  if (is_legacy && node.is_string())
    ctx.sources.warn(
        fmt::format("\"{}\" for boolean is not supported by YAML 1.2, please use `{}`", node.text, *value));
  node.kind = Kind::kBool;
  node.text = *value ? "true" : "false";
  return {};
}

Result<> normalize_integer(YamlNode& node, const FieldContext& ctx) {
  if (ctx.field.type == FieldType::kCount && node.text == "all") node.text = "-1";
  const auto number = node.is_null() ? std::nullopt : parse_go_float(node.text);
  // A whole number may also be written as 1.0 or 1e3. The bound keeps it within int64_t.
  if (!number || std::trunc(*number) != *number || std::abs(*number) > 9e18)
    return ctx.invalid(node, "must be an integer, not \"" + node.text + "\"");
  node.text = std::to_string(parse_go_decimal(node.text).value_or(static_cast<int64_t>(*number)));
  node.kind = Kind::kInteger;
  return {};
}

Result<> normalize_number(YamlNode& node, const FieldContext& ctx) {
  const auto number = node.is_null() ? std::nullopt : parse_go_float(node.text);
  if (!number) return ctx.invalid(node, "must be a number, not \"" + node.text + "\"");
  // Replacing the node must keep a custom tag such as "!override".
  std::string tag = std::move(node.tag);
  // Docker Compose stores these numbers in single precision, and the config hash contains their text.
  node = YamlNode::number(format_go_number(static_cast<float>(*number)), node.mark);
  node.tag = std::move(tag);
  return {};
}

Result<> normalize_size(YamlNode& node, const FieldContext& ctx) {
  // -1 means unlimited, as in `memswap_limit`.
  const auto size = node.text == "-1" ? std::optional<int64_t>(-1) : parse_bytes(node.text);
  if (!size || node.is_null()) return ctx.invalid(node, "invalid size: '" + node.text + "'");
  node.kind = Kind::kString;
  node.text = std::to_string(*size);
  return {};
}

Result<> normalize_duration(YamlNode& node, const FieldContext& ctx) {
  if (!node.is_string())
    return ctx.invalid(node, "must be a string with a unit, such as \"" + node.text + "s\"");
  // A sign is allowed, as in `stop_grace_period: -1s`, which waits without a limit.
  const bool is_negative = node.text.starts_with('-');
  const size_t sign_size = is_negative || node.text.starts_with('+') ? 1 : 0;
  const auto duration = parse_duration(node.text.substr(sign_size), DurationSyntax::kCompose);
  if (!duration)
    return ctx.invalid(
        node, "has an invalid duration \"" + node.text + "\": use numbers with units, such as 1m30s");
  node.text = format_go_duration(is_negative ? -*duration : *duration);
  return {};
}

// The YAML parser has already converted an unquoted 0440 to decimal. A quoted mode is still octal.
Result<> normalize_file_mode(YamlNode& node, const FieldContext& ctx) {
  const int base = node.is_string() ? 8 : 10;
  uint32_t mode = 0;
  const char* end = node.text.data() + node.text.size();
  const auto [stop, error] = std::from_chars(node.text.data(), end, mode, base);
  if (node.text.empty() || error != std::errc() || stop != end)
    return ctx.invalid(node, "must be a file mode such as 0440, not \"" + node.text + "\"");
  const bool is_number = ctx.field.type == FieldType::kFileModeNumber;
  node.kind = is_number ? Kind::kInteger : Kind::kString;
  node.text = is_number ? std::to_string(mode) : fmt::format("0{:o}", mode);
  return {};
}

// An empty build context resolves to the base directory. An empty `file` of a secret or config stays empty
// and counts as unset.
Result<> normalize_path(YamlNode& node, const FieldContext& ctx) {
  const bool may_be_empty = ctx.field.type == FieldType::kBuildContext || ctx.field.name == "file";
  if (!node.is_string() || (node.text.empty() && !may_be_empty)) return ctx.invalid(node, "must be a path");
  if (node.text.empty() && ctx.field.type == FieldType::kPath) return {};
  if (ctx.field.type == FieldType::kBuildContext && is_remote_context(node.text)) return {};
  TRY(node.text, ctx.paths.resolve(node.text, node.mark, ctx.sources));
  return {};
}

}  // namespace

std::unexpected<Error> FieldContext::invalid(const YamlNode& node, const std::string& reason) const {
  return sources.invalid(node.mark, path + " " + reason);
}

Result<> normalize_scalar(YamlNode& node, const FieldContext& ctx) {
  if (!node.is_scalar()) return ctx.invalid(node, "must be a single value");
  switch (ctx.field.type) {
    case FieldType::kPath:
    case FieldType::kBuildContext:
      return normalize_path(node, ctx);
    case FieldType::kBool:
      return normalize_bool(node, ctx);
    case FieldType::kInteger:
    case FieldType::kCount:
      return normalize_integer(node, ctx);
    case FieldType::kNumber:
      return normalize_number(node, ctx);
    case FieldType::kSize:
      return normalize_size(node, ctx);
    case FieldType::kDuration:
      return normalize_duration(node, ctx);
    case FieldType::kFileMode:
    case FieldType::kFileModeNumber:
      return normalize_file_mode(node, ctx);
    default:
      return normalize_string(node, ctx);
  }
}

}  // namespace panal::compose
