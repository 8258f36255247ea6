// Fuzzes templates. A parsed template must execute in bounded time and produce the same output each time.
#include "base/template/template.h"

#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto parsed = Template::parse("fuzz", as_text(data, size));
  if (!parsed) {
    MUST(parsed.error().message.starts_with("template: fuzz:"));
    return 0;
  }
  static const Json kData =
      parse_json(R"({"A": {"B": "text", "x.y": "z"}, "L": [1, "two", 3.5, null], "N": 7, "T": true})")
          .value();
  const auto first = parsed->run(kData);
  const auto second = parsed->run(kData);
  MUST(first.has_value() == second.has_value());
  if (first) MUST(*first == *second);
  return 0;
}
