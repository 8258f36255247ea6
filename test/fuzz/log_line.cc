// Fuzzes the lines of container log files, whose contents a container controls.
#include "engine/logs/json_lines.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = as_text(data, size);
  std::string json;
  append_json_line(json, text, false, 1, "", "2026-11-20T16:57:59Z");
  json.pop_back();
  const auto reparsed = parse_json_line(json);
  MUST(reparsed && reparsed->text == text);
  MUST(TimestampConverter().to_utc(text).size <= sizeof(Timestamp::text));
  const auto line = parse_log_line(text);
  if (!line) return 0;
  MUST(line->stream == 1 || line->stream == 2);
  MUST(line->text.size() <= size);
  (void)rfc3339(line->time);
  (void)rfc3339_nano(line->time);
  return 0;
}
