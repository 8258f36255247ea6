// Fuzzes the HTTP parser. The result must not depend on how the input is split into chunks. The first byte
// selects the message kind and the chunk sizes.
#include <algorithm>

#include "fuzz.h"
#include "sys/http/parser.h"

using namespace panal;

namespace {

struct Outcome {
  bool failed = false, done = false;
  std::string body, head;
  size_t consumed = 0;
};

Outcome run(HttpParser::Kind kind, std::string_view text, unsigned seed) {
  HttpParser parser(kind);
  Outcome out;
  std::string buffer;
  size_t at = 0;
  for (int idle = 0; !parser.done() && idle < 3;) {
    const size_t chunk = seed == 0 ? text.size() : 1 + (seed = seed * 1103515245u + 12345u, seed >> 16) % 40;
    const size_t before = buffer.size();
    buffer += text.substr(at, chunk);
    at += buffer.size() - before;
    const auto consumed = parser.feed(buffer, [&](std::string_view b) { out.body += b; });
    if (!consumed) {
      MUST(!parser.feed(buffer, [](std::string_view) {}) && !parser.finish());
      out.failed = true;
      return out;
    }
    MUST(*consumed <= buffer.size());
    buffer.erase(0, *consumed);
    out.consumed += *consumed;
    idle = at == text.size() && *consumed == 0 ? idle + 1 : 0;
  }
  out.done = parser.done();
  if (!out.done) (void)parser.finish();
  const auto& head = parser.head();
  MUST(head.fields.size() <= 256);
  if (parser.header_done()) {
    out.head = head.method + " " + head.target + " " + std::to_string(head.status) +
               (head.chunked ? "c" : "") + (head.upgrade ? "u" : "") + (head.keep_alive ? "k" : "") +
               (head.has_body ? "b" : "");
    for (const auto& [name, value] : head.fields) out.head += "\n" + name + ":" + value;
  }
  return out;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1 || size > 100'000) return 0;
  const auto kind = data[0] & 1 ? HttpParser::Kind::kRequest : HttpParser::Kind::kResponse;
  const auto text = as_text(data + 1, size - 1);
  const Outcome at_once = run(kind, text, 0), chunked = run(kind, text, 1u + data[0]);
  if (at_once.failed || chunked.failed) return 0;  // The point of failure may depend on the chunking.
  MUST(at_once.done == chunked.done);
  MUST(at_once.body == chunked.body);
  MUST(at_once.head == chunked.head);
  return 0;
}
