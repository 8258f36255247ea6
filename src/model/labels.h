// Reads the labels of an object.
#pragma once
#include <map>
#include <string>

namespace panal {

// Returns an empty string for a missing label.
inline std::string label_value(const std::map<std::string, std::string>& labels, const std::string& key) {
  const auto label = labels.find(key);
  return label == labels.end() ? "" : label->second;
}

}  // namespace panal
