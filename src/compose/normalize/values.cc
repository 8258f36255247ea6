#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/go_number.h"
#include "base/text.h"
#include "compose/normalize/values.h"
#include "compose/spec/scalars.h"

namespace panal::compose {
namespace {

using Kind = YamlNode::Kind;

std::optional<double> number_of(std::string_view text) {
  double number = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (text.empty() || error != std::errc() || stop != end || !std::isfinite(number)) return std::nullopt;
  return number;
}

bool is_pull_policy(const std::string& text) {
  static constexpr std::string_view kPolicies[] = {"always",  "never",   "build", "if_not_present",
                                                   "missing", "refresh", "daily", "weekly"};
  return std::ranges::find(kPolicies, text) != std::end(kPolicies) ||
         (text.starts_with("every_") && duration_of(text.substr(6)));
}

bool is_restart_policy(const std::string& text) {
  static constexpr std::string_view kPolicies[] = {"", "no", "always", "on-failure", "unless-stopped"};
  constexpr std::string_view kCounted = "on-failure:";
  return std::ranges::find(kPolicies, text) != std::end(kPolicies) ||
         (text.starts_with(kCounted) && parse_int(text.substr(kCounted.size())));
}

Result<> as_text(YamlNode& node, const Place& place) {
  const Field& field = place.field;
  if (!node.is_text()) {
    if (!field.takes_numbers || node.is_null()) {
      const std::string hint = node.is_null() ? "" : ": put " + node.text + " in quotes";
      return place.bad(node, "must be a string" + hint);
    }
    node.kind = Kind::kText;
  }
  if (field.name == "pull_policy" && !is_pull_policy(node.text))
    return place.bad(node, "must be always, never, missing, build, daily, weekly or every_DURATION, not \"" +
                               node.text + "\"");
  if (field.name == "pull_policy" && node.text == "if_not_present") node.text = "missing";
  if (field.name == "restart" && !is_restart_policy(node.text))
    return place.bad(node, "must be no, always, on-failure, on-failure:NUMBER or unless-stopped, not \"" +
                               node.text + "\"");
  if (field.words.empty()) return {};
  const std::vector<std::string> words = split(field.words, ' ');
  if (std::ranges::find(words, node.text) != words.end()) return {};
  return place.bad(node, "must be one of " + join(words, ", ") + ", not \"" + node.text + "\"");
}

Result<> as_bool(YamlNode& node, const Place& place) {
  bool is_old = false;
  const auto truth = node.is_null() ? std::nullopt : truth_of(node.text, is_old);
  if (!truth) return place.bad(node, "must be true or false, not \"" + node.text + "\"");
  if (is_old && node.is_text())
    place.sources.warn(
        fmt::format("\"{}\" for boolean is not supported by YAML 1.2, please use `{}`", node.text, *truth));
  node.kind = Kind::kBool;
  node.text = *truth ? "true" : "false";
  return {};
}

Result<> as_whole(YamlNode& node, const Place& place) {
  if (place.field.form == Form::kCount && node.text == "all") node.text = "-1";
  const auto number = node.is_null() ? std::nullopt : number_of(node.text);
  if (!number || std::trunc(*number) != *number || std::abs(*number) > 9e18)
    return place.bad(node, "must be an integer, not \"" + node.text + "\"");
  if (!parse_int(node.text)) node.text = std::to_string(static_cast<int64_t>(*number));
  node.kind = Kind::kInteger;
  return {};
}

Result<> as_number(YamlNode& node, const Place& place) {
  const auto number = node.is_null() ? std::nullopt : number_of(node.text);
  if (!number) return place.bad(node, "must be a number, not \"" + node.text + "\"");
  std::string tag = std::move(node.tag);
  node = YamlNode::number(go_number(static_cast<float>(*number)), node.mark);
  node.tag = std::move(tag);
  return {};
}

Result<> as_size(YamlNode& node, const Place& place) {
  const auto size = node.text == "-1" ? std::optional<int64_t>(-1) : parse_bytes(node.text);
  if (!size || node.is_null()) return place.bad(node, "invalid size: '" + node.text + "'");
  node.kind = Kind::kText;
  node.text = std::to_string(*size);
  return {};
}

Result<> as_duration(YamlNode& node, const Place& place) {
  if (!node.is_text()) return place.bad(node, "must be a string with a unit, such as \"" + node.text + "s\"");
  const auto duration = duration_of(node.text);
  if (!duration)
    return place.bad(node,
                     "has an invalid duration \"" + node.text + "\": use numbers with units, such as 1m30s");
  node.text = duration_text(*duration);
  return {};
}

// YAML has made a number of 0440; in quotes it is still octal.
Result<> as_mode(YamlNode& node, const Place& place) {
  const int base = node.is_text() ? 8 : 10;
  uint32_t mode = 0;
  const char* end = node.text.data() + node.text.size();
  const auto [stop, error] = std::from_chars(node.text.data(), end, mode, base);
  if (node.text.empty() || error != std::errc() || stop != end)
    return place.bad(node, "must be a file mode such as 0440, not \"" + node.text + "\"");
  const bool is_number = place.field.form == Form::kModeNumber;
  node.kind = is_number ? Kind::kInteger : Kind::kText;
  node.text = is_number ? std::to_string(mode) : fmt::format("0{:o}", mode);
  return {};
}

Result<> as_path(YamlNode& node, const Place& place) {
  const bool may_be_empty = place.field.form == Form::kContext || place.field.name == "file";
  if (!node.is_text() || (node.text.empty() && !may_be_empty)) return place.bad(node, "must be a path");
  if (node.text.empty() && place.field.form == Form::kPath) return {};
  if (place.field.form == Form::kContext && is_remote(node.text)) return {};
  node.text = place.folders.whole(node.text);
  return {};
}

}  // namespace

std::unexpected<Error> Place::bad(const YamlNode& node, const std::string& why) const {
  return sources.bad(node.mark, path + " " + why);
}

Result<> shape_single(YamlNode& node, const Place& place) {
  if (!node.is_single()) return place.bad(node, "must be a single value");
  switch (place.field.form) {
    case Form::kPath:
    case Form::kContext:
      return as_path(node, place);
    case Form::kBool:
      return as_bool(node, place);
    case Form::kWhole:
    case Form::kCount:
      return as_whole(node, place);
    case Form::kNumber:
      return as_number(node, place);
    case Form::kSize:
      return as_size(node, place);
    case Form::kDuration:
      return as_duration(node, place);
    case Form::kMode:
    case Form::kModeNumber:
      return as_mode(node, place);
    default:
      return as_text(node, place);
  }
}

}  // namespace panal::compose
