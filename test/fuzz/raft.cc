// Fuzzes Raft messages, log records and snapshots. Input must either be rejected or round-trip.
#include "fuzz.h"
#include "raft/codec.h"
#include "sys/raft/libraft_core.h"

using namespace panal;
using namespace panal::raft;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(as_text(data, size));
  if (const auto batch = decode_batch(bytes)) {
    const auto reparsed = decode_batch(encode_batch(*batch));
    MUST(reparsed.has_value());
    MUST(encode_batch(*reparsed) == encode_batch(*batch));
  }
  if (const auto write = decode_write(bytes)) {
    std::string all;
    for (const auto& [from, entries] : *write) all += encode_write(from, entries);
    const auto reparsed = decode_write(all);
    MUST(reparsed.has_value());
    MUST(*reparsed == *write);
  }
  if (const auto snapshot = decode_snapshot(bytes))
    MUST(decode_snapshot(encode_snapshot(*snapshot)).has_value());
  static const auto core = make_libraft_core({1, "a", 1, 1000, 100});
  (void)core->decode(bytes);
  return 0;
}
