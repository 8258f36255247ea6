#include "client/query.h"

#include "base/json.h"
#include "base/text.h"

namespace panal::client {

Filters::Filters(std::initializer_list<std::pair<std::string, std::string>> entries) {
  for (const auto& [key, value] : entries) add(key, value);
}

Filters& Filters::add(const std::string& key, std::string value) {
  values_[key].insert(std::move(value));
  return *this;
}

std::string Filters::to_json() const {
  JsonObject out;
  for (const auto& [key, values] : values_) {
    JsonObject& set = out[key].emplace_object();
    for (const std::string& value : values) set[value] = true;
  }
  return dump(out);
}

Query& Query::add(std::string_view name, std::string_view value) {
  target_ += target_.contains('?') ? '&' : '?';
  target_ += std::string(name) + "=" + url_encode(value);
  return *this;
}

Query& Query::add_if_set(std::string_view name, std::string_view value) {
  return value.empty() ? *this : add(name, value);
}

Query& Query::add_each(std::string_view name, const std::vector<std::string>& values) {
  for (const std::string& value : values) add(name, value);
  return *this;
}

Query& Query::add_flag(std::string_view name, bool enabled) { return enabled ? add(name, "1") : *this; }

Query& Query::add_bool(std::string_view name, bool value) { return add(name, value ? "1" : "0"); }

Query& Query::add_filters(const Filters& filters) {
  return filters.empty() ? *this : add("filters", filters.to_json());
}

std::string object_path(std::string_view collection, std::string_view name, std::string_view action) {
  std::string path = "/" + std::string(collection) + "/" + url_encode(name);
  if (!action.empty()) path += "/" + std::string(action);
  return path;
}

}  // namespace panal::client
