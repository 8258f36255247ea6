#include "sim/external_ca.h"

#include "base/json.h"

namespace panal::sim {

static std::string at(const Json& json, const char* key) { return str(json.as_object().at(key)); }

Task<Result<HttpAnswer>> OutsideClient::exchange(HttpCall call) {
  do co_await loop_.sleep(20ms);
  while (!authority_.answers && !call.halt->halted());
  if (call.halt->halted()) co_return fail(Code::kCancelled, "context canceled");
  if (call.method != "POST") co_return HttpAnswer{.status = 405};
  const Json wish = *parse_json(call.body), &subject = wish.as_object().at("subject");
  const Json& part = subject.as_object().at("names").as_array().at(0);
  auto certificate = crypto_.sign(at(wish, "certificate_request"), authority_.ca, at(subject, "CN"),
                                  at(part, "OU").substr(6), at(part, "O"), loop_.wall_now(), 90 * 24h);
  if (!certificate) co_return HttpAnswer{.status = 400, .body = certificate.error().message};
  const JsonObject answer{{"success", true}, {"result", JsonObject{{"certificate", *certificate}}}};
  co_return HttpAnswer{.status = 200, .body = dump(answer)};
}

}  // namespace panal::sim
