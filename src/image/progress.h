// The progress lines of pulls, pushes and downloads. They are serialized in the JSON format that the docker
// CLI renders.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace panal {

struct ProgressLine {
  enum class Kind {
    kStatus,
    // The registry has resolved the reference. This stops the timer of pull_with_timeout().
    kPullStarted,
    kLayerDone,  // the last line about a layer
  };

  std::string id, status;
  int64_t current = 0, total = 0;  // bytes of a transfer in progress
  std::string tag, digest;         // set at the end of a push; the CLI parses them
  int64_t size_bytes = 0;
  Kind kind = Kind::kStatus;
};
using ProgressCallback = std::function<void(ProgressLine)>;

// Formats "[====>     ]  1.2MB/3.4MB". Returns "" if both values are unknown.
std::string progress_bar(int64_t current, int64_t total);
// Serializes one line, including its line ending.
std::string progress_json(const ProgressLine& line);
// Returns the last line of a stream that failed after it started.
std::string progress_error_json(std::string_view text);
// Returns the first twelve hex digits of a digest.
std::string short_digest(std::string_view digest);

}  // namespace panal
