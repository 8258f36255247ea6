// Fuzzes API request targets: the path, the version, filters and log options.
#include "api/query_parameters.h"
#include "fuzz.h"
#include "sys/http/server.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  HttpRequest request;
  if (!parse_target(as_text(data, size), request)) return 0;
  MUST(request.path.starts_with('/'));
  if (auto filters = Filters::parse(request, {"label", "id", "status"})) {
    for (const char* key : {"label", "id", "status"}) {
      MUST(filters->has(key) == !filters->get(key).empty());
      if (!filters->has(key)) MUST(filters->matches_exactly(key, ""));
      for (const auto& value : filters->get(key)) MUST(filters->matches_exactly(key, value));
    }
    (void)filters->matches_labels("label", {{"a", "b"}});
  }
  const WallTime now{1'800'000'000s};
  if (auto logs = parse_log_query(request, now)) MUST(logs->out || logs->err);
  (void)decode_detach_keys(request.param("detachKeys"));
  return 0;
}
