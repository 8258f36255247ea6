#include "image/progress.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"

namespace panal {

static std::string pad_left(const std::string& text) {
  return (text.size() < 8 ? std::string(8 - text.size(), ' ') : "") + text;
}

std::string progress_bar(int64_t current, int64_t total) {
  if (current <= 0 && total <= 0) return "";
  const std::string current_text = human_size(static_cast<double>(current));
  if (total <= 0) return pad_left(current_text);
  const auto filled = static_cast<size_t>(std::clamp<int64_t>(
      static_cast<int64_t>(static_cast<double>(current) / static_cast<double>(total) * 50), 0, 50));
  const std::string bar = "[" + std::string(filled, '=') + ">" + std::string(50 - filled, ' ') + "] ";
  return bar + pad_left(current_text) + (current > total ? "" : "/" + human_size(static_cast<double>(total)));
}

std::string progress_json(const ProgressLine& line) {
  JsonObject out;
  if (!line.status.empty()) out["status"] = line.status;
  // A line is the result of a push, the byte count of a transfer, or a plain status. As in Docker, the status
  // of a layer has an empty progressDetail. The ID of the line that starts a pull is not a layer.
  if (!line.digest.empty()) {
    out["progressDetail"] = JsonObject{};
    out["aux"] = JsonObject{{"Tag", line.tag}, {"Digest", line.digest}, {"Size", line.size_bytes}};
  } else if (line.current > 0 || line.total > 0) {
    JsonObject detail{{"current", line.current}};
    if (line.total > 0) detail["total"] = line.total;
    out["progressDetail"] = detail;
    out["progress"] = progress_bar(line.current, line.total);
  } else if (!line.id.empty() && line.kind != ProgressLine::Kind::kPullStarted) {
    out["progressDetail"] = JsonObject{};
  }
  if (!line.id.empty()) out["id"] = line.id;
  return dump(out) + "\r\n";
}

std::string progress_error_json(std::string_view text) {
  const std::string message = to_utf8(text);
  return dump(JsonObject{{"errorDetail", JsonObject{{"message", message}}}, {"error", message}}) + "\r\n";
}

std::string short_digest(std::string_view digest) {
  return std::string(digest.substr(digest.starts_with("sha256:") ? 7 : 0, 12));
}

}  // namespace panal
