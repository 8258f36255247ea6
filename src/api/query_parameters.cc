// What clients write into queries: moments, filters, which part of a log, the keys that detach. Text in,
// values out: nothing here reaches an engine, so that tests and fuzzers need no more of this floor.
#include <re2/re2.h>

#include <algorithm>

#include "api/api.h"
#include "api/containers/streams.h"
#include "base/json.h"
#include "base/text.h"

namespace panal {

Result<WallTime> parse_moment(const std::string& text, WallTime now) {
  const auto moment = parse_timestamp(text, now);
  if (!moment) return fail(Code::kInvalid, "failed to parse value as time or duration: \"" + text + "\"");
  return *moment;
}

Result<Filters> Filters::parse(const HttpRequest& request, std::initializer_list<std::string_view> known) {
  Filters out;
  const std::string text = request.param("filters");
  if (text.empty() || text == "null") return out;
  auto parsed = parse_json(text);
  if (!parsed || !parsed->is_object()) return fail(Code::kInvalid, "invalid filters: not a JSON object");
  for (const auto& [key, value] : parsed->get_object()) {
    const std::string name(key);
    if (known.size() > 0 && std::ranges::find(known, std::string_view(name)) == known.end())
      return fail(Code::kInvalid, "invalid filter '" + name + "'");
    auto& list = out.values_[name];
    if (value.is_array()) {
      for (const auto& v : value.get_array()) list.push_back(str(v));
    } else if (value.is_object()) {
      for (const auto& [v, on] : value.get_object())
        if (!on.is_bool() || on.get_bool()) list.emplace_back(v);
    } else if (!value.is_null()) {
      return fail(Code::kInvalid, "invalid filter '" + name + "'");
    }
    if (list.empty()) out.values_.erase(name);  // nothing asked for
  }
  return out;
}

const std::vector<std::string>& Filters::get(const std::string& key) const {
  static const std::vector<std::string> kNone;
  auto it = values_.find(key);
  return it == values_.end() ? kNone : it->second;
}
bool Filters::exact(const std::string& key, const std::string& value) const {
  return !has(key) || std::ranges::find(get(key), value) != get(key).end();
}
Result<> Filters::only(const std::string& key, std::initializer_list<std::string_view> words) {
  if (!has(key)) return {};
  for (auto& asked : values_[key]) {
    if (std::ranges::find(words, lower(asked)) == words.end())
      return fail(Code::kInvalid, "Invalid " + key + " filter: '" + asked + "'");
    asked = lower(asked);
  }
  return {};
}
bool Filters::matches(const std::string& key, const std::string& value) const {
  return any(key, [&](const std::string& pattern) {
    auto& compiled = patterns_[pattern];  // once for a list, not for each of what it holds
    if (!compiled) {
      RE2::Options options(RE2::Quiet);
      options.set_max_mem(1 << 20);
      compiled = std::make_shared<RE2>(pattern, options);
    }
    return compiled->ok() && RE2::PartialMatch(value, *compiled);
  });
}
bool Filters::any(const std::string& key, const std::function<bool(const std::string&)>& test) const {
  return !has(key) || std::ranges::any_of(get(key), test);
}
static bool has_label(const std::string& wanted, const std::map<std::string, std::string>& have) {
  const size_t equals = wanted.find('=');
  auto it = have.find(wanted.substr(0, equals));
  return it != have.end() && (equals == std::string::npos || it->second == wanted.substr(equals + 1));
}
bool Filters::labels(const std::string& key, const std::map<std::string, std::string>& have) const {
  return std::ranges::all_of(get(key), [&](const std::string& wanted) { return has_label(wanted, have); });
}
Result<std::optional<bool>> Filters::boolean(const std::string& key) const {
  if (!has(key)) return std::optional<bool>();
  const bool yes = exact(key, "true") || exact(key, "1"), no = exact(key, "false") || exact(key, "0");
  if (yes == no) return fail(Code::kInvalid, "invalid filter '" + key + "=[" + join(get(key), " ") + "]'");
  return std::optional<bool>(yes);
}
Result<std::optional<WallTime>> Filters::until(WallTime now) const {
  if (!has("until")) return std::optional<WallTime>();
  if (get("until").size() > 1) return fail(Code::kInvalid, "more than one until filter specified");
  TRY(const WallTime moment, parse_moment(get("until")[0], now));
  return std::optional<WallTime>(moment);
}
bool Filters::any_label(const std::string& key, const std::map<std::string, std::string>& have) const {
  return std::ranges::any_of(get(key), [&](const std::string& wanted) { return has_label(wanted, have); });
}

Result<LogQuery> parse_log_query(const HttpRequest& r, WallTime now) {
  LogQuery q;
  q.out = r.flag("stdout");
  q.err = r.flag("stderr");
  q.follow = r.flag("follow");
  q.timestamps = r.flag("timestamps");
  q.details = r.flag("details");
  if (!q.out && !q.err) return fail(Code::kInvalid, "Bad parameters: you must choose at least one stream");
  const std::string tail = r.param("tail", "all");
  if (auto n = parse_int(tail); n && *n >= 0) q.tail = static_cast<size_t>(*n);
  for (auto [name, into] : {std::pair{"since", &q.since}, {"until", &q.until}}) {
    const std::string text = r.param(name);
    if (text.empty() || text == "0") continue;
    TRY(*into, parse_moment(text, now));
  }
  return q;
}

std::string detach_sequence(const std::string& spec, std::string& error) {
  std::string out;
  for (const auto& key : split(spec.empty() ? "ctrl-p,ctrl-q" : spec, ',')) {
    if (key.size() == 1)
      out += key;
    else if (key == "DEL")
      out += '\x7f';
    else if (key.starts_with("ctrl-") && key.size() == 6 &&
             ((key[5] >= 'a' && key[5] <= 'z') || std::string_view("@[\\]^_").contains(key[5])))
      out += static_cast<char>(key[5] & 0x1f);
    else
      error = "Unknown character: '" + key + "'";
  }
  return out;
}

}  // namespace panal
