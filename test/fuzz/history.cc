// Fuzzes the history's files, which may be damaged, and the patterns of searches.
#include "fuzz.h"
#include "history/logs/log_chunk.h"
#include "history/records/usage_points.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = as_text(data, size);
  if (const auto workload = history::Workload::parse(text)) MUST(workload->key() == text);

  history::UsageTable table({.start = 0, .minutes = 1 << 30, .count = 10}, 10);
  history::parse_usage_line(text, [&](const history::UsagePoint& point) { MUST(table.add("key", point)); });
  (void)table.lines();

  std::string decompressed;
  (void)history::decompress_text(text, decompressed);
  (void)history::decompress_stamps(text);

  const size_t end = std::min(text.find('\n'), text.size());
  if (const auto pattern = history::LinePattern::parse(std::string(text.substr(0, end))))
    for (const history::LineMatch& match : pattern->find_lines(text.substr(end)))
      MUST(!match.text.contains('\n'));
  return 0;
}
