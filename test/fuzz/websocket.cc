// Fuzzes WebSocket frames from an attached client. The result must not depend on how the input is split.
#include "io/websocket.h"
#include "fuzz.h"

using namespace panal;

static std::string drain_messages(WebSocketParser& parser, std::string& out) {
  for (;;) {
    auto message = parser.next();
    if (!message) return message.error().message;
    if (!*message) return "";
    out += std::to_string(static_cast<int>((*message)->kind)) + (*message)->payload;
  }
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = as_text(data, size);
  WebSocketParser at_once, bytewise;
  std::string at_once_output, bytewise_output, error;
  at_once.feed(text);
  const std::string expected = drain_messages(at_once, at_once_output);
  for (size_t i = 0; i < size && error.empty(); ++i) {
    bytewise.feed(text.substr(i, 1));
    error = drain_messages(bytewise, bytewise_output);
  }
  MUST(error == expected);
  MUST(bytewise_output == at_once_output);
  return 0;
}
