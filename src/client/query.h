// Builds the query strings of Engine API requests. All values are URL-encoded here, so callers pass them as
// the user typed them.
#pragma once
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace panal::client {

// The "filters" parameter of list, prune and event requests. A key can have several values.
class Filters {
 public:
  Filters() = default;
  Filters(std::initializer_list<std::pair<std::string, std::string>> entries);

  Filters& add(const std::string& key, std::string value);
  bool empty() const { return values_.empty(); }
  // Returns {"KEY": {"VALUE": true}}.
  std::string to_json() const;

 private:
  std::map<std::string, std::set<std::string>> values_;
};

// A path with query parameters, which keep the order in which they are added.
class Query {
 public:
  explicit Query(std::string path) : target_(std::move(path)) {}

  Query& add(std::string_view name, std::string_view value);
  // Omits an empty value.
  Query& add_if_set(std::string_view name, std::string_view value);
  // Repeats the parameter for each value.
  Query& add_each(std::string_view name, const std::vector<std::string>& values);
  // Adds NAME=1 if `enabled`, and nothing otherwise.
  Query& add_flag(std::string_view name, bool enabled);
  // Adds NAME=1 or NAME=0.
  Query& add_bool(std::string_view name, bool value);
  // Omits empty filters.
  Query& add_filters(const Filters& filters);

  // Returns the request target, such as "/containers/json?all=1".
  const std::string& target() const { return target_; }

 private:
  std::string target_;
};

// Returns "/COLLECTION/NAME", followed by "/ACTION" if there is one.
std::string object_path(std::string_view collection, std::string_view name, std::string_view action = {});

}  // namespace panal::client
