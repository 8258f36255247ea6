#include "api/query_parameters.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

std::vector<std::string> query_values(const HttpRequest& request, const std::string& name) {
  std::vector<std::string> values;
  for (auto [it, end] = request.query.equal_range(name); it != end; ++it) values.push_back(it->second);
  return values;
}

Result<WallTime> parse_time_parameter(const std::string& text, WallTime now) {
  const auto time = parse_timestamp(text, now);
  if (!time) return fail(Code::kInvalid, "failed to parse value as time or duration: \"" + text + "\"");
  return *time;
}

Result<Filters> Filters::parse(const HttpRequest& request,
                               std::initializer_list<std::string_view> known_keys) {
  Filters out;
  const std::string text = request.param("filters");
  if (text.empty() || text == "null") return out;
  auto parsed = parse_json(text);
  if (!parsed || !parsed->is_object()) return fail(Code::kInvalid, "invalid filters: not a JSON object");
  for (const auto& [key, value] : parsed->get_object()) {
    const std::string name(key);
    if (known_keys.size() > 0 && std::ranges::find(known_keys, std::string_view(name)) == known_keys.end())
      return fail(Code::kInvalid, "invalid filter '" + name + "'");
    // Clients send the values as a list, {"label": ["a"]}, or as a set, {"label": {"a": true}}.
    auto& list = out.values_[name];
    if (value.is_array()) {
      for (const auto& item : value.get_array()) list.push_back(str(item));
    } else if (value.is_object()) {
      for (const auto& [item, enabled] : value.get_object())
        if (!enabled.is_bool() || enabled.get_bool()) list.emplace_back(item);
    } else if (!value.is_null()) {
      return fail(Code::kInvalid, "invalid filter '" + name + "'");
    }
    if (list.empty()) out.values_.erase(name);  // An empty filter counts as not set.
  }
  return out;
}

const std::vector<std::string>& Filters::get(const std::string& key) const {
  static const std::vector<std::string> kNone;
  auto it = values_.find(key);
  return it == values_.end() ? kNone : it->second;
}
bool Filters::matches_exactly(const std::string& key, const std::string& value) const {
  return !has(key) || std::ranges::find(get(key), value) != get(key).end();
}
bool Filters::matches_prefix(const std::string& key, const std::string& value) const {
  return matches_any(key, [&value](const std::string& prefix) { return value.starts_with(prefix); });
}
Result<> Filters::restrict_to(const std::string& key, std::initializer_list<std::string_view> allowed) {
  if (!has(key)) return {};
  for (auto& value : values_[key]) {
    if (std::ranges::find(allowed, lower(value)) == allowed.end())
      return fail(Code::kInvalid, "Invalid " + key + " filter: '" + value + "'");
    value = lower(value);
  }
  return {};
}
bool Filters::matches_regex(const std::string& key, const std::string& value) const {
  return matches_any(key, [&](const std::string& pattern) {
    auto& compiled = patterns_[pattern];  // Compile each pattern once per request.
    if (!compiled) {
      RE2::Options options(RE2::Quiet);
      options.set_max_mem(1 << 20);
      compiled = std::make_shared<RE2>(pattern, options);
    }
    return compiled->ok() && RE2::PartialMatch(value, *compiled);
  });
}
bool Filters::matches_any(const std::string& key,
                          const std::function<bool(const std::string&)>& predicate) const {
  return !has(key) || std::ranges::any_of(get(key), predicate);
}
static bool has_label(const std::string& selector, const std::map<std::string, std::string>& actual_labels) {
  const size_t equals = selector.find('=');
  auto it = actual_labels.find(selector.substr(0, equals));
  return it != actual_labels.end() &&
         (equals == std::string::npos || it->second == selector.substr(equals + 1));
}
bool Filters::matches_labels(const std::string& key,
                             const std::map<std::string, std::string>& actual_labels) const {
  return std::ranges::all_of(get(key),
                             [&](const std::string& selector) { return has_label(selector, actual_labels); });
}
Result<std::optional<bool>> Filters::get_bool(const std::string& key) const {
  if (!has(key)) return std::optional<bool>();
  const bool is_true = matches_exactly(key, "true") || matches_exactly(key, "1"),
             is_false = matches_exactly(key, "false") || matches_exactly(key, "0");
  // The values are invalid if they have neither of the two meanings, or both.
  if (is_true == is_false)
    return fail(Code::kInvalid, "invalid filter '" + key + "=[" + join(get(key), " ") + "]'");
  return std::optional<bool>(is_true);
}
Result<std::optional<WallTime>> Filters::until(WallTime now) const {
  if (!has("until")) return std::optional<WallTime>();
  if (get("until").size() > 1) return fail(Code::kInvalid, "more than one until filter specified");
  TRY(const WallTime time, parse_time_parameter(get("until")[0], now));
  return std::optional<WallTime>(time);
}
bool Filters::matches_any_label(const std::string& key,
                                const std::map<std::string, std::string>& actual_labels) const {
  return std::ranges::any_of(get(key),
                             [&](const std::string& selector) { return has_label(selector, actual_labels); });
}

Result<LogQuery> parse_log_query(const HttpRequest& request, WallTime now) {
  LogQuery query;
  query.out = request.flag("stdout");
  query.err = request.flag("stderr");
  query.follow = request.flag("follow");
  query.timestamps = request.flag("timestamps");
  query.details = request.flag("details");
  if (!query.out && !query.err)
    return fail(Code::kInvalid, "Bad parameters: you must choose at least one stream");
  // A value that is negative or not a number selects all lines.
  const std::string tail = request.param("tail", "all");
  if (auto count = parse_int(tail); count && *count >= 0) query.tail = static_cast<size_t>(*count);
  for (auto [name, target] : {std::pair{"since", &query.since}, {"until", &query.until}}) {
    const std::string text = request.param(name);
    // "0" is the API's default for both parameters, and sets no limit.
    if (text.empty() || text == "0") continue;
    TRY(*target, parse_time_parameter(text, now));
  }
  return query;
}

Result<std::string> decode_detach_keys(const std::string& spec) {
  std::string out;
  std::optional<std::string> unknown;  // The error names the last one.
  for (const auto& key : split(spec.empty() ? "ctrl-p,ctrl-q" : spec, ',')) {
    if (key.size() == 1)
      out += key;
    else if (key == "DEL")
      out += '\x7f';
    else if (key.starts_with("ctrl-") && key.size() == 6 &&
             ((key[5] >= 'a' && key[5] <= 'z') || std::string_view("@[\\]^_").contains(key[5])))
      // A control character is the low five bits of its key's ASCII code.
      out += static_cast<char>(key[5] & 0x1f);
    else
      unknown = key;
  }
  if (unknown)
    return fail(Code::kInvalid,
                "Invalid detach keys (" + spec + ") provided: Unknown character: '" + *unknown + "'");
  return out;
}

}  // namespace panal
