// Filters the cluster state for the read-only view. An allowlist keeps names, states and numbers. It drops
// text that may contain a password, such as labels, commands and errors, and any field that a newer daemon
// adds.
#pragma once
#include <string>
#include <string_view>

namespace panal::cli {

// Filters one line of GET /panal/changes or GET /panal/status. Returns "" if the line is not a JSON object.
std::string filter_viewer_line(std::string_view line);

// Applies filter_viewer_line() to a stream that arrives in arbitrary chunks.
class ViewerFilter {
 public:
  std::string feed(std::string_view chunk);
  // Returns the last line if it has no newline.
  std::string finish();

 private:
  std::string partial_line_;
};

}  // namespace panal::cli
