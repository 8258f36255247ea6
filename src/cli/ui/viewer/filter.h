// The cluster's rows for those who may only look: names, states and numbers. Texts that may hold a password,
// such as labels, commands and errors, stay here, and so does any field that a later engine adds. Pure.
#pragma once
#include <string>
#include <string_view>

namespace panal::cli {

/// A line of GET /panal/changes without the rest; empty where it is no JSON object.
std::string filter_viewer_line(std::string_view line);

/// The same for pieces of that answer as they come.
class ViewerFilter {
 public:
  std::string feed(std::string_view chunk);

 private:
  std::string partial_line_;  // a line whose end has not come
};

}  // namespace panal::cli
