// Addresses as people write them: what is read is written in a form that reads the same.
#include "base/host_port.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  const auto read = parse_host_port(text, 2377);
  if (!read) return 0;
  MUST(read->port != 0);
  if (!is_ip(read->host)) return 0;
  const auto again = parse_host_port(read->text(), 1);
  MUST(again && again->host == read->host && again->port == read->port);
  return 0;
}
