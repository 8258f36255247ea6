// Parses query parameters: timestamps, filters, detach keys and log options. This code does not depend on the
// engine, so unit tests and fuzzers can link it without the rest of the API.
#pragma once
#include "io/stream.h"

namespace re2 {
class RE2;
}

namespace panal {

// Returns all values of a query parameter that may be repeated.
std::vector<std::string> query_values(const HttpRequest& request, const std::string& name);
// Parses a client's timestamp (see parse_timestamp), and fails with Docker's error message.
Result<WallTime> parse_time_parameter(const std::string& text, WallTime now);

// The "filters" query parameter in either of Docker's forms: {"label":["a=b"]} or {"label":{"a=b":true}}. A
// key that the client did not set matches everything, except in matches_any_label().
class Filters {
 public:
  // Rejects keys other than `known_keys`. An empty list accepts all keys.
  static Result<Filters> parse(const HttpRequest& request,
                               std::initializer_list<std::string_view> known_keys);
  bool has(const std::string& key) const { return values_.contains(key); }
  const std::vector<std::string>& get(const std::string& key) const;
  // Returns the value of a boolean filter ("true" or "1", "false" or "0"), or nullopt if it is not set. Fails
  // if the filter has neither value or both.
  Result<std::optional<bool>> get_bool(const std::string& key) const;
  // Returns true if one of the filter's values equals `value`.
  bool matches_exactly(const std::string& key, const std::string& value) const;
  // Returns true if `value` starts with one of the filter's values.
  bool matches_prefix(const std::string& key, const std::string& value) const;
  // Converts the filter's values to lower case, and fails if one of them is not in `allowed`.
  Result<> restrict_to(const std::string& key, std::initializer_list<std::string_view> allowed);
  // Returns true if one of the filter's values, read as an RE2 regular expression, matches part of `value`.
  // An invalid expression matches nothing.
  bool matches_regex(const std::string& key, const std::string& value) const;
  bool matches_any(const std::string& key, const std::function<bool(const std::string&)>& predicate) const;
  // Returns true if the labels satisfy every "KEY" and "KEY=VALUE" selector of the filter.
  bool matches_labels(const std::string& key, const std::map<std::string, std::string>& actual_labels) const;
  // Returns true if the labels satisfy at least one selector of the filter.
  bool matches_any_label(const std::string& key,
                         const std::map<std::string, std::string>& actual_labels) const;
  // Applies the "label" and "label!" filters of a prune request.
  bool matches_prune_labels(const std::map<std::string, std::string>& actual_labels) const {
    return matches_labels("label", actual_labels) &&
           !(has("label!") && matches_labels("label!", actual_labels));
  }
  // Returns the time of the "until" filter, or nullopt if it is not set. Several values or an invalid time
  // are an error, because ignoring the filter would select every object.
  Result<std::optional<WallTime>> until(WallTime now) const;

 private:
  std::map<std::string, std::vector<std::string>> values_;
  mutable std::map<std::string, std::shared_ptr<re2::RE2>> patterns_;  // cache of matches_regex()
};

// Converts a key list such as "ctrl-p,ctrl-q" to the bytes that a terminal sends. An empty list means those
// two keys.
Result<std::string> decode_detach_keys(const std::string& spec);

struct LogQuery {
  bool out = true, err = true, follow = false, timestamps = false, details = false;
  std::optional<size_t> tail;
  std::optional<WallTime> since, until;
};
Result<LogQuery> parse_log_query(const HttpRequest& request, WallTime now);

}  // namespace panal
