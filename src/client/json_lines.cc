#include "client/json_lines.h"

#include "base/text.h"

namespace panal::client {

bool JsonLineReader::feed(std::string_view data) {
  buffer_ += data;
  bool wants_more = true;
  size_t start = 0;
  while (wants_more) {
    const size_t end = buffer_.find('\n', start);
    if (end == std::string::npos) break;
    const auto json = parse_json(trim(std::string_view(buffer_).substr(start, end - start)));
    if (json && json->is_object()) wants_more = on_object_(*json);
    start = end + 1;
  }
  buffer_.erase(0, start);
  return wants_more;
}

std::function<bool(std::string_view)> JsonLineReader::sink() {
  return [this](std::string_view data) { return feed(data); };
}

bool JsonLineReader::finish() {
  const std::string last_line = std::exchange(buffer_, "");
  if (trim(last_line).empty()) return true;
  const auto json = parse_json(last_line);
  if (json && json->is_object()) on_object_(*json);
  return json.has_value();
}

}  // namespace panal::client
