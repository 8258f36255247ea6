#include "api/body.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

Task<Result<Json>> read_json_body(Call& call) {
  CO_TRY(const std::string text, co_await call.http.body(kMaxJsonBody));
  const std::string type = call.request().header("content-type");
  const std::string media_type = lower(trim(type.substr(0, type.find(';'))));
  // Both errors have the same text as Docker's. Only a request without a body may omit the header.
  if (!text.empty() && media_type.empty())
    co_return fail(Code::kInvalid, "malformed Content-Type header (" + type + "): mime: no media type");
  if (!media_type.empty() && media_type != "application/json")
    co_return fail(Code::kInvalid,
                   "unsupported Content-Type header (" + type + "): must be 'application/json'");
  if (trim(text).empty()) co_return Json(JsonObject{});
  CO_TRY(Json json, parse_json(text));
  if (!json.is_object()) co_return fail(Code::kInvalid, "invalid JSON: the body must be an object");
  co_return json;
}

// Parses the query parameter `key` as a number of terminal rows or columns. `name` describes it in errors.
static Result<int> parse_dimension(const HttpRequest& request, const char* key, const char* name) {
  const std::string text = request.param(key);
  const auto n = parse_int(text);
  const std::string prefix = std::string("invalid resize ") + name + " \"" + text.substr(0, 64) + "\": ";
  // A run of digits that does not parse has overflowed. The search skips a leading minus sign.
  if (!n && (text.empty() || text.find_first_not_of("0123456789", text[0] == '-') != std::string::npos))
    return fail(Code::kInvalid, prefix + "invalid syntax");
  if (!n || *n < 0 || *n > UINT32_MAX) return fail(Code::kInvalid, prefix + "value out of range");
  return static_cast<int>(std::min<int64_t>(*n, UINT16_MAX));  // the kernel's limit
}

Result<TerminalSize> terminal_size(const HttpRequest& request) {
  TerminalSize out;
  TRY(out.rows, parse_dimension(request, "h", "height"));
  TRY(out.columns, parse_dimension(request, "w", "width"));
  return out;
}

std::string stream_frame(int stream, std::string_view data) {
  std::string out(8, '\0');
  out[0] = static_cast<char>(stream);
  for (int i = 0; i < 4; ++i)
    out[4 + static_cast<size_t>(i)] = static_cast<char>(data.size() >> (24 - 8 * i));
  out.append(data);
  return out;
}

}  // namespace panal
