// Lines of a json-file log, as Docker writes them and programs that gather logs read them:
//
//   {"log":"text\n","stream":"stdout","attrs":{"tag":"web"},"time":"2026-11-20T16:57:59.123456789Z"}
//
// JSON holds no bytes that are no UTF-8. Such a byte, 0xNN, is written as \udcNN: other readers show a
// replacement character, as in a log of Docker's, and `docker logs` gives back what the program wrote.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "engine/logs/log_reader.h"

namespace panal {

/// A line of conmon's log, still as text.
struct RawLine {
  std::string_view timestamp, text;  // text: without its newline
  int stream = 1;
  bool complete = true;  // the program wrote a newline
};
std::optional<RawLine> split_log_line(std::string_view line);

/// A time as JSON has it.
struct Timestamp {
  char text[32] = {};
  size_t size = 0;  // 0: none
  std::string_view view() const { return {text, size}; }
};
/// Turns conmon's times, which are local ones, into Docker's.
class TimestampConverter {
 public:
  Timestamp to_utc(std::string_view local);

 private:
  std::string local_, utc_;  // of the last second
};

/// `attributes`: a JSON object, or empty. `time` as Stamps has it.
void append_json_line(std::string& out, std::string_view text, bool newline, int stream,
                      std::string_view attributes, std::string_view time);
/// A line that append_json_line has written, without its final newline; nullopt when it is none.
std::optional<LogLine> parse_json_line(std::string_view line);

}  // namespace panal
