// Request parsing and response framing that the handlers of several resources share.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

// Reads the request body as a JSON object. An empty body is read as {}. Any other body must have the
// Content-Type application/json.
Task<Result<Json>> read_json_body(Call& call);
template <class T>
Task<Result<T>> read_body_as(Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  co_return from_json<T>(json);
}

// Decodes one field of an object. An absent field yields an empty value.
template <class T>
Result<T> decode_field(const JsonObject& object, const char* key) {
  T value{};
  std::optional<Error> error;
  JsonReader reader(object, {}, error);
  reader(key, value);
  if (error) return fail(std::move(*error));
  return value;
}

// A nested JSON object with one field, which is decoded directly into `value`.
template <class T>
struct OneFieldSection {
  const char* key;
  T& value;
};
template <class A, class T>
void fields(A& a, OneFieldSection<T>& section) {
  a(section.key, section.value);
}

struct TerminalSize {
  int rows = 0, columns = 0;
};
// Parses the "h" and "w" parameters of a resize request.
Result<TerminalSize> terminal_size(const HttpRequest& request);

// Returns a sink that sends status 200 with the first chunk, so that an earlier failure still gets an error
// status.
inline Sink response_sink(HttpExchange& http, const char* type) {
  return [&http, type](std::string_view data) -> Task<Result<>> {
    if (!http.has_started()) CO_TRYV(co_await http.begin_chunked(200, type));
    co_return co_await http.write(data);
  };
}

// Wraps data in a frame of Docker's multiplexed stream: the stream number, three zero bytes, the size as a
// 32-bit big-endian integer, and the data.
std::string stream_frame(int stream, std::string_view data);

}  // namespace panal
