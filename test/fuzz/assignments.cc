// Fuzzes the assignment messages that an agent receives. The resulting state must round-trip through its
// encoding. The input is a sequence of messages, each with a two-byte length prefix.
#include "swarm/assignments.h"
#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  AssignmentView view("node1");
  for (size_t at = 0; at + 2 <= size;) {
    const size_t length = std::min<size_t>(data[at] << 8 | data[at + 1], size - at - 2);
    const std::string message(as_text(data + at + 2, length));
    at += 2 + length;
    if (!view.apply(message)) break;
    const auto decoded = decode_assignments(encode(view.current()));
    MUST(decoded.has_value());
    MUST(encode(*decoded) == encode(view.current()));
  }
  return 0;
}
