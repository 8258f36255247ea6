// Fuzzes HOST:PORT addresses. A parsed IP address must round-trip.
#include "base/host_port.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  const auto parsed = parse_host_port(text, 2377);
  if (!parsed) return 0;
  MUST(parsed->port != 0);
  if (!is_ip(parsed->host)) return 0;
  const auto reparsed = parse_host_port(parsed->text(), 1);
  MUST(reparsed && reparsed->host == parsed->host && reparsed->port == parsed->port);
  return 0;
}
