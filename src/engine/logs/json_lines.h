// Encodes and parses the lines of a json-file log, as Docker writes them and log shippers read them:
//
//   {"log":"text","stream":"stdout","attrs":{"tag":"web"},"time":"2026-11-20T16:57:59.123456789Z"}
//
// JSON cannot hold invalid UTF-8, so such a byte 0xNN is written as \udcNN. Other readers show a replacement
// character, as for Docker's logs, and `docker logs` returns the original byte.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "engine/logs/log_reader.h"

namespace panal {

// The unparsed fields of a line in conmon's log.
struct RawLine {
  std::string_view timestamp, text;  // `text` has no newline
  int stream = 1;                    // 1 is stdout, 2 is stderr
  bool complete = true;              // the process wrote a newline
};
std::optional<RawLine> split_log_line(std::string_view line);

// A timestamp in the format of the JSON log.
struct Timestamp {
  char text[32] = {};
  size_t size = 0;  // 0 if invalid
  std::string_view view() const { return {text, size}; }
};
// Converts conmon's local timestamps to Docker's UTC timestamps.
class TimestampConverter {
 public:
  Timestamp to_utc(std::string_view local);

 private:
  std::string local_, utc_;  // the cached conversion of the last second
};

// `attributes` is a JSON object or empty, and `time` comes from TimestampConverter.
void append_json_line(std::string& out, std::string_view text, bool newline, int stream,
                      std::string_view attributes, std::string_view time);
// Parses a line that append_json_line() wrote, without its newline. Returns nullopt if it is malformed.
std::optional<LogLine> parse_json_line(std::string_view line);

}  // namespace panal
