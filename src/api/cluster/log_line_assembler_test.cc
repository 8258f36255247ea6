#include "api/cluster/log_line_assembler.h"

#include <doctest/doctest.h>

#include <vector>

namespace panal {

TEST_CASE("service logs: reconnects neither repeat nor lose a line") {
  const std::vector<LogRecord> chunks = {{10, 2, "fir", ""},  {20, 1, "one\n", ""},    {20, 1, "tw", ""},
                                         {30, 2, "st\n", ""}, {40, 2, "second\n", ""}, {50, 1, "o\n", ""},
                                         {60, 2, "end", ""}};
  for (int64_t break_time = 0; break_time <= 60; break_time += 10) {
    for (const bool first_reconnect_fails : {false, true}) {
      CAPTURE(break_time);
      CAPTURE(first_reconnect_fails);
      LogLineAssembler lines;
      std::string output;
      const auto receive = [&](int64_t since, int64_t until) {
        for (const LogRecord& chunk : chunks)
          if (chunk.time >= since && chunk.time <= until)
            output += lines.add(chunk).value_or(LogRecord{}).text;
      };
      receive(0, break_time);
      if (first_reconnect_fails) lines.rewind();
      receive(lines.rewind(), 60);
      while (const auto line = lines.flush()) output += line->text;
      CHECK(output == "one\nfirst\nsecond\ntwo\nend\n");
    }
  }
}

}  // namespace panal
